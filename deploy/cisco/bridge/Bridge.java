package lyncpin.cisco;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.telephony.Address;
import javax.telephony.JtapiPeer;
import javax.telephony.JtapiPeerFactory;
import javax.telephony.Provider;
import javax.telephony.ProviderObserver;
import javax.telephony.callcontrol.CallControlAddressObserver;
import javax.telephony.callcontrol.CallControlCallObserver;
import javax.telephony.callcontrol.CallControlForwarding;
import javax.telephony.callcontrol.events.CallCtlAddrForwardEv;
import javax.telephony.callcontrol.events.CallCtlAddrMessageWaitingEv;
import javax.telephony.events.AddrEv;
import javax.telephony.events.CallEv;
import javax.telephony.events.Ev;
import javax.telephony.events.ProvEv;
import javax.telephony.events.ProvInServiceEv;
import javax.telephony.events.ProvOutOfServiceEv;
import javax.telephony.events.ProvShutdownEv;
import javax.telephony.events.TermEv;
import javax.telephony.media.MediaCallObserver;

/**
 * One connection of the gateway and one of CUCM's CTIManagers, joined. The program ends with either of them and is started again by the
 * service manager, so that nothing old is left in the library.
 */
public final class Bridge {
    /** CUCM is not asked again meanwhile: it locks accounts after some wrong passwords. */
    private static final long REFUSED_REST_MS = 60_000;
    /** Services under way at once. Each may wait for CUCM. */
    private static final int THREADS_MAX = 64;
    private static final int QUEUED_MAX = 10_000;

    private final Settings settings;
    private final Wire wire;
    private final CountDownLatch over = new CountDownLatch(1);
    private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(1);
    private final ThreadPoolExecutor pool;
    private final Lines lines;
    private final Calls calls;
    private final Session session;
    private final CompletableFuture<Provider> login = new CompletableFuture<>();

    /** The rest of {@link Main}, in the class loader that has the library. Does not return. */
    public static void run(String settingsFile) throws Exception {
        Cisco.link();
        Settings settings = Settings.read(Path.of(settingsFile));
        // The library would read what it wrote there at an earlier start.
        Files.deleteIfExists(Path.of("jtapi.ini"));
        Log.info("waiting for the gateway at " + settings.socket());
        Wire wire;
        try {
            wire = Wire.accept(settings.socket());
        } catch (IOException why) {
            throw new IOException("the socket " + settings.socket() + " cannot be opened: " + why.getMessage(), why);
        }
        int status = new Bridge(settings, wire).serve();
        // The library's own threads would keep the program alive.
        Runtime.getRuntime().halt(status);
    }

