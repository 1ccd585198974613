package lyncpin.cisco;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.telephony.Address;
import javax.telephony.InvalidArgumentException;
import javax.telephony.Provider;
import javax.telephony.Terminal;
import javax.telephony.TerminalObserver;
import javax.telephony.callcontrol.CallControlAddressObserver;
import javax.telephony.callcontrol.CallControlCallObserver;

/**
 * The lines that the gateway watches, and their monitors. Its lock guards {@link Line} and {@link Calls}, too. No method of the library that
 * waits for CUCM is called under it, because the library's events need it.
 */
final class Lines {
    /** Below the gateway's usual request_timeout_ms. */
    private static final long IN_SERVICE_WITHIN_MS = 4_000;
    /** A line without a monitor is closed after this time, because each open line counts against CUCM's limits. */
    private static final long UNUSED_MS = 10_000;

    private final Wire wire;
    private final ScheduledExecutorService timer;
    private final Object observer;
    private Provider provider;
    private final Map<String, Line> byText = new HashMap<>();
    private final Map<String, Set<Line>> byNumber = new HashMap<>();
    /** Numbers at phones, {@link Line#key(Address, Terminal)}. */
    private final Set<String> inService = new HashSet<>();
    /** How many lines need the observer on a number or phone. */
    private final Map<Object, Integer> observed = new HashMap<>();
    private final Map<String, Object> observing = new ConcurrentHashMap<>();
    private int lastMonitor;

    /** {@code observer}: of calls, addresses and terminals alike. */
    Lines(Wire wire, ScheduledExecutorService timer, Object observer) {
        this.wire = wire;
        this.timer = timer;
        this.observer = observer;
    }

    synchronized void opened(Provider with) {
        provider = with;
    }

    synchronized Provider provider() throws Refused {
        if (provider == null || provider.getState() != Provider.IN_SERVICE) {
            throw Refused.resource("resourceOutOfService");
        }
        return provider;
    }

    /** The lines with these numbers, {@link Line#key(Address)}. */
    synchronized List<Line> with(Collection<String> numbers) {
        List<Line> found = new ArrayList<>();
        numbers.forEach(number -> found.addAll(byNumber.getOrDefault(number, Set.of())));
        return found;
    }

    private synchronized void add(Line line) {
        byNumber.computeIfAbsent(line.numberKey(), fresh -> new LinkedHashSet<>()).add(line);
    }

    private synchronized void remove(Line line) {
        Set<Line> same = byNumber.getOrDefault(line.numberKey(), Set.of());
        if (same.remove(line) && same.isEmpty()) {
            byNumber.remove(line.numberKey());
        }
    }

    /** Answers a MonitorStart. The line may be out of service: then its monitor reports that, and its return. */
    void startMonitor(int invoke, String text, String namespace) throws Exception {
        Line line = open(text);
        synchronized (this) {
            String monitor = String.valueOf(++lastMonitor);
            wire.send(invoke, Xml.document(namespace, Xml.element("MonitorStartResponse", Xml.text("monitorCrossRefID", monitor))));
            line.monitors.add(monitor);
            if (!isInService(line)) {
                line.isOut = true;
                emit(line, "OutOfServiceEvent", device(line));
            }
        }
    }

    synchronized void stopMonitor(String monitor) throws Refused {
        used(byText.values().stream().filter(one -> one.monitors.remove(monitor)).findFirst()
            .orElseThrow(() -> Refused.operation("invalidMonitorCrossRefID")));
    }

    /** The line of that name, observed; waits until it is in service, but not for long. */
    Line open(String text) throws Exception {
        Provider with = provider();
        Line line;
        synchronized (this) {
            line = byText.get(text);
        }
        if (line == null) {
            Line found = new Line(text);
            find(with, found);
            synchronized (this) {
                line = byText.putIfAbsent(text, found);
                if (line == null) {
                    add(found);
                }
            }
            if (line == null) {
                line = found;
                try {
                    observe(line);
                } catch (Exception why) {
                    synchronized (this) {
                        byText.remove(text);
                        remove(line);
                    }
                    leave(line.address(), line.terminal());
                    throw why;
                }
                synchronized (this) {
                    line.isObserved = true;
                    line.newsAt = System.nanoTime();
                    notifyAll();
                }
            }
        }
        synchronized (this) {
            used(line);
            long until = System.nanoTime() + IN_SERVICE_WITHIN_MS * 1_000_000;
            for (long left; (!line.isObserved || (line.terminal() != null && !isInService(line))) && (left = until - System.nanoTime()) > 0;) {
                wait(left / 1_000_000 + 1);
            }
        }
        return line;
    }

