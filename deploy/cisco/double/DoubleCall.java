package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoCall;
import com.cisco.jtapi.extensions.CiscoCallID;
import com.cisco.jtapi.extensions.CiscoConnection;
import com.cisco.jtapi.extensions.CiscoHuntConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.CallObserver;
import javax.telephony.Connection;
import javax.telephony.InvalidStateException;
import javax.telephony.Terminal;
import javax.telephony.TerminalConnection;
import javax.telephony.callcontrol.CallControlCall;
import javax.telephony.callcontrol.CallControlConnection;
import javax.telephony.callcontrol.CallControlTerminalConnection;
import javax.telephony.events.CallActiveEv;
import javax.telephony.events.CallEv;
import javax.telephony.events.CallInvalidEv;
import javax.telephony.events.CallObservationEndedEv;
import javax.telephony.events.Ev;
import javax.telephony.media.MediaTerminalConnection;

/** A call with its connections, as the library shows it. */
final class DoubleCall implements CiscoCall, CallControlCall {
    private static final int CALL_MANAGER = 1;
    private static final int NORMAL = 100;
    private static final int NO_FEATURE = 12;
    private final DoubleProvider provider;
    private final int id;
    private final Map<String, Party> parties = new HashMap<>();
    /** The last event of each connection. */
    private final Map<String, String[]> present = new LinkedHashMap<>();
    /** By line: an observer that was removed from the number while this call was at it. */
    private final Map<String, CallObserver> keptObservers = new HashMap<>();
    /** One of its lines is observed, so that the library tracks it. */
    boolean isSeen;
    /** Between the start and the end of a transfer or conference. */
    boolean isJoining;
    /** Its next event has no connection. */
    boolean isNextEventDamaged;
    /** Its objects change, but no observer gets an event. */
    boolean losesEvents;
    /** The call has reached an observed line; the parties that were in it before are reported after that line's phone. */
    private List<String[]> earlier = List.of();
    private volatile String[] latest;

    DoubleCall(DoubleProvider provider, int id) {
        this.provider = provider;
        this.id = id;
    }

    /**
     * Fields: event, call, line, phone, cause, reason, calling, called, redirected, present calling, present called, globalised, caller's
     * name, its presentation, the ringing members of a hunt group. Called with the provider locked.
     */
    void happened(String[] fields) {
        latest = fields;
        if (fields[1].equals("CallInvalid")) {
            if (isSeen) {
                end(fields);
            }
            provider.forget(id);
            return;
        }
        if (fields[1].endsWith("Disconnected") || fields[1].endsWith("Dropped")) {
            present.remove(fields[3] + "@" + fields[4]);
            left(fields, present.values().stream().anyMatch(this::isObservedPhone));
            if (fields[1].endsWith("Disconnected")) {
                keptObservers.remove(fields[3]);
            }
            return;
        }
        if (isRingingMember(fields) && isObserved(fields)) {
            // A pilot is established as soon as an observed member is offered the call.
            for (String[] other : List.copyOf(present.values())) {
                if (Cucm.isPilot(other[3]) && other[1].equals("ConnAlerting")) {
                    happened(as(fields, "ConnEstablished", other[3], ""));
                }
            }
        }
        if (!isSeen && isObserved(fields)) {
            begin(fields, NORMAL);
            earlier = List.copyOf(present.values());
        }
        present.put(fields[3] + "@" + fields[4], fields);
        if (isSeen) {
            report(fields, NORMAL);
        }
        if (!fields[4].isEmpty()) {
            earlier.forEach(before -> report(as(fields, before[1], before[3], before[4]), NORMAL));
            earlier = List.of();
        }
    }

    /** With its last observed phone the call ends for the library: first for the other parties, with that phone's cause and reason. */
    private void left(String[] fields, boolean isStillObserved) {
        if (!isSeen) {
            return;
        }
        boolean isLast = isObservedPhone(fields) && !isStillObserved && !isJoining;
        if (isLast) {
            present.values().stream().filter(other -> other[4].isEmpty() && !other[3].equals(fields[3]) && !isObserved(other))
                .forEach(other -> report(as(fields, "ConnDisconnected", other[3], ""), NORMAL));
        }
        report(fields, NORMAL);
        if (isLast) {
            report(as(fields, "ConnDisconnected", fields[3], ""), NORMAL);
            end(fields);
        }
    }

