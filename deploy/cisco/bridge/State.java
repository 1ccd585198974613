package lyncpin.cisco;

/** The state of a connection: LocalConnectionState of ECMA-323. */
enum State {
    NULL, INITIATED, ALERTING, CONNECTED, HOLD, QUEUED, FAIL;

    String word() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
