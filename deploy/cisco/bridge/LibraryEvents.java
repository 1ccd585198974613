package lyncpin.cisco;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.telephony.events.CallEv;
import javax.telephony.events.ConnEv;
import javax.telephony.events.Ev;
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
        String details;
        try {
            details = details(event);
        } catch (RuntimeException why) {
            // A recording must not end the link because of a part that only it reads.
            details = Xml.text("exceptionClass", why.getClass().getSimpleName());
        }
        wire.send(Wire.EVENT, Xml.element("Jtapi", Xml.text("libraryEvent", types(event)), details));
    }

    /** Also without a recording: the driver counts and logs this one. The exception's message is left out, because it may have a number. */
    void reportUnreadable(Ev event, RuntimeException why) {
        wire.send(Wire.EVENT, Xml.element("UnreadableJtapi", Xml.text("libraryEvent", types(event).split(" ")[0]),
            Xml.text("exceptionClass", why.getClass().getSimpleName())));
    }

    private static String types(Ev event) {
        if (event == null) {
            return "null";
        }
        String types = Arrays.stream(event.getClass().getInterfaces()).map(Class::getSimpleName).collect(Collectors.joining(" "));
        return types.isEmpty() ? event.getClass().getSimpleName() : types;
    }

    private static String details(CallEv event) {
        String subject = "";
        if (event instanceof ConnEv at) {
            subject = Xml.text("party", Appearance.key(at.getConnection().getAddress()));
        } else if (event instanceof TermConnEv at) {
            var connection = at.getTerminalConnection();
            subject = Xml.text("party", new Appearance(connection.getConnection().getAddress(), connection.getTerminal()).key());
        } else if (Cisco.is(event, "CiscoCallChangedEv")) {
            subject = Xml.text("survivingCall", Known.id(Cisco.get(event, "CiscoCallChangedEv.getSurvivingCall")));
        }
        String causes = event.getCause() + ", Cisco " + Causes.cause(event) + ", feature " + Causes.reason(event);
        return Xml.text("call", Known.id(event.getCall())) + subject + Xml.text("cause", causes);
    }
}
