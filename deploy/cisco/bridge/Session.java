package lyncpin.cisco;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.w3c.dom.Element;

/** The talk with the gateway: an application session (ECMA-354), the state of CUCM, and services, which are carried out beside each other. */
final class Session {
    static final String ED3 = "http://www.ecma-international.org/standards/ecma-323/csta/ed3";
    private static final String APPLICATION = "http://www.ecma-international.org/standards/ecma-354/appl_session";
    /** The gateway waits longer for the answer to its log-in. */
    static final long LOGIN_MS = 3_000;
    /** The gateway may have given up a command after this time. */
    private static final long OVERDUE_MS = 1_000;

    private final Wire wire;
    private final Lines lines;
    private final Heartbeat heartbeat;
    private final Services services;
    private final ExecutorService pool;
    private final ScheduledExecutorService timer;
    private final Login login;
    private final Runnable end;
    /** When each command under way has begun, by its invoke id. The pool's threads limit their number. */
    private final Map<Integer, Long> commandsBegun = new ConcurrentHashMap<>();
    private ScheduledFuture<?> expiry;
    private int lastRequest;

    /** {@code end}: of the connection, when the session is over. */
    Session(Wire wire, Lines lines, Services services, ExecutorService pool, ScheduledExecutorService timer, Login login, Runnable end) {
        this.wire = wire;
        this.lines = lines;
        heartbeat = new Heartbeat(lines);
        this.services = services;
        this.pool = pool;
        this.timer = timer;
        this.login = login;
        this.end = end;
    }

    /** Serves until the connection ends. */
    void run() throws IOException {
        for (Wire.Frame frame; (frame = wire.read()) != null;) {
            Element request = Xml.read(frame.document());
            int invoke = frame.invoke();
            if (needsSignOfCucm(request.getLocalName())) {
                heartbeat.send(() -> serve(invoke, request));
                continue;
            }
            try {
                pool.execute(() -> serve(invoke, request));
            } catch (RejectedExecutionException full) {
                answer(invoke, Refused.resource("internalResourceBusy").document());
            }
        }
    }

    /**
     * A snapshot comes from the library's memory, and the gateway concludes from it that an unanswered command was not carried out. But a
     * CTIManager that only pauses still carries it out.
     */
    private boolean needsSignOfCucm(String name) {
        long now = System.nanoTime();
        return name.equals("RequestSystemStatus")
            || (name.equals("SnapshotDevice") && commandsBegun.values().stream().anyMatch(begun -> now - begun >= OVERDUE_MS * 1_000_000));
    }

    private void serve(int invoke, Element request) {
        String name = request.getLocalName();
        try {
            switch (name) {
                case "StartApplicationSession" -> start(invoke, request);
                case "ResetApplicationSessionTimer" -> {
                    long seconds = prolong(request);
                    sendFrame(invoke, Xml.element(name + "PosResponse", Xml.text("actualSessionDuration", seconds)));
                }
                case "StopApplicationSession" -> {
                    sendFrame(invoke, Xml.element(name + "PosResponse"));
                    end.run();
                }
                case "RequestSystemStatus" -> sendStatus(invoke, name + "Response");
                case "MonitorStart" -> lines.startMonitor(invoke, Xml.at(request, "monitorObject", "deviceObject"), ED3);
                case "ReportLibraryEvents" -> lines.libraryEvents.begin();
                case "SystemStatusResponse", "CSTAErrorCode" -> { }
                default -> {
                    if (wire.isHeld()) {
                        if (!name.startsWith("Snapshot") && !name.startsWith("Get")) {
                            commandsBegun.put(invoke, System.nanoTime());
                        }
                        answer(invoke, Xml.element(name + "Response", services.serve(name, request)));
                    }
                }
            }
        } catch (Exception why) {
            answer(invoke, Failures.refused(name, why).document());
        } finally {
            commandsBegun.remove(invoke);
        }
    }

    /** Whether CUCM lets us in is known before the gateway is; if it takes long, the gateway asks for the system's status. */
    private void start(int invoke, Element request) throws InterruptedException {
        try {
            if (login.await(LOGIN_MS) == null) {
                Log.info("CUCM has not answered the log-in yet");
            }
        } catch (Login.Failed failed) {
            login.explained();
            sendFrame(invoke, Xml.element("StartApplicationSessionNegResponse", Xml.element("errorCode", Xml.text("applError", failed.getMessage()))));
            return;
        }
        long seconds = prolong(request);
        sendFrame(invoke, Xml.element("StartApplicationSessionPosResponse", Xml.text("sessionID", "1"), Xml.text("actualProtocolVersion", ED3),
            Xml.text("actualSessionDuration", seconds)));
    }

    /** The program ends when the gateway does not come back in time: another one may be waiting for the socket. */
    private synchronized long prolong(Element request) {
        String asked = Xml.at(request, "requestedSessionDuration");
        long seconds = asked.matches("[0-9]{1,5}") ? Math.max(1, Long.parseLong(asked)) : 180;
        if (expiry != null) {
            expiry.cancel(false);
        }
        expiry = timer.schedule(() -> {
            Log.warn("the gateway has not renewed its session for " + seconds + " s");
            sendFrame(Wire.EVENT, Xml.element("ApplicationSessionTerminated", Xml.text("sessionID", "1"),
                Xml.element("sessionTermReason", Xml.text("definedTermReason", "sessionTimerExpired"))));
            end.run();
        }, seconds, TimeUnit.SECONDS);
        return seconds;
    }

    /** Reads and queues the status in one step. Otherwise an older status could overtake a newer one, and end the link. */
    private void sendStatus(int invoke, String element) {
        synchronized (lines) {
            answer(invoke, Xml.element(element, Xml.text("systemStatus", lines.isProviderInService() ? "normal" : "disabled")));
        }
    }

    /** Reports to the gateway that CUCM is in service, or not any more. */
    void reportStatus() {
        int invoke;
        synchronized (this) {
            lastRequest = lastRequest % (Wire.EVENT - 1) + 1;
            invoke = lastRequest;
        }
        sendStatus(invoke, "SystemStatus");
    }

    private void answer(int invoke, String document) {
        wire.send(invoke, Xml.document(ED3, document));
    }

    private void sendFrame(int invoke, String document) {
        wire.send(invoke, Xml.document(APPLICATION, document));
    }
}
