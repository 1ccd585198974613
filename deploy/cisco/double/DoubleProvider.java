package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoAddrAddedToTerminalEv;
import com.cisco.jtapi.extensions.CiscoAddrCreatedEv;
import com.cisco.jtapi.extensions.CiscoAddrInServiceEv;
import com.cisco.jtapi.extensions.CiscoAddrOutOfServiceEv;
import com.cisco.jtapi.extensions.CiscoAddrRemovedEv;
import com.cisco.jtapi.extensions.CiscoAddrRemovedFromTerminalEv;
import com.cisco.jtapi.extensions.CiscoCallEv;
import com.cisco.jtapi.extensions.CiscoOutOfServiceEv;
import com.cisco.jtapi.extensions.CiscoProvider;
import com.cisco.jtapi.extensions.CiscoTermCreatedEv;
import com.cisco.jtapi.extensions.CiscoTermDNDStatusChangedEv;
import com.cisco.jtapi.extensions.CiscoTermInServiceEv;
import com.cisco.jtapi.extensions.CiscoTermOutOfServiceEv;
import com.cisco.jtapi.extensions.CiscoTermRemovedEv;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.lang.reflect.Array;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.InvalidArgumentException;
import javax.telephony.PrivilegeViolationException;
import javax.telephony.Provider;
import javax.telephony.ProviderObserver;
import javax.telephony.Terminal;
import javax.telephony.callcontrol.CallControlForwarding;
import javax.telephony.callcontrol.events.CallCtlAddrForwardEv;
import javax.telephony.events.AddrEv;
import javax.telephony.events.CallEv;
import javax.telephony.events.Ev;
import javax.telephony.events.ProvEv;
import javax.telephony.events.ProvInServiceEv;
import javax.telephony.events.ProvOutOfServiceEv;
import javax.telephony.events.TermEv;

/**
 * The behaviour of Cisco's library, towards {@link Cucm}: events come on a thread of each observer, later than the state of the objects; calls exist
 * while one of their lines is observed and in service; a new observer receives the calls that exist. A number is an object only while a phone
 * has it, and another object afterwards.
 */
public final class DoubleProvider implements CiscoProvider {
    /** A busy machine: the provider comes into service late, and a line's calls are reported long after the line. */
    static final boolean IS_SLOW = Boolean.getBoolean("cucm.isSlow");
    /** The application user has the role for all devices, and no phone is associated with it. */
    private static final boolean CONTROLS_ALL = Boolean.getBoolean("cucm.controlsAll");
    static final long SLOW_MS = 700;
    private static final long NEW_PHONE_MS = 100;
    private static final int NORMAL = 100;
    private static final int CTIMANAGER_FAILURE = 507;
    private final PrintWriter out;
    private final AtomicInteger lastCommand = new AtomicInteger();
    private final Map<Integer, CompletableFuture<String[]>> answers = new ConcurrentHashMap<>();
    private final Map<Object, ExecutorService> workers = new ConcurrentHashMap<>();
    private volatile int state = OUT_OF_SERVICE;
    // From here on guarded by this object.
    private final Map<String, DoubleTerminal> terminals = new TreeMap<>(Comparator.reverseOrder());
    private final Map<String, DoubleAddress> addresses = new TreeMap<>();
    private final Map<Integer, DoubleCall> calls = new HashMap<>();
    private final Set<ProviderObserver> observers = new LinkedHashSet<>();

    public static Provider open(String text, int withinS, int effectWithinS, boolean hasHuntLists) {
        try {
            String port = System.getProperty("cucm.port");
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
            socket.setTcpNoDelay(true);
            DoubleProvider provider = new DoubleProvider(new PrintWriter(socket.getOutputStream(), true, StandardCharsets.UTF_8));
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            Thread reader = new Thread(() -> provider.read(in), "cucm");
            reader.setDaemon(true);
            reader.start();
            provider.learn(provider.ask("login", text, withinS, effectWithinS, hasHuntLists));
            return provider;
        } catch (IOException why) {
            throw (RuntimeException) Refusals.of("PlatformException", 0xDEADBEEF, "Unable to create provider -- " + why.getMessage());
        } catch (Exception why) {
            throw (RuntimeException) why;
        }
    }

    private DoubleProvider(PrintWriter out) {
        this.out = out;
    }

    /** Sends a command and waits until it is carried out; its events are queued by then. */
    String[] ask(String command, Object... arguments) throws Exception {
        int id = lastCommand.incrementAndGet();
        CompletableFuture<String[]> answer = new CompletableFuture<>();
        answers.put(id, answer);
        StringBuilder line = new StringBuilder().append(id).append('\t').append(command);
        for (Object argument : arguments) {
            line.append('\t').append(argument);
        }
        synchronized (out) {
            out.println(line);
        }
        String[] fields = answer.get();
        if (fields[1].equals("no")) {
            throw Refusals.of(fields[2], Integer.parseInt(fields[3]), fields[4]);
        }
        return fields;
    }