    /** The library has lost a phone. The call goes on without being seen there. */
    void lost(DoubleTerminal terminal, int cause) {
        for (String[] at : List.copyOf(present.values())) {
            if (at[4].equals(terminal.getName()) && isObserved(at)) {
                String[] dropped = as(at, "TermConnDropped", at[3], at[4]);
                dropped[5] = String.valueOf(cause);
                dropped[6] = "0";
                List<String[]> others = present.values().stream().filter(other -> other != at && isObservedPhone(other)).toList();
                left(dropped, !others.isEmpty());
                if (isSeen && others.stream().noneMatch(other -> other[3].equals(at[3]))) {
                    report(as(dropped, "ConnDisconnected", at[3], ""), NORMAL);
                }
            }
        }
    }

    /** A line is observed or in service again: its calls are reported as they are. */
    void found(DoubleAddress address) {
        present.values().stream().filter(fields -> fields[3].equals(address.line) && isObservedPhone(fields)).findFirst().ifPresent(at -> {
            begin(at, Ev.CAUSE_SNAPSHOT);
            present.values().forEach(fields -> report(fields, Ev.CAUSE_SNAPSHOT));
        });
    }

    /** As JTAPI specifies, the removal of a number's observer affects only new calls. */
    void keepObserver(DoubleAddress address, CallObserver observer) {
        if (present.values().stream().anyMatch(fields -> fields[3].equals(address.line) && isObservedPhone(fields))) {
            keptObservers.put(address.line, observer);
        }
    }

    private static String[] as(String[] fields, String event, String line, String phone) {
        String[] other = fields.clone();
        other[1] = event;
        other[3] = line;
        other[4] = phone;
        return other;
    }

    private static boolean isRingingMember(String[] fields) {
        return List.of(fields[15].split(",")).contains(fields[3]);
    }

    private boolean isObserved(String[] fields) {
        DoubleAddress address = provider.address(fields[3]);
        return (!address.callObservers.isEmpty() || keptObservers.containsKey(fields[3]))
            && provider.at(address).stream().anyMatch(phone -> phone.isRegistered && (fields[4].isEmpty() || phone.getName().equals(fields[4])));
    }

    private boolean isObservedPhone(String[] fields) {
        return !fields[4].isEmpty() && isObserved(fields);
    }

    private void begin(String[] fields, int cause) {
        isSeen = true;
        party(fields[3]);
        emit(DoubleProvider.callEvent(CallActiveEv.class.getName(), Map.of("getCall", this, "getCause", cause)));
    }

    private void end(String[] fields) {
        emit(DoubleProvider.callEvent(CallInvalidEv.class.getName(), answers(fields, NORMAL)));
        emit(DoubleProvider.callEvent(CallObservationEndedEv.class.getName(), Map.of("getCall", this, "getCause", NORMAL)));
        isSeen = false;
    }

    private Party party(String line) {
        return parties.computeIfAbsent(line, fresh -> Cucm.isPilot(line) ? new Pilot(provider.address(line)) : new Party(provider.address(line)));
    }

    private Map<String, Object> answers(String[] fields, int cause) {
        return new HashMap<>(Map.of("getCall", this, "getCause", cause, "getCiscoCause", Integer.parseInt(fields[5]),
            "getCiscoFeatureReason", fields[6].equals("0") ? NO_FEATURE : Integer.parseInt(fields[6])));
    }