    private Bridge(Settings settings, Wire wire) {
        this.settings = settings;
        this.wire = wire;
        lines = new Lines(wire, timer, observer());
        calls = new Calls(lines);
        pool = new ThreadPoolExecutor(THREADS_MAX, THREADS_MAX, 30, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUED_MAX));
        pool.allowCoreThreadTimeOut(true);
        session = new Session(wire, lines, new Services(lines, calls), pool, timer, login, over::countDown);
    }

    private int serve() throws InterruptedException {
        start("log-in", this::logIn);
        start("reader", () -> {
            try {
                session.run();
            } catch (IOException why) {
                Log.warn("the gateway's connection ends: " + why.getMessage());
            } finally {
                over.countDown();
            }
        });
        over.await();
        wire.flush(1_000);
        wire.close();
        if (login.isCompletedExceptionally()) {
            Log.info("the next log-in is tried in " + REFUSED_REST_MS / 1000 + " s, so that CUCM does not lock the account");
            start("refusals", this::refuseAgain);
            Thread.sleep(REFUSED_REST_MS);
            return 1;
        }
        Log.info("the connection has ended; a new process serves the next one");
        return 0;
    }

    /** Later connections get the same answer, so that the gateway keeps showing the reason. */
    private void refuseAgain() {
        while (true) {
            try {
                Wire next = Wire.accept(settings.socket());
                new Session(next, lines, null, pool, timer, login, next::close).run();
                next.close();
            } catch (IOException why) {
                Log.warn("cannot send the reason to the gateway again: " + why.getMessage());
                return;
            }
        }
    }

    private static void start(String name, Runnable what) {
        Thread thread = new Thread(what, name);
        thread.setDaemon(true);
        thread.start();
    }

    private void logIn() {
        try {
            JtapiPeer peer = JtapiPeerFactory.getJtapiPeer(null);
            tune(peer);
            Provider provider = peer.getProvider(settings.ctimanager() + ";login=" + settings.user() + ";passwd=" + settings.password()
                + ";appinfo=lyncpin");
            lines.opened(provider);
            provider.addObserver((ProviderObserver) observer());
            login.complete(provider);
        } catch (Exception why) {
            String words = Failures.login(settings, why);
            Log.error(words);
            login.completeExceptionally(new IOException(words));
            // Time for the refusal to be sent.
            timer.schedule(over::countDown, 5, TimeUnit.SECONDS);
        }
    }

    /** The gateway gives up a service after its request_timeout_ms; the library must time out first. Its traces hold numbers. */
    private static void tune(JtapiPeer peer) {
        try {
            Object properties = Cisco.call(peer, "CiscoJtapiPeer.getJtapiProperties");
            Map<String, Object> wanted = Map.of("setProviderOpenRequestTimeout", 30, "setJavaSocketConnectTimeout", 5, "setDesiredServerHeartbeatInterval", 10,
                "setCtiRequestTimeout", 10, "setJtapiPostConditionTimeout", 10, "setUseFileTrace", false);
            for (Method method : Cisco.type("CiscoJtapiProperties").getMethods()) {
                if (method.getParameterCount() == 1 && wanted.containsKey(method.getName())) {
                    method.invoke(properties, wanted.get(method.getName()));
                }
            }
            Cisco.call(peer, "CiscoJtapiPeer.setJtapiProperties", properties);
        } catch (Exception why) {
            Log.warn("the library keeps its own time limits: " + why);
        }
    }

    /** One object for all lines: the library then reports a redirected call with its true reason. */
    private Object observer() {
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> "lyncpin";
            default -> {
                try {
                    happened((Ev[]) arguments[0]);
                } catch (RuntimeException why) {
                    Log.error("an event of CUCM cannot be understood, so the link begins again: " + why + " at " + why.getStackTrace()[0]);
                    over.countDown();
                }
                yield null;
            }
        };
        return Proxy.newProxyInstance(Bridge.class.getClassLoader(), new Class<?>[] {ProviderObserver.class, CallControlCallObserver.class,
            MediaCallObserver.class, CallControlAddressObserver.class, Cisco.type("CiscoAddressObserver"), Cisco.type("CiscoTerminalObserver")}, handler);
    }

    private void happened(Ev[] events) {
        if (events instanceof CallEv[] ofCalls) {
            calls.happened(ofCalls);
            return;
        }
        for (Ev event : events) {
            if (event instanceof ProvEv ofProvider) {
                providerChanged(ofProvider);
            } else if (event instanceof AddrEv ofAddress) {
                addressChanged(ofAddress);
            } else if (event instanceof TermEv ofTerminal) {
                terminalChanged(ofTerminal);
            }
        }
    }

    private void providerChanged(ProvEv event) {
        if (event instanceof ProvInServiceEv) {
            Log.info("CTIManager " + settings.ctimanager() + " is in service");
            session.reportStatus();
        } else if (event instanceof ProvOutOfServiceEv || event instanceof ProvShutdownEv) {
            Log.warn("CTIManager " + settings.ctimanager() + " is out of service; calls go on, the gateway connects again");
            session.reportStatus();
            over.countDown();
        } else if (Cisco.is(event, "CiscoAddrAddedToTerminalEv")) {
            Address address = Cisco.get(event, "CiscoAddrAddedToTerminalEv.getAddress");
            lines.arrived(address, Cisco.get(event, "CiscoAddrAddedToTerminalEv.getTerminal"));
        } else if (Cisco.is(event, "CiscoAddrRemovedFromTerminalEv")) {
            Address address = Cisco.get(event, "CiscoAddrRemovedFromTerminalEv.getAddress");
            lines.serviceChanged(address, Cisco.get(event, "CiscoAddrRemovedFromTerminalEv.getTerminal"), false);
        }
    }

    private void addressChanged(AddrEv event) {
        Address address = event.getAddress();
        if (Cisco.is(event, "CiscoAddrInServiceEv")) {
            lines.serviceChanged(address, Cisco.get(event, "CiscoAddrInServiceEv.getTerminal"), true);
        } else if (Cisco.is(event, "CiscoAddrOutOfServiceEv")) {
            lines.serviceChanged(address, Cisco.get(event, "CiscoAddrOutOfServiceEv.getTerminal"), false);
        } else if (event instanceof CallCtlAddrForwardEv forward) {
            CallControlForwarding[] set = forward.getForwarding();
            boolean isOn = set != null && set.length > 0;
            lines.tellNumber(address, "ForwardingEvent", line -> Xml.all(Lines.device(line), Xml.text("forwardingType", "forwardImmediate"),
                Xml.text("forwardStatus", isOn), isOn ? Xml.text("forwardTo", set[0].getDestinationAddress()) : null));
        } else if (event instanceof CallCtlAddrMessageWaitingEv waiting) {
            lines.tellNumber(address, "MessageWaitingEvent", line -> Xml.all(Xml.element("targetDevice", Xml.text("deviceIdentifier", line.text)),
                Xml.text("messageWaitingOn", waiting.getMessageWaitingState())));
        }
    }

    private void terminalChanged(TermEv event) {
        if (Cisco.is(event, "CiscoTermOutOfServiceEv")) {
            lines.phoneLost(event.getTerminal());
        } else if (Cisco.is(event, "CiscoTermDNDStatusChangedEv")) {
            Object isOn = Cisco.get(event.getTerminal(), "CiscoTerminal.getDNDStatus");
            lines.tellPhone(event.getTerminal(), "DoNotDisturbEvent", line -> Xml.all(Lines.device(line), Xml.text("doNotDisturbOn", isOn)));
        }
    }
}
