package lyncpin.cisco;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.telephony.Address;
import javax.telephony.Provider;
import javax.telephony.Terminal;

/**
 * The lines that the gateway watches, and their monitors. A line is a name. It is looked up again whenever CUCM reports a change of its number
 * or phone, so it follows Extension Mobility and swapped phones.
 *
 * <p>This object's lock guards {@link Line} and {@link Calls}, too. No method of the library that waits for CUCM is called under it, because the
 * library's events need it.
 */
final class Lines {
    /** Below the gateway's usual request_timeout_ms. */
    private static final long IN_SERVICE_WITHIN_MS = 4_000;
    /** A line without a monitor is closed after this time, because each open line counts against CUCM's limits. */
    private static final long UNUSED_MS = 10_000;
    /** A line of a registered phone is opened again if it is not in service after this time. */
    private static final long STUCK_MS = 8_000;
    /** A MonitorStart opens a line again if that has had no event for this long. */
    private static final long SILENT_MS = 8_000;
    private static final long SWEEP_MS = 5_000;
    /** A line that has lost calls goes out of service within this time, if at all. */
    private static final long OUT_WITHIN_MS = 1_000;

    final LibraryEvents libraryEvents;
    private final Wire wire;
    private final Observers observers;
    private final Predicate<Line> hasCall;
    /** Moves and closes lines. Its queue has at most one review for each line. */
    private final ScheduledExecutorService reviewer = new ScheduledThreadPoolExecutor(1);
    private Provider provider;
    private final Map<String, Line> byText = new HashMap<>();
    private final Map<String, Set<Line>> byNumber = new HashMap<>();
    private final Set<Appearance> inService = new HashSet<>();
    private int lastMonitor;

    /** {@code observer}: of calls, addresses and terminals alike. */
    Lines(Wire wire, Object observer, Predicate<Line> hasCall) {
        this.wire = wire;
        libraryEvents = new LibraryEvents(wire);
        this.observers = new Observers(observer, this::unobserved);
        this.hasCall = hasCall;
    }

    synchronized void opened(Provider with) {
        provider = with;
        reviewer.scheduleWithFixedDelay(this::sweep, SWEEP_MS, SWEEP_MS, TimeUnit.MILLISECONDS);
    }

    synchronized void loseProvider() {
        provider = null;
    }

    synchronized boolean isProviderInService() {
        return provider != null && provider.getState() == Provider.IN_SERVICE;
    }

    synchronized Provider provider() throws Refused {
        if (!isProviderInService()) {
            throw Refused.resource("resourceOutOfService");
        }
        return provider;
    }

    /** The lines with these numbers, {@link Appearance#key(Address)}. */
    synchronized List<Line> with(Collection<String> numbers) {
        List<Line> found = new ArrayList<>();
        numbers.forEach(number -> found.addAll(byNumber.getOrDefault(number, Set.of())));
        return found;
    }

    /** Answers a MonitorStart. The line may be out of service: then its monitor reports that, and its return. */
    void startMonitor(int invoke, String text, String namespace) throws Exception {
        Line line = open(text);
        renewIfSilent(line);
        synchronized (this) {
            reportService(line);
            String monitor = String.valueOf(++lastMonitor);
            wire.send(invoke, Xml.document(namespace, Xml.element("MonitorStartResponse", Xml.text("monitorCrossRefID", monitor))));
            line.monitors.add(monitor);
            if (line.isOut) {
                wire.send(Wire.EVENT, event("OutOfServiceEvent", monitor, device(line)));
            }
        }
    }

    /**
     * CUCM can stop reporting a line without a message, and the library cannot test that. So the number is opened again when the gateway
     * renews a silent monitor. The library then reports any call that has begun meanwhile.
     */
    private void renewIfSilent(Line line) throws Exception {
        List<Line> renewed;
        synchronized (this) {
            List<Line> ofNumber = with(List.of(line.numberKey()));
            boolean isSilent = System.nanoTime() - line.newsAt >= SILENT_MS * 1_000_000;
            if (!isSilent || !isInService(line) || ofNumber.stream().anyMatch(one -> one.isRenewing || hasCall.test(one))) {
                return;
            }
            renewed = ofNumber.stream().filter(this::isInService).toList();
            for (Line one : renewed) {
                one.isRenewing = true;
                one.unsettle();
            }
        }
        try {
            observers.renew(line.appearance().address());
            for (Line one : renewed) {
                awaitService(one);
            }
        } finally {
            synchronized (this) {
                for (Line one : renewed) {
                    one.isRenewing = false;
                    reportService(one);
                }
            }
        }
    }

    synchronized void stopMonitor(String monitor) throws Refused {
        byText.values().stream().filter(one -> one.monitors.remove(monitor)).findFirst()
            .orElseThrow(() -> Refused.operation("invalidMonitorCrossRefID")).usedAt = System.nanoTime();
    }