    /** As {@link #open}, for a service that needs the phone. */
    Line ready(String text) throws Exception {
        Line line = open(text);
        synchronized (this) {
            if (!isInService(line)) {
                throw Refused.resource("deviceOutOfService");
            }
        }
        return line;
    }

    private boolean isInService(Line line) {
        return inService.contains(line.phoneKey());
    }

    private static void find(Provider provider, Line line) throws Exception {
        if (!line.device.isEmpty()) {
            Terminal terminal = terminal(provider, line);
            Address best = null;
            for (Address address : addresses(terminal)) {
                if (line.fits(address) && (best == null || button(address, terminal) < button(best, terminal))) {
                    best = address;
                }
            }
            if (best == null) {
                String there = addresses(terminal).stream().map(Line::key).collect(Collectors.joining(", "));
                throw unknown(line, "the phone has no such line; it has " + (there.isEmpty() ? "none" : there));
            }
            line.bind(best, terminal);
            return;
        }
        List<Address> found;
        try {
            found = line.partition.isEmpty()
                ? Arrays.asList((Address[]) Cisco.call(provider, "CiscoProvider.getAddresses", line.number))
                : List.of((Address) Cisco.call(provider, "CiscoProvider.getAddress", line.number, line.partition));
        } catch (InvalidArgumentException why) {
            found = List.of();
        }
        if (found.isEmpty()) {
            throw unknown(line, "the application user controls no phone with this number: associate the phone or the device profile with it in "
                + "CUCM, or add ;device= to the users' table");
        } else if (found.size() > 1) {
            throw unknown(line, "the number is in several partitions: add ;partition= to the users' table");
        }
        List<Terminal> at = terminals(found.get(0));
        if (at.size() > 1) {
            throw unknown(line, "the number is at several phones: add ;device= to the users' table, with one of "
                + at.stream().map(Terminal::getName).collect(Collectors.joining(", ")));
        }
        line.bind(found.get(0), at.isEmpty() ? null : at.get(0));
    }

    private static Refused unknown(Line line, String why) {
        Log.warn("the line \"" + line.text + "\" cannot be used: " + why);
        return Refused.operation("invalidDeviceID");
    }

    /** An application user with the role for all devices lists none, and names each phone it wants. */
    private static Terminal terminal(Provider provider, Line line) throws Exception {
        try {
            return provider.getTerminal(line.device);
        } catch (InvalidArgumentException notListed) {
            try {
                return (Terminal) Cisco.call(provider, "CiscoProvider.createTerminal", line.device);
            } catch (InvalidArgumentException why) {
                throw unknown(line, "CUCM has no such phone, or the application user does not control it: associate the phone with it");
            }
        }
    }

    private static List<Address> addresses(Terminal terminal) {
        Address[] all = terminal.getAddresses();
        return all == null ? List.of() : Arrays.asList(all);
    }

    private static List<Terminal> terminals(Address address) {
        Terminal[] all = address.getTerminals();
        return all == null ? List.of() : Arrays.asList(all);
    }

    private static int button(Address address, Terminal terminal) {
        return Cisco.number(address, "CiscoAddress.getButtonPosition", terminal);
    }

    /** A call exists for the library only while one of its lines has an observer. */
    private void observe(Line line) throws Exception {
        Address address = line.address();
        Terminal terminal = line.terminal();
        // Another line of the number must not go on before the library has been asked for its calls.
        synchronized (observing.computeIfAbsent(line.numberKey(), fresh -> new Object())) {
            if (isFirst(address)) {
                address.addObserver((CallControlAddressObserver) observer);
                address.addCallObserver((CallControlCallObserver) observer);
            }
        }
        if (terminal != null && isFirst(terminal)) {
            terminal.addObserver((TerminalObserver) observer);
            Object filter = Cisco.get(terminal, "CiscoTerminal.getFilter");
            if (filter != null) {
                Cisco.call(filter, "CiscoTermEvFilter.setDNDChangedEvFilter", true);
                Cisco.call(terminal, "CiscoTerminal.setFilter", filter);
            }
        }
    }

    private synchronized boolean isFirst(Object observable) {
        return observed.merge(observable, 1, Integer::sum) == 1;
    }