    private void read(BufferedReader in) {
        try {
            for (String line; (line = in.readLine()) != null;) {
                String[] fields = line.split("\t", -1);
                if (fields[0].equals("!")) {
                    synchronized (this) {
                        happened(fields);
                    }
                } else {
                    answers.remove(Integer.parseInt(fields[0])).complete(fields);
                }
            }
        } catch (IOException why) {
            // As at its end.
        }
        if (state == OUT_OF_SERVICE) {
            // A log-in fails with its connection.
            String[] closed = {"", "no", "PlatformException", String.valueOf(0xDEADBEEF), "Unable to create provider -- Connection closed"};
            answers.values().forEach(answer -> answer.complete(closed));
        }
        synchronized (this) {
            stopped();
        }
    }

    private synchronized void learn(String[] fields) {
        for (int at = 2; at < fields.length; at++) {
            String[] pair = fields[at].split("=", 2);
            Arrays.stream(pair[1].split(",")).filter(line -> !line.isEmpty()).forEach(line -> terminal(pair[0]).lines.add(address(line)));
        }
    }

    DoubleTerminal terminal(String name) {
        return terminals.computeIfAbsent(name, fresh -> new DoubleTerminal(this, fresh));
    }

    DoubleAddress address(String line) {
        return addresses.computeIfAbsent(line, fresh -> fresh.endsWith(";Intercom") ? new DoubleAddress.Intercom(this, fresh) : new DoubleAddress(this, fresh));
    }

    synchronized List<DoubleTerminal> at(DoubleAddress address) {
        return terminals.values().stream().filter(terminal -> terminal.lines.contains(address)).toList();
    }

