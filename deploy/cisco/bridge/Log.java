package lyncpin.cisco;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Record lines on standard error, as the gateway writes them; the journal gets their level and adds the time itself. */
final class Log {
    private static final boolean JOURNAL = System.getenv("JOURNAL_STREAM") != null;

    private Log() {}

    static void info(String message) {
        write(6, " INFO", message);
    }

    static void warn(String message) {
        write(4, " WARN", message);
    }

    /** A person must act; the message has the remedy. */
    static void error(String message) {
        write(3, "ERROR", message);
    }

    private static void write(int priority, String level, String message) {
        String line = message.replace('\n', ' ').replace('\r', ' ');
        System.err.println(JOURNAL ? "<" + priority + ">" + line : Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + level + " " + line);
    }
}
