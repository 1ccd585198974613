package lyncpin.cisco;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.telephony.events.CallEv;
import javax.telephony.events.ConnEv;
import javax.telephony.events.TermConnEv;

/** Sends the library's call events to the gateway as they are, while the gateway records its link. Its driver ignores them. */
final class LibraryEvents {
    /** The gateway repeats its request while it records. */
    private static final long REPORTED_S = 120;
    private final Wire wire;
    private volatile long until = System.nanoTime();

    LibraryEvents(Wire wire) {
        this.wire = wire;
    }

    void begin() {
        until = System.nanoTime() + TimeUnit.SECONDS.toNanos(REPORTED_S);
    }

    void report(CallEv event) {
        if (until - System.nanoTime() <= 0) {
            return;
        }
        String subject = "";
        if (event instanceof ConnEv at) {
            subject = Xml.text("party", Appearance.key(at.getConnection().getAddress()));
        } else if (event instanceof TermConnEv at) {
            var connection = at.getTerminalConnection();
            subject = Xml.text("party", new Appearance(connection.getConnection().getAddress(), connection.getTerminal()).key());
        } else if (Cisco.is(event, "CiscoCallChangedEv")) {
            subject = Xml.text("survivingCall", Known.id(Cisco.get(event, "CiscoCallChangedEv.getSurvivingCall")));
        }
        String types = Arrays.stream(event.getClass().getInterfaces()).map(Class::getSimpleName).collect(Collectors.joining(" "));
        String causes = event.getCause() + ", Cisco " + Causes.cause(event) + ", feature " + Causes.reason(event);
        wire.send(Wire.EVENT, Xml.element("Jtapi", Xml.text("libraryEvent", types.isEmpty() ? event.getClass().getSimpleName() : types),
            Xml.text("call", Known.id(event.getCall())), subject, Xml.text("cause", causes)));
    }
}
