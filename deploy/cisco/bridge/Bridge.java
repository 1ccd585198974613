package lyncpin.cisco;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.telephony.Address;
import javax.telephony.MethodNotSupportedException;
import javax.telephony.Provider;
import javax.telephony.ProviderObserver;
import javax.telephony.ResourceUnavailableException;
import javax.telephony.callcontrol.CallControlAddressObserver;
import javax.telephony.callcontrol.CallControlCallObserver;
import javax.telephony.callcontrol.CallControlForwarding;
import javax.telephony.callcontrol.events.CallCtlAddrForwardEv;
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
 * service manager, so that nothing old is left in the library. Further connections, with which the gateway tests a link or a phone, get a
 * bridge and a log-in of their own.
 */
public final class Bridge {
    /** Services under way at once. Each may wait for CUCM. */
    private static final int THREADS_MAX = 64;
    private static final int QUEUED_MAX = 10_000;
    private static final int FURTHER_MAX = 2;
    /** After a failed log-in the connection stays this long, so that the reason can be sent. */
    private static final long EXPLAINED_WITHIN_MS = 3_000;
    /** Events about the numbers that phones have. The first two are for a number at one phone, the others for a shared one. */
    private static final List<String> NUMBER_EVENTS = List.of("CiscoAddrCreatedEv", "CiscoAddrRemovedEv", "CiscoAddrAddedToTerminalEv",
        "CiscoAddrRemovedFromTerminalEv");
    private static final List<String> PHONE_EVENTS = List.of("CiscoTermCreatedEv", "CiscoTermRemovedEv");

    private final Settings settings;
    private final Wire wire;
    private final CountDownLatch over = new CountDownLatch(1);
    private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(1);
    private final ThreadPoolExecutor pool;
    private final Lines lines;
    private final Calls calls;
    private final Endings endings;
    private final Session session;
    private final Login login;
    /** Only on the thread of the provider's observer. */
    private boolean wasInService;

    /** The rest of {@link Main}, in the class loader that has the library. Does not return. */
    public static void run(String settingsFile) throws Exception {
        Cisco.link();
        Settings settings = Settings.read(Path.of(settingsFile));
        // The library would read what it wrote there at an earlier start.
        Files.deleteIfExists(Path.of("jtapi.ini"));
        Log.info("waiting for the gateway at " + settings.socket());
        Wire wire = accept(settings);
        // Hours may have passed, and an old password must not be tried.
        settings = Settings.read(Path.of(settingsFile));
        Login login = new Login(settings);
        start("log-in", () -> {
            if (!login.run()) {
                Runtime.getRuntime().halt(1);
            }
        });
        while (!new Bridge(settings, wire, login).serveWithFurther()) {
            wire = accept(settings);
        }
        Log.info("the connection has ended; a new process serves the next one");
        // The library's own threads would keep the program alive.
        Runtime.getRuntime().halt(0);
    }

    private static Wire accept(Settings settings) throws IOException {
        try {
            return Wire.accept(settings.socket());
        } catch (IOException why) {
            throw new IOException("the socket " + settings.socket() + " cannot be opened: " + why.getMessage(), why);
        }
    }