    private void report(String[] fields, int cause) {
        if (isRingingMember(fields) && !isObserved(fields)) {
            // A member that is not observed has no connection until it answers.
            return;
        }
        Party party = party(fields[3]);
        Map<String, Object> answers = answers(fields, cause);
        answers.put("getConnection", party);
        answers.put("getCallingAddress", address(fields[7]));
        answers.put("getCalledAddress", address(fields[8]));
        answers.put("getLastRedirectedAddress", address(fields[9]));
        if (!fields[4].isEmpty()) {
            if (!isObserved(fields)) {
                // Of the other party only the connection is seen.
                return;
            }
            answers.put("getTerminalConnection", party.phones.computeIfAbsent(fields[4], phone -> new Phone(party, provider.terminal(phone))));
        }
        if (isNextEventDamaged) {
            isNextEventDamaged = false;
            answers.put("getConnection", null);
            answers.put("getTerminalConnection", null);
        }
        emit(DoubleProvider.callEvent("javax.telephony.callcontrol.events.CallCtl" + fields[1] + "Ev", answers));
    }

    private Address address(String line) {
        synchronized (provider) {
            return line.isEmpty() ? null : provider.address(line);
        }
    }

    /** The last event of a connection; {@code phone}: empty for the number's own. */
    private String state(DoubleAddress address, String phone) {
        synchronized (provider) {
            String[] fields = present.get(address.line + "@" + phone);
            return fields == null ? "" : fields[1];
        }
    }

    /** Null: the library has no connection of this number in the call. */
    Connection connectionOf(DoubleAddress address) {
        return isSeen && !state(address, "").isEmpty() ? party(address.line) : null;
    }

    void emit(CallEv event) {
        if (losesEvents) {
            return;
        }
        Set<CallObserver> all = new LinkedHashSet<>();
        for (String line : new ArrayList<>(parties.keySet())) {
            all.addAll(provider.address(line).callObservers);
        }
        all.addAll(keptObservers.values());
        present.values().forEach(fields -> all.addAll(provider.address(fields[3]).callObservers));
        all.forEach(observer -> provider.later(observer, () -> observer.callChangedEvent(DoubleProvider.array(CallEv.class, event))));
    }

    @Override
    public CiscoCallID getCallID() {
        return new CiscoCallID() {
            @Override
            public int getCallManagerID() {
                return CALL_MANAGER;
            }

            @Override
            public int getGlobalCallID() {
                return id;
            }
        };
    }

    @Override
    public boolean getCallingAddressPI() {
        return true;
    }

    @Override
    public boolean getCurrentCallingAddressPI() {
        return true;
    }

    @Override
    public boolean getCurrentCallingDisplayNamePI() {
        return !latest[14].equals("withheld");
    }

    @Override
    public String getCurrentCallingPartyDisplayName() {
        return latest[13];
    }

    @Override
    public Address getCurrentCallingAddress() {
        return address(latest[10]);
    }

    @Override
    public Address getCurrentCalledAddress() {
        return address(latest[11]);
    }

    @Override
    public String getGlobalizedCallingParty() {
        return latest[12];
    }

    @Override
    public int getState() {
        throw new UnsupportedOperationException("Call.getState");
    }

    @Override
    public Connection[] getConnections() {
        throw new UnsupportedOperationException("Call.getConnections");
    }

    /** Commands of calls throw what Cisco's do; nothing else can come back. */
    @SuppressWarnings("unchecked")
    private static <E extends Exception> void rethrow(Exception why) throws E {
        throw (E) why;
    }

    private void ask(String command, Object... arguments) throws InvalidStateException {
        try {
            provider.ask(command, arguments);
        } catch (Exception why) {
            DoubleCall.<InvalidStateException>rethrow(why);
        }
    }

    private Connection[] both(Address address) {
        synchronized (provider) {
            return new Connection[] {parties.get(((DoubleAddress) address).line)};
        }
    }

    @Override
    public Connection[] connect(Terminal terminal, Address address, String digits) throws InvalidStateException {
        ask("connect", id, terminal.getName(), ((DoubleAddress) address).line, digits);
        return both(address);
    }

    @Override
    public Connection[] consult(TerminalConnection held, String digits) throws InvalidStateException {
        Phone phone = (Phone) held;
        ask("consult", id, phone.call(), phone.party.address.line, phone.terminal.getName(), digits);
        return both(phone.party.address);
    }