    /** The line of that name, observed; waits until a registered phone is in service, but not for long. */
    Line open(String text) throws Exception {
        Line line;
        do {
            synchronized (this) {
                line = byText.computeIfAbsent(text, Line::new);
                line.usedAt = System.nanoTime();
            }
        } while (!lookUp(line));
        awaitService(line);
        return line;
    }

    private void awaitService(Line line) throws InterruptedException {
        boolean isExpected = line.appearance().isRegistered();
        synchronized (this) {
            long until = System.nanoTime() + IN_SERVICE_WITHIN_MS * 1_000_000;
            for (long left; isExpected && !isInService(line) && (left = until - System.nanoTime()) > 0;) {
                wait(left / 1_000_000 + 1);
            }
        }
    }

    /** False: another thread has closed the line meanwhile. */
    private boolean lookUp(Line line) throws Exception {
        synchronized (line.binding) {
            synchronized (this) {
                if (line.isOpen || byText.get(line.text) != line) {
                    return line.isOpen;
                }
            }
            try {
                move(line, Appearances.find(provider(), line.name, Appearance.NONE));
            } catch (Exception why) {
                close(line);
                if (why instanceof Appearances.NotFound) {
                    Log.warn("the line \"" + line.text + "\" cannot be used: " + why.getMessage());
                    throw Refused.operation("invalidDeviceID");
                }
                throw why;
            }
            if (line.appearance().terminal() == null) {
                Log.warn("the line \"" + line.text + "\" is out of service: the application user controls no phone with this number. Unless its "
                    + "user has yet to log in at a phone, check the number, and associate the phone or the device profile with the application user");
            }
            synchronized (this) {
                line.isOpen = true;
            }
            return true;
        }
    }

    /** The line's appearance, for a service that needs the phone. */
    Appearance phone(String text) throws Exception {
        return ready(text).appearance();
    }

    /** As {@link #open}, for a service that needs the phone. */
    Line ready(String text) throws Exception {
        Line line = open(text);
        synchronized (this) {
            if (!isInService(line) || line.hasLostCalls) {
                throw Refused.resource("deviceOutOfService");
            }
        }
        return line;
    }

    synchronized boolean isInService(Line line) {
        return inService.contains(line.appearance());
    }

    /** Binds first, so that the line receives the calls that the library reports to a new observer. Needs {@link Line#binding}. */
    private void move(Line line, Appearance to) throws Exception {
        Appearance from = line.appearance();
        bind(line, to);
        try {
            observers.add(to);
        } catch (Exception why) {
            bind(line, Appearance.NONE);
            throw why;
        } finally {
            observers.remove(from);
        }
        synchronized (this) {
            line.unsettle();
        }
    }

    private synchronized void bind(Line line, Appearance to) {
        byNumber.computeIfPresent(line.numberKey(), (number, same) -> same.remove(line) && same.isEmpty() ? null : same);
        line.bind(to);
        if (to.address() != null) {
            byNumber.computeIfAbsent(line.numberKey(), fresh -> new LinkedHashSet<>()).add(line);
        }
    }

    /** Needs {@link Line#binding}. */
    private void close(Line line) {
        Appearance from = line.appearance();
        synchronized (this) {
            line.isOpen = false;
            byText.remove(line.text, line);
            bind(line, Appearance.NONE);
        }
        observers.remove(from);
    }

    private synchronized void unobserved(Address address) {
        inService.removeIf(appearance -> appearance.address() == address);
    }

    /** Closes unused lines. Reviews those that are out of service, because a review can fail and a phone can be allowed CTI later. */
    private synchronized void sweep() {
        byText.values().stream().filter(line -> line.isOut || isUnused(line)).forEach(this::review);
    }

    private boolean isUnused(Line line) {
        return line.monitors.isEmpty() && System.nanoTime() - line.usedAt >= UNUSED_MS * 1_000_000;
    }

    /** Looks the line up again soon, on another thread. */
    synchronized void review(Line line) {
        if (!line.isReviewQueued) {
            line.isReviewQueued = true;
            reviewer.execute(() -> reviewNow(line));
        }
    }

    private void reviewNow(Line line) {
        synchronized (line.binding) {
            boolean isUnused;
            synchronized (this) {
                line.isReviewQueued = false;
                if (!line.isOpen || !isProviderInService()) {
                    return;
                }
                isUnused = isUnused(line);
                line.isOpen = !isUnused;
            }
            if (isUnused) {
                close(line);
                return;
            }
            Appearance from = line.appearance();
            try {
                follow(line);
            } catch (Exception why) {
                Log.warn("the line \"" + line.text + "\" cannot follow a change in CUCM: " + Failures.words(why));
            }
            synchronized (this) {
                reportService(line);
                if (isInService(line) && !from.equals(line.appearance())) {
                    stopMonitors(line);
                }
                notifyAll();
            }
        }
    }

