package lyncpin.cisco;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.Connection;
import javax.telephony.TerminalConnection;

/**
 * One call, as its events describe it. The library's objects may be further on than the event that is read, so their states are not asked
 * for. Guarded by {@link Lines}.
 */
final class Known {
    /** A number in the call. */
    static final class Party {
        final Connection connection;
        final String name;
        State state = State.NULL;

        Party(Connection connection) {
            this.connection = connection;
            String name = connection.getAddress().getName();
            this.name = name == null ? "" : name;
        }
    }

    /** A number at one phone. With several phones on one number all but one of them may only look on. */
    static final class Phone {
        TerminalConnection connection;
        State state = State.NULL;
        boolean hasTalked;
        boolean looksOn;
    }

    /** The state last reported to a line's monitors: the line's own state, and the other parties'. */
    record View(State own, Map<String, State> parties) {
        static final View NONE = new View(State.NULL, Map.of());
    }

    /** CUCM's id when the call began. It stays, whatever becomes of the call. */
    final String id;
    final Map<String, Party> parties = new LinkedHashMap<>();
    final Map<String, Phone> phones = new HashMap<>();
    final Map<Line, View> shown = new HashMap<>();
    Address calling;
    Address called;
    Address redirected;
    /** Of a call that a service began. */
    String dialled;
    String correlator;
    String begunBy;
    /** Its next hold is part of a consultation. */
    boolean isConsulting;
    /** Where a service has sent the call. */
    String divertedTo;
    /** Until the transfer or conference is done nothing is reported. */
    boolean isJoining;
    boolean hasEnded;
    /** The caller's number is not to be shown. */
    boolean isWithheld;

    Known(Call call) {
        Object cucmId = Cisco.get(call, "CiscoCall.getCallID");
        id = Cisco.number(cucmId, "CiscoCallID.getCallManagerID") + "-" + Cisco.number(cucmId, "CiscoCallID.getGlobalCallID");
    }

    View view(Line line) {
        String key = line.numberKey();
        Party own = parties.get(key);
        Phone phone = phones.get(line.phoneKey());
        if (own == null || phone == null) {
            return View.NONE;
        }
        State state = phone.state;
        if (state == State.CONNECTED && (own.state == State.INITIATED || own.state == State.FAIL)) {
            state = own.state;
        } else if (state == State.HOLD && !phone.hasTalked) {
            // Every phone of a shared number may show a held call; it is the other one's until it talks here.
            state = State.NULL;
        }
        Map<String, State> others = new LinkedHashMap<>();
        parties.forEach((other, party) -> {
            if (!other.equals(key) && party.state != State.NULL) {
                others.put(other, party.state);
            }
        });
        return new View(state, others);
    }

    /** Whether this number has placed the call. */
    boolean isCaller(String party) {
        return calling != null && Line.key(calling).equals(party);
    }
}
