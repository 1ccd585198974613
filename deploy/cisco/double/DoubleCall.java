package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoCall;
import com.cisco.jtapi.extensions.CiscoCallID;
import com.cisco.jtapi.extensions.CiscoConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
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
import javax.telephony.events.CallEv;
import javax.telephony.events.Ev;
import javax.telephony.media.MediaTerminalConnection;

/** A call with its connections, as the library shows it. */
final class DoubleCall implements CiscoCall, CallControlCall {
    private static final int CALL_MANAGER = 1;
    private static final int NORMAL = 100;
    private final DoubleProvider provider;
    private final int id;
    private final Map<String, Party> parties = new HashMap<>();
    /** The last event of each connection. */
    private final Map<String, String[]> present = new LinkedHashMap<>();
    /** One of its lines is observed, so that the library tracks it. */
    boolean isSeen;

    DoubleCall(DoubleProvider provider, int id) {
        this.provider = provider;
        this.id = id;
    }

    /** Fields: event, call, line, phone, cause, reason, calling, called, redirected. Called with the provider locked. */
    void happened(String[] fields, boolean isSnapshot) {
        if (fields[1].equals("CallInvalid")) {
            if (isSeen) {
                emit(DoubleProvider.invalid(this));
            }
            provider.forget(id);
            return;
        }
        DoubleAddress address = provider.address(fields[3]);
        if (!isSeen && !address.callObservers.isEmpty()) {
            isSeen = true;
            parties.computeIfAbsent(fields[3], fresh -> new Party(address));
            emit(DoubleProvider.active(this, NORMAL));
            // The earlier part of the call.
            present.values().forEach(earlier -> report(earlier, NORMAL));
        }
        if (fields[1].endsWith("Disconnected") || fields[1].endsWith("Dropped")) {
            present.remove(fields[3] + "@" + fields[4]);
        } else {
            present.put(fields[3] + "@" + fields[4], fields);
        }
        if (isSeen) {
            report(fields, NORMAL);
        }
    }

    /** A new observer learns of the call, if the line is in it. */
    void isObserved(CallObserver observer, DoubleAddress address) {
        if (present.values().stream().anyMatch(fields -> fields[3].equals(address.line))) {
            isSeen = true;
            emit(DoubleProvider.active(this, Ev.CAUSE_SNAPSHOT));
            present.values().forEach(fields -> report(fields, Ev.CAUSE_SNAPSHOT));
        }
    }

    private void report(String[] fields, int cause) {
        DoubleAddress address = provider.address(fields[3]);
        Party party = parties.computeIfAbsent(fields[3], fresh -> new Party(address));
        Map<String, Object> answers = new HashMap<>(Map.of("getCall", this, "getConnection", party, "getCause", cause,
            "getCiscoCause", Integer.parseInt(fields[5]), "getCiscoFeatureReason", Integer.parseInt(fields[6])));
        answers.put("getCallingAddress", fields[7].isEmpty() ? null : provider.address(fields[7]));
        answers.put("getCalledAddress", fields[8].isEmpty() ? null : provider.address(fields[8]));
        answers.put("getLastRedirectedAddress", fields[9].isEmpty() ? null : provider.address(fields[9]));
        if (!fields[4].isEmpty()) {
            if (address.callObservers.isEmpty()) {
                // Of the other party only the connection is seen.
                return;
            }
            answers.put("getTerminalConnection", party.phones.computeIfAbsent(fields[4], phone -> new Phone(party, provider.terminal(phone))));
        }
        emit(DoubleProvider.callEvent("javax.telephony.callcontrol.events.CallCtl" + fields[1] + "Ev", answers));
    }

    void emit(CallEv event) {
        Set<CallObserver> all = new LinkedHashSet<>();
        for (String line : new ArrayList<>(parties.keySet())) {
            all.addAll(provider.address(line).callObservers);
        }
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

    /** The line that both calls have. */
    private void join(String command, DoubleCall second) throws InvalidStateException {
        String line;
        synchronized (provider) {
            line = parties.keySet().stream().filter(second.parties::containsKey).findFirst().orElse("");
        }
        ask(command, id, second.id, line);
    }

    @Override
    public Connection transfer(String digits) throws InvalidStateException {
        if (controller == null) {
            throw new InvalidStateException("no transfer controller");
        }
        ask("transfer-to", id, ((Phone) controller).party.address.line, digits);
        return null;
    }

    private final class Party implements CiscoConnection, CallControlConnection {
        private final DoubleAddress address;
        private final Map<String, Phone> phones = new LinkedHashMap<>();
        private Phone hangsUp;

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
            throw new UnsupportedOperationException("Connection.getCallControlState");
        }

        @Override
        public void setRequestController(TerminalConnection controller) {
            hangsUp = (Phone) controller;
        }

        @Override
        public void disconnect() throws InvalidStateException {
            if (getTerminalConnections().length > 1 && hangsUp == null) {
                throw new InvalidStateException("several phones are in the call, and no request controller is set");
            }
            ask("disconnect", id, address.line);
        }

        @Override
        public Connection redirect(String digits) throws InvalidStateException {
            ask("redirect", id, address.line, digits);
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