    @Override
    public void drop() throws InvalidStateException {
        ask("drop", id);
    }

    private TerminalConnection controller;

    @Override
    public void setTransferController(TerminalConnection controller) {
        this.controller = controller;
    }

    @Override
    public void transfer(Call second) throws InvalidStateException {
        join("transfer", (DoubleCall) second);
    }

    @Override
    public void conference(Call second) throws InvalidStateException {
        join("conference", (DoubleCall) second);
    }

    /** The line that is still in both calls. */
    private void join(String command, DoubleCall second) throws InvalidStateException {
        String line;
        synchronized (provider) {
            line = parties.keySet().stream().filter(one -> present.containsKey(one + "@") && second.present.containsKey(one + "@")).findFirst().orElse("");
        }
        ask(command, id, second.id, line);
    }

    @Override
    public Connection transfer(String digits) throws InvalidStateException {
        if (controller == null) {
            throw new InvalidStateException("no transfer controller");
        }
        Phone phone = (Phone) controller;
        if (!state(phone.party.address, phone.terminal.getName()).equals("TermConnTalking")) {
            throw new InvalidStateException("Terminal connection is not in correct state.");
        }
        // A redirection with the line's rights, reported with the reason of a transfer.
        ask("redirect", id, phone.party.address.line, digits, 2, 2);
        return null;
    }

    private final class Pilot extends Party implements CiscoHuntConnection {
        Pilot(DoubleAddress address) {
            super(address);
        }
    }

    private class Party implements CiscoConnection, CallControlConnection {
        private static final int ESTABLISHED = 88;
        private final DoubleAddress address;
        private final Map<String, Phone> phones = new LinkedHashMap<>();

        Party(DoubleAddress address) {
            this.address = address;
        }

        @Override
        public Call getCall() {
            return DoubleCall.this;
        }

        @Override
        public Address getAddress() {
            return address;
        }

        @Override
        public TerminalConnection[] getTerminalConnections() {
            synchronized (provider) {
                return phones.isEmpty() ? null : phones.values().toArray(TerminalConnection[]::new);
            }
        }

        @Override
        public int getCallControlState() {
            return state(address, "").equals("ConnFailed") ? FAILED : ESTABLISHED;
        }

        @Override
        public void setRequestController(TerminalConnection controller) throws InvalidStateException {
            if (getCallControlState() == FAILED || state(address, controller.getTerminal().getName()).equals("TermConnBridged")) {
                throw new InvalidStateException("Connection state in inValid");
            }
        }

        @Override
        public void disconnect() throws InvalidStateException {
            ask("disconnect", id, address.line);
        }

        @Override
        public Connection redirect(String digits) throws InvalidStateException {
            return redirect(digits, 2, 0, 0);
        }

        @Override
        public Connection redirect(String digits, int mode, int searchSpace, int calledAddressOption) throws InvalidStateException {
            ask("redirect", id, address.line, digits, searchSpace, 6);
            return null;
        }
    }

    private final class Phone implements CallControlTerminalConnection, MediaTerminalConnection {
        private final Party party;
        private final DoubleTerminal terminal;

        Phone(Party party, DoubleTerminal terminal) {
            this.party = party;
            this.terminal = terminal;
        }

        int call() {
            return id;
        }

        @Override
        public Terminal getTerminal() {
            return terminal;
        }

        @Override
        public Connection getConnection() {
            return party;
        }

        @Override
        public int getCallControlState() {
            throw new UnsupportedOperationException("TerminalConnection.getCallControlState");
        }

        @Override
        public void answer() throws InvalidStateException {
            ask("answer", id, party.address.line, terminal.getName());
        }

        @Override
        public void hold() throws InvalidStateException {
            ask("hold", id, party.address.line, terminal.getName());
        }

        @Override
        public void unhold() throws InvalidStateException {
            ask("unhold", id, party.address.line, terminal.getName());
        }

        @Override
        public void generateDtmf(String digits) throws InvalidStateException {
            ask("dtmf", id, party.address.line, digits);
        }
    }
}