    private Bridge(Settings settings, Wire wire, Login login) {
        this.settings = settings;
        this.wire = wire;
        this.login = login;
        lines = new Lines(wire, observer(), this::hasCall);
        calls = new Calls(lines, timer);
        endings = new Endings(lines, calls, timer, this::read);
        pool = new ThreadPoolExecutor(THREADS_MAX, THREADS_MAX, 30, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUED_MAX));
        pool.allowCoreThreadTimeOut(true);
        session = new Session(wire, lines, new Services(lines, calls), pool, timer, login, over::countDown);
    }

    private boolean hasCall(Line line) {
        return calls.hasCall(line);
    }

    /** As {@link #serve}. Further connections are accepted only after CUCM has accepted the password. */
    private boolean serveWithFurther() throws InterruptedException {
        Thread accepting = start("accepting", this::acceptFurther);
        // The gateway's next connection is for the next process.
        start("ending", () -> {
            over.await();
            accepting.interrupt();
        });
        return serve();
    }

    /** A failed log-in keeps its place while it rests, so that repeated tests do not lock the account. */
    private void acceptFurther() throws InterruptedException {
        Semaphore places = new Semaphore(FURTHER_MAX);
        try {
            login.await(Long.MAX_VALUE);
            while (true) {
                places.acquire();
                Wire further = accept(settings);
                Login own = new Login(settings);
                start("further", () -> {
                    Thread loggingIn = start("log-in", own::run);
                    new Bridge(settings, further, own).serve();
                    loggingIn.join();
                    own.logOut();
                    places.release();
                });
            }
        } catch (Login.Failed | IOException why) {
            if (login.provider() != null && over.getCount() > 0) {
                Log.warn("links and phones cannot be tested until this service restarts: " + why.getMessage());
            }
        }
    }

    /** Until the connection ends. False: the log-in is pending or resting, and this process answers the next connection, too. */
    private boolean serve() throws InterruptedException {
        Thread joining = start("provider", this::joinProvider);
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
        joining.interrupt();
        wire.flush(1_000);
        wire.close();
        pool.shutdownNow();
        timer.shutdownNow();
        return login.isUsedUp(Session.LOGIN_MS);
    }

    private interface Task {
        void run() throws InterruptedException;
    }

    private static Thread start(String name, Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (InterruptedException ended) {
                // Its connection has ended.
            }
        }, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void joinProvider() throws InterruptedException {
        try {
            Provider provider = login.await(Long.MAX_VALUE);
            lines.opened(provider);
            provider.addObserver((ProviderObserver) observer());
        } catch (Login.Failed failed) {
            Thread.sleep(EXPLAINED_WITHIN_MS);
            over.countDown();
        } catch (MethodNotSupportedException | ResourceUnavailableException | RuntimeException why) {
            Log.error("CTIManager " + settings.ctimanager() + " cannot be observed: " + Failures.words(why));
            over.countDown();
        }
    }

    /** One object for all lines: the library then reports a redirected call with its true reason. */
    private Object observer() {
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> "lyncpin";
            default -> {
                happened((Ev[]) arguments[0]);
                yield null;
            }
        };
        return Proxy.newProxyInstance(Bridge.class.getClassLoader(), new Class<?>[] {ProviderObserver.class, CallControlCallObserver.class,
            MediaCallObserver.class, CallControlAddressObserver.class, Cisco.type("CiscoAddressObserver"), Cisco.type("CiscoTerminalObserver")}, handler);
    }

    /** After an event that cannot be read the calls are uncertain, so the connection ends. */
    private void read(Ev event, Runnable reading) {
        if (over.getCount() == 0) {
            return;
        }
        try {
            reading.run();
        } catch (RuntimeException why) {
            String place = why.getStackTrace().length == 0 ? "" : " at " + why.getStackTrace()[0];
            Log.error("an event of CUCM cannot be understood, so the link begins again: " + why + place);
            lines.libraryEvents.reportUnreadable(event, why);
            over.countDown();
        }
    }

    private void happened(Ev[] events) {
        if (events instanceof CallEv[] ofCalls) {
            endings.happened(ofCalls);
            return;
        }
        for (Ev event : events) {
            if (Causes.isLossOfCtiManager(event)) {
                // The library reports every phone before the provider. The phones still work, so their users must not see that.
                read(event, this::endWithCtiManager);
            } else if (event instanceof ProvEv ofProvider) {
                read(event, () -> providerChanged(ofProvider));
            } else if (event instanceof AddrEv ofAddress) {
                read(event, () -> addressChanged(ofAddress));
            } else if (event instanceof TermEv ofTerminal) {
                read(event, () -> terminalChanged(ofTerminal));
            }
        }
    }

    private void providerChanged(ProvEv event) {
        if (event instanceof ProvInServiceEv) {
            Log.info("CTIManager " + settings.ctimanager() + " is in service");
            wasInService = true;
            session.reportStatus();
        } else if ((event instanceof ProvOutOfServiceEv && wasInService) || event instanceof ProvShutdownEv) {
            // An observer first receives the present state, which is out of service until the library has built its lists.
            endWithCtiManager();
        }
        NUMBER_EVENTS.stream().filter(type -> Cisco.is(event, type)).forEach(type -> lines.numberChanged(Cisco.get(event, type + ".getAddress")));
        PHONE_EVENTS.stream().filter(type -> Cisco.is(event, type)).forEach(type -> lines.phoneChanged(Cisco.get(event, type + ".getTerminal")));
    }

    private void endWithCtiManager() {
        Log.warn("CTIManager " + settings.ctimanager() + " is out of service; calls go on, the gateway connects again");
        lines.loseProvider();
        session.reportStatus();
        over.countDown();
    }

    private void addressChanged(AddrEv event) {
        Address address = event.getAddress();
        if (Cisco.is(event, "CiscoAddrInServiceEv")) {
            lines.serviceChanged(new Appearance(address, Cisco.get(event, "CiscoAddrInServiceEv.getTerminal")), true);
        } else if (Cisco.is(event, "CiscoAddrOutOfServiceEv")) {
            endings.outOfService(new Appearance(address, Cisco.get(event, "CiscoAddrOutOfServiceEv.getTerminal")));
        } else if (event instanceof CallCtlAddrForwardEv forward) {
            CallControlForwarding[] set = forward.getForwarding();
            boolean isOn = set != null && set.length > 0;
            lines.tellNumber(address, "ForwardingEvent", line -> Xml.all(Lines.device(line), Xml.text("forwardingType", "forwardImmediate"),
                Xml.text("forwardStatus", isOn), isOn ? Xml.text("forwardTo", set[0].getDestinationAddress()) : null));
        }
    }

    private void terminalChanged(TermEv event) {
        if (Cisco.is(event, "CiscoTermOutOfServiceEv")) {
            lines.at(event.getTerminal()).forEach(endings::outOfService);
        } else if (Cisco.is(event, "CiscoTermInServiceEv")) {
            lines.phoneChanged(event.getTerminal());
        } else if (Cisco.is(event, "CiscoTermDNDStatusChangedEv")) {
            // Null: the phone is out of service. The library also sends this event when the phone is opened.
            Object isOn = Cisco.get(event.getTerminal(), "CiscoTerminal.getDNDStatus");
            if (isOn != null) {
                lines.tellPhone(event.getTerminal(), "DoNotDisturbEvent", line -> Xml.all(Lines.device(line), Xml.text("doNotDisturbOn", isOn)));
            }
        }
    }
}