    private synchronized boolean isLast(Object observable) {
        return observed.merge(observable, -1, (count, less) -> count + less == 0 ? null : count + less) == null;
    }

    private void leave(Address address, Terminal terminal) {
        if (address != null && isLast(address)) {
            address.removeCallObserver((CallControlCallObserver) observer);
            address.removeObserver((CallControlAddressObserver) observer);
            synchronized (this) {
                inService.removeIf(key -> key.startsWith(Line.key(address) + "@"));
            }
        }
        if (terminal != null && isLast(terminal)) {
            terminal.removeObserver((TerminalObserver) observer);
        }
    }

    private void used(Line line) {
        line.usedAt = System.nanoTime();
        timer.schedule(this::closeUnused, UNUSED_MS + 10, TimeUnit.MILLISECONDS);
    }

    private void closeUnused() {
        List<Line> unused;
        synchronized (this) {
            long longAgo = System.nanoTime() - UNUSED_MS * 1_000_000;
            unused = byText.values().stream().filter(line -> line.monitors.isEmpty() && line.usedAt - longAgo <= 0).toList();
            unused.forEach(line -> byText.remove(line.text));
            unused.forEach(this::remove);
        }
        unused.forEach(line -> leave(line.address(), line.terminal()));
    }

    /** CUCM controls the number at this phone, or does not any more. */
    synchronized void serviceChanged(Address address, Terminal terminal, boolean isIn) {
        String key = Line.key(address, terminal);
        if (isIn) {
            inService.add(key);
        } else {
            inService.remove(key);
        }
        notifyAll();
        with(List.of(Line.key(address))).stream().filter(line -> line.phoneKey().equals(key)).forEach(line -> reportService(line, isIn));
    }

    /** As {@link #serviceChanged}, for all lines of a phone. It comes back line by line. */
    synchronized void phoneLost(Terminal terminal) {
        inService.removeIf(key -> key.endsWith("@" + terminal.getName()));
        at(terminal).forEach(line -> reportService(line, false));
    }

    private List<Line> at(Terminal terminal) {
        return byText.values().stream().filter(line -> line.phoneKey().endsWith("@" + terminal.getName())).toList();
    }

    private void reportService(Line line, boolean isIn) {
        line.isSettled = false;
        line.newsAt = System.nanoTime();
        if (line.isOut != isIn) {
            return;
        }
        line.isOut = !isIn;
        emit(line, isIn ? "BackInServiceEvent" : "OutOfServiceEvent", device(line));
        if (isIn) {
            // Changes in the meantime were not reported. The gateway monitors the line again and takes a snapshot.
            for (String monitor : line.monitors) {
                wire.send(Wire.EVENT, event("MonitorStop", monitor));
            }
            line.monitors.clear();
            used(line);
        }
    }

    /** Extension Mobility: a user has logged in at this phone, which now has the number. */
    void arrived(Address address, Terminal terminal) {
        List<Line> moving;
        synchronized (this) {
            moving = byText.values().stream().filter(line -> line.fits(address) && !isInService(line) && !line.phoneKey().equals(Line.key(address, terminal))
                && (line.device.isEmpty() || line.device.equalsIgnoreCase(terminal.getName()))).toList();
        }
        for (Line line : moving) {
            Address left = line.address();
            Terminal before = line.terminal();
            synchronized (this) {
                remove(line);
                line.bind(address, terminal);
                add(line);
            }
            Log.info("the line \"" + line.text + "\" is at " + terminal.getName() + " now");
            try {
                observe(line);
            } catch (Exception why) {
                Log.warn("the line \"" + line.text + "\" cannot be observed at " + terminal.getName() + ": " + Failures.words(why));
            }
            leave(left, before);
            synchronized (this) {
                line.isObserved = true;
                if (isInService(line)) {
                    reportService(line, true);
                }
            }
        }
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
        with(List.of(Line.key(address))).forEach(line -> emit(line, name, children.apply(line)));
    }

    /** For a setting of a phone, which all of its lines share. */
    synchronized void tellPhone(Terminal terminal, String name, Function<Line, String> children) {
        at(terminal).forEach(line -> emit(line, name, children.apply(line)));
    }

    private static String event(String name, String monitor, String... children) {
        return Xml.document(Session.ED3, Xml.element(name, Xml.text("monitorCrossRefID", monitor), Xml.all(children)));
    }
}
