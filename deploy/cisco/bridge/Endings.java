package lyncpin.cisco;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import javax.telephony.Call;
import javax.telephony.callcontrol.events.CallCtlConnDisconnectedEv;
import javax.telephony.callcontrol.events.CallCtlTermConnDroppedEv;
import javax.telephony.events.CallEv;
import javax.telephony.events.CallInvalidEv;

/**
 * Separates calls that have ended from calls that the library has lost, before {@link Calls} reads their events.
 *
 * <p>When it loses CTIManager or a phone, the library ends the calls itself, although the people talk on. Only afterwards does it report the line
 * as out of service. For a lost phone these endings have no cause, so an ending without a cause waits for that report.
 */
final class Endings {
    /** The library queues the report right behind the endings. */
    private static final long OUT_OF_SERVICE_WITHIN_MS = 300;

    private final Lines lines;
    private final Calls calls;
    private final ScheduledExecutorService timer;
    /** Runs the reading of an event, and handles its failure. */
    private final BiConsumer<CallEv, Runnable> reader;
    /** An ending without a cause, and the later events of its call. Guarded by {@link Lines}. */
    private final Map<Call, List<CallEv>> waiting = new LinkedHashMap<>();

    Endings(Lines lines, Calls calls, ScheduledExecutorService timer, BiConsumer<CallEv, Runnable> reader) {
        this.lines = lines;
        this.calls = calls;
        this.timer = timer;
        this.reader = reader;
    }

    void happened(CallEv[] events) {
        synchronized (lines) {
            for (CallEv event : events) {
                lines.libraryEvents.report(event);
                reader.accept(event, () -> happened(event));
            }
            lines.notifyAll();
        }
    }

    private void happened(CallEv event) {
        Call call = event.getCall();
        if (Calls.isOfTwoCalls(event)) {
            List.copyOf(waiting.keySet()).forEach(other -> release(other, false));
        }
        if (isEnding(event) && (Causes.isLossOfControl(event) || !lines.isProviderInService())) {
            release(call, true);
            calls.lost(event);
        } else if (waiting.containsKey(call)) {
            waiting.get(call).add(event);
        } else if (isEnding(event) && Causes.isUnexplained(event) && !calls.isJoining(call)) {
            List<CallEv> events = new ArrayList<>(List.of(event));
            waiting.put(call, events);
            timer.schedule(() -> timedOut(call, events), OUT_OF_SERVICE_WITHIN_MS, TimeUnit.MILLISECONDS);
        } else {
            calls.happened(event);
        }
    }

    private void timedOut(Call call, List<CallEv> events) {
        synchronized (lines) {
            if (waiting.get(call) == events) {
                release(call, !lines.isProviderInService());
                lines.notifyAll();
            }
        }
    }

    /** This number is out of service at this phone. */
    void outOfService(Appearance appearance) {
        synchronized (lines) {
            List.copyOf(waiting.keySet()).stream().filter(call -> calls.isAt(call, appearance)).forEach(call -> release(call, true));
            lines.serviceChanged(appearance, false);
        }
    }

    private void release(Call call, boolean isLost) {
        for (CallEv event : waiting.containsKey(call) ? waiting.remove(call) : List.<CallEv>of()) {
            reader.accept(event, () -> {
                if (isLost && isEnding(event) && Causes.isUnexplained(event)) {
                    calls.lost(event);
                } else {
                    calls.happened(event);
                }
            });
        }
    }

    static boolean isEnding(CallEv event) {
        return event instanceof CallCtlTermConnDroppedEv || event instanceof CallCtlConnDisconnectedEv || event instanceof CallInvalidEv;
    }
}