    /** The library ends each call itself, phone by phone, before it reports the provider. */
    private void stopped() {
        if (state != OUT_OF_SERVICE) {
            terminals.values().forEach(terminal -> unregister(terminal, CTIMANAGER_FAILURE));
            // At worst, the observers read all of that while the provider still is in service.
            CompletableFuture.allOf(workers.values().stream().map(worker -> CompletableFuture.runAsync(() -> { }, worker)).toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    state = OUT_OF_SERVICE;
                    emitToProvider(event(ProvOutOfServiceEv.class, Map.of()));
                });
        }
    }

    /** Its calls end first; without a cause unless CTIManager has failed. */
    private void unregister(DoubleTerminal terminal, int cause) {
        if (terminal.isRegistered) {
            eachCall(call -> call.lost(terminal, cause));
            terminal.isRegistered = false;
            int why = cause == CTIMANAGER_FAILURE ? CiscoOutOfServiceEv.CAUSE_CTIMANAGER_FAILURE : NORMAL;
            for (DoubleAddress address : terminal.lines) {
                emit(address, event(CiscoAddrOutOfServiceEv.class, Map.of("getAddress", address, "getTerminal", terminal, "getCause", why)));
            }
            emit(terminal, event(CiscoTermOutOfServiceEv.class, Map.of("getTerminal", terminal, "getCause", why)));
        }
    }

    private void register(DoubleTerminal terminal) {
        terminal.isRegistered = true;
        emit(terminal, event(CiscoTermInServiceEv.class, Map.of("getTerminal", terminal)));
        for (DoubleAddress address : terminal.lines) {
            service(address, terminal, true);
            eachCall(call -> call.found(address));
        }
    }

    private void addLine(String phone, String line) {
        boolean isNewPhone = !terminals.containsKey(phone);
        DoubleTerminal terminal = terminal(phone);
        boolean isShared = address(line).isControlled();
        terminal.lines.add(address(line));
        emitToProvider(event(isShared ? CiscoAddrAddedToTerminalEv.class : CiscoAddrCreatedEv.class, Map.of("getAddress", address(line), "getTerminal", terminal)));
        if (isNewPhone) {
            terminal.isIncomplete = true;
            CompletableFuture.delayedExecutor(NEW_PHONE_MS, TimeUnit.MILLISECONDS).execute(() -> complete(terminal));
        }
        opened(address(line), terminal);
    }

    private synchronized void complete(DoubleTerminal terminal) {
        terminal.isIncomplete = false;
        emitToProvider(event(CiscoTermCreatedEv.class, Map.of("getTerminal", terminal)));
    }

    private void removeLine(DoubleTerminal terminal, DoubleAddress address) {
        service(address, terminal, false);
        terminal.lines.remove(address);
        boolean isShared = address.isControlled();
        if (!isShared) {
            addresses.remove(address.line);
        }
        emitToProvider(event(isShared ? CiscoAddrRemovedFromTerminalEv.class : CiscoAddrRemovedEv.class, Map.of("getAddress", address, "getTerminal", terminal)));
    }

    private void happened(String[] fields) {
        switch (fields[1]) {
            case "stopped" -> stopped();
            case "damage" -> {
                DoubleCall call = call(Integer.parseInt(fields[2]));
                call.isNextEventDamaged = call.isSeen;
            }
            case "lose-events" -> call(Integer.parseInt(fields[2])).losesEvents = true;
            case "drop-observers" -> address(fields[2]).callObservers.clear();
            case "restricted" -> terminal(fields[2]).isRestricted = true;
            case "fails-once" -> terminal(fields[2]).failsOnce = true;
            case "phone" -> {
                if (fields[3].equals("in")) {
                    register(terminal(fields[2]));
                } else {
                    unregister(terminal(fields[2]), 0);
                }
            }
            case "added" -> addLine(fields[2], fields[3]);
            case "removed" -> removeLine(terminal(fields[2]), address(fields[3]));
            case "deleted" -> {
                DoubleTerminal terminal = terminal(fields[2]);
                unregister(terminal, 0);
                List.copyOf(terminal.lines).forEach(address -> removeLine(terminal, address));
                terminals.remove(fields[2]);
                emitToProvider(event(CiscoTermRemovedEv.class, Map.of("getTerminal", terminal)));
            }
            case "forward" -> emit(address(fields[2]), event(CallCtlAddrForwardEv.class, Map.of("getAddress", address(fields[2]), "getForwarding",
                fields[3].isEmpty() ? new CallControlForwarding[0] : new CallControlForwarding[] {new CallControlForwarding(fields[3])})));
            case "dnd" -> {
                if (terminal(fields[2]).reportsDoNotDisturb) {
                    emit(terminal(fields[2]), event(CiscoTermDNDStatusChangedEv.class, Map.of("getTerminal", terminal(fields[2]))));
                }
            }
            case "TransferStart", "TransferEnd", "ConferenceStart", "ConferenceEnd" -> joined(fields);
            case "CallChanged" -> {
                DoubleCall original = call(Integer.parseInt(fields[2]));
                original.isJoining = true;
                original.emit(callEvent("com.cisco.jtapi.extensions.CiscoCallChangedEv", Map.of("getCall", original, "getOriginalCall", original,
                    "getSurvivingCall", call(Integer.parseInt(fields[3])), "getCause", 100, "getCiscoFeatureReason", Integer.parseInt(fields[4]))));
            }
            default -> call(Integer.parseInt(fields[2])).happened(fields);
        }
    }

    private void joined(String[] fields) {
        DoubleCall last = call(Integer.parseInt(fields[2]));
        DoubleCall other = call(Integer.parseInt(fields[3]));
        if (last.isSeen || other.isSeen) {
            last.isJoining = other.isJoining = fields[1].endsWith("Start");
            String feature = fields[1].replaceFirst("Start|End", "");
            (last.isSeen ? last : other).emit(callEvent("com.cisco.jtapi.extensions.Cisco" + fields[1] + "Ev", Map.of("getCall", last, "getFinalCall", last,
                feature.equals("Transfer") ? "getTransferredCall" : "getConferencedCall", other, "get" + feature + "ControllerAddress", address(fields[4]),
                "isSuccess", true, "getCause", 100)));
        }
    }

    DoubleCall call(int id) {
        return calls.computeIfAbsent(id, fresh -> new DoubleCall(this, fresh));
    }

    /** A line is opened: it is out of service first. Called with this object locked. */
    void opened(DoubleAddress address, DoubleTerminal terminal) {
        service(address, terminal, false);
        if (terminal.isRegistered && !terminal.isRestricted) {
            service(address, terminal, true);
        }
    }

    private void service(DoubleAddress address, DoubleTerminal terminal, boolean isIn) {
        emit(address, event(isIn ? CiscoAddrInServiceEv.class : CiscoAddrOutOfServiceEv.class,
            Map.of("getAddress", address, "getTerminal", terminal, "getCause", NORMAL)));
    }

    private void emitToProvider(Ev event) {
        observers.forEach(observer -> later(observer, () -> observer.providerChangedEvent(array(ProvEv.class, event))));
    }

    void emit(DoubleAddress address, Ev event) {
        address.observers.forEach(observer -> later(observer, () -> observer.addressChangedEvent(array(AddrEv.class, event))));
    }

    private void emit(DoubleTerminal terminal, Ev event) {
        terminal.observers.forEach(observer -> later(observer, () -> observer.terminalChangedEvent(array(TermEv.class, event))));
    }

    /** An observer has one thread, whatever it observes. */
    void later(Object observer, Runnable what) {
        workers.computeIfAbsent(observer, fresh -> Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(task, "observer");
            thread.setDaemon(true);
            return thread;
        })).execute(what);
    }

    void eachCall(Consumer<DoubleCall> what) {
        new ArrayList<>(calls.values()).forEach(what);
    }

    void forget(int id) {
        calls.remove(id);
    }

    @SuppressWarnings("unchecked")
    static <T extends Ev> T[] array(Class<T> type, Ev event) {
        T[] one = (T[]) Array.newInstance(type, 1);
        one[0] = (T) event;
        return one;
    }

    /** An event of that interface. A method without an answer is one that the bridge must not need. */
    static Ev event(Class<?> type, Map<String, Object> answers) {
        return (Ev) Proxy.newProxyInstance(DoubleProvider.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (method.getName().equals("toString")) {
                return type.getSimpleName();
            } else if (!answers.containsKey(method.getName())) {
                throw new UnsupportedOperationException(type.getSimpleName() + "." + method.getName());
            }
            return answers.get(method.getName());
        });
    }

    /** As {@link #event}: events of calls are Cisco's, too. */
    static CallEv callEvent(String type, Map<String, Object> answers) {
        try {
            int meta = answers.get("getCause").equals(Ev.CAUSE_SNAPSHOT) ? Ev.META_SNAPSHOT : 0;
            Map<String, Object> all = new HashMap<>(Map.of("getCiscoCause", 0, "getCiscoFeatureReason", 12, "getMetaCode", meta));
            all.putAll(answers);
            Class<?> known = Class.forName(type);
            return (CallEv) Proxy.newProxyInstance(DoubleProvider.class.getClassLoader(), new Class<?>[] {known, CiscoCallEv.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("toString")) {
                        return known.getSimpleName();
                    } else if (!all.containsKey(method.getName())) {
                        throw new UnsupportedOperationException(known.getSimpleName() + "." + method.getName());
                    }
                    return all.get(method.getName());
                });
        } catch (ClassNotFoundException why) {
            throw new IllegalStateException(why);
        }
    }

    @Override
    public int getState() {
        return state;
    }

    @Override
    public synchronized Address getAddress(String number) throws InvalidArgumentException {
        return getAddress(number, "");
    }

    @Override
    public synchronized Address getAddress(String number, String partition) throws InvalidArgumentException {
        DoubleAddress address = addresses.get(number + ";" + partition);
        if (address == null || !address.isControlled()) {
            throw (InvalidArgumentException) Refusals.of("InvalidArgumentException", 0, "Address " + number + " is not in provider's domain.");
        }
        return address;
    }

    @Override
    public synchronized Address[] getAddresses(String number) {
        Address[] found = addresses.values().stream().filter(address -> address.getName().equals(number) && address.isControlled())
            .toArray(Address[]::new);
        return found.length == 0 ? null : found;
    }

    @Override
    public synchronized Terminal getTerminal(String name) throws InvalidArgumentException {
        if (!terminals.containsKey(name) || terminals.get(name).isIncomplete) {
            throw (InvalidArgumentException) Refusals.of("InvalidArgumentException", 0, "Terminal " + name + " is not in provider's domain.");
        }
        return terminals.get(name);
    }

    @Override
    public synchronized Terminal[] getTerminals() {
        return CONTROLS_ALL || terminals.isEmpty() ? null : terminals.values().toArray(Terminal[]::new);
    }

    /** The library has each phone of the double already. Only with the role for all devices does it ask CUCM for another one. */
    @Override
    public Terminal createTerminal(String name) throws InvalidArgumentException, PrivilegeViolationException {
        if (CONTROLS_ALL) {
            try {
                ask("find-phone", name);
            } catch (Exception why) {
                throw (InvalidArgumentException) Refusals.of("InvalidArgumentException", 0, "Terminal " + name + " does not exist.");
            }
        }
        throw (PrivilegeViolationException) Refusals.of("PrivilegeViolationException", 0, " insufficient privileges for creating Terminal");
    }

    @Override
    public Call createCall() {
        try {
            int id = Integer.parseInt(ask("create")[2]);
            synchronized (this) {
                return call(id);
            }
        } catch (Exception why) {
            throw new IllegalStateException(why);
        }
    }

    /** A new observer receives the present state. The provider comes into service some time after the log-in. */
    @Override
    public synchronized void addObserver(ProviderObserver observer) {
        observers.add(observer);
        if (IS_SLOW) {
            emitToProvider(event(ProvOutOfServiceEv.class, Map.of()));
        }
        later(observer, () -> {
            state = IN_SERVICE;
            observer.providerChangedEvent(array(ProvEv.class, event(ProvInServiceEv.class, Map.of())));
        });
    }

    @Override
    public void shutdown() {
        state = SHUTDOWN;
        out.close();
    }
}