    /** Moves the line to what its name means now. A call keeps it at its phone. */
    private void follow(Line line) throws Exception {
        Appearance to;
        try {
            to = Appearances.find(provider(), line.name, line.appearance());
        } catch (Appearances.NotFound why) {
            // The line stays where it is, and out of service if that has gone.
            return;
        }
        if (to.isRestricted()) {
            return;
        }
        boolean isUsable = to.address() != null && to.isRegistered();
        boolean isStuck;
        synchronized (this) {
            // The library does not report that a line could not be opened, and does not try again.
            isStuck = isUsable && line.isOut && System.nanoTime() - line.newsAt >= STUCK_MS * 1_000_000;
            boolean isOther = isStuck || !to.equals(line.appearance());
            line.isMoveDue = isOther && isInService(line) && hasCall.test(line);
            if (!isOther || line.isMoveDue) {
                return;
            }
        }
        if (isStuck) {
            move(line, Appearance.NONE);
        }
        move(line, to);
        Log.info("the line \"" + line.text + "\" is " + (line.phoneKey().isEmpty() ? "at no phone" : line.phoneKey()) + " now");
    }

    /** CUCM has added this number to a phone, or removed it from one. */
    synchronized void numberChanged(Address address) {
        // The first line of a phone may be any number.
        byText.values().stream().filter(line -> line.name.fits(address)).forEach(this::review);
    }

    /** This phone has been added, removed or registered. */
    void phoneChanged(Terminal terminal) {
        List<Address> numbers = Appearances.lines(terminal.getAddresses()).toList();
        synchronized (this) {
            byText.values().stream().filter(line -> line.name.mayBeAt(terminal, numbers)).forEach(this::review);
        }
    }

    /** CUCM controls the number at this phone, or does not any more. */
    synchronized void serviceChanged(Appearance appearance, boolean isIn) {
        if (isIn ? !inService.add(appearance) : !inService.remove(appearance)) {
            return;
        }
        notifyAll();
        for (Line line : with(List.of(Appearance.key(appearance.address())))) {
            if (line.appearance().equals(appearance)) {
                line.unsettle();
                reportService(line);
            }
            // The default among several phones depends on which are registered.
            review(line);
        }
    }

    synchronized List<Appearance> allInService() {
        return new ArrayList<>(inService);
    }

    /** The numbers that are in service at this phone. */
    synchronized List<Appearance> at(Terminal terminal) {
        return inService.stream().filter(appearance -> appearance.terminal() == terminal).toList();
    }

    /** The library has dropped a call of this line that may go on. If the line stays in service, the gateway's next snapshot decides. */
    synchronized void callLost(Line line) {
        if (!line.hasLostCalls) {
            line.hasLostCalls = true;
            reviewer.schedule(() -> stopMonitorsIfStillLost(line), OUT_WITHIN_MS, TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void stopMonitorsIfStillLost(Line line) {
        if (line.hasLostCalls && isInService(line) && isProviderInService()) {
            stopMonitors(line);
        }
    }

    private void reportService(Line line) {
        boolean isIn = isInService(line);
        if (line.isOut == isIn && !line.isRenewing) {
            line.isOut = !isIn;
            emit(line, isIn ? "BackInServiceEvent" : "OutOfServiceEvent", device(line));
            if (isIn) {
                stopMonitors(line);
            }
        }
    }

    /** Changes were not reported. The gateway monitors the line again and takes a snapshot. */
    private void stopMonitors(Line line) {
        line.monitors.forEach(monitor -> wire.send(Wire.EVENT, event("MonitorStop", monitor)));
        line.monitors.clear();
        line.hasLostCalls = false;
        line.usedAt = System.nanoTime();
    }

    static String device(Line line) {
        return Xml.element("device", Xml.text("deviceIdentifier", line.text));
    }

    /** One event for each monitor of the line. */
    synchronized void emit(Line line, String name, String... children) {
        for (String monitor : line.monitors) {
            wire.send(Wire.EVENT, event(name, monitor, children));
        }
    }

    /** For a setting of a number, wherever it is. */
    synchronized void tellNumber(Address address, String name, Function<Line, String> children) {
        with(List.of(Appearance.key(address))).forEach(line -> emit(line, name, children.apply(line)));
    }

    /** For a setting of a phone, which all of its lines share. */
    synchronized void tellPhone(Terminal terminal, String name, Function<Line, String> children) {
        byText.values().stream().filter(line -> line.appearance().terminal() == terminal).forEach(line -> emit(line, name, children.apply(line)));
    }

    private static String event(String name, String monitor, String... children) {
        return Xml.document(Session.ED3, Xml.element(name, Xml.text("monitorCrossRefID", monitor), Xml.all(children)));
    }
}
