package lyncpin.cisco;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.TerminalConnection;
import javax.telephony.callcontrol.events.CallCtlCallEv;

/**
 * One call, as its events describe it. The library's objects may be further on than the event that is read, so their states are not asked
 * for. Guarded by {@link Lines}.
 */
final class Known {
    /** The library's name for a party without a number. */
    private static final String NO_NUMBER = "Unknown";
    /** Two forms of one number have these last digits in common. An extension has fewer, and stays as it is. */
    private static final int SAME_DIGITS = 6;

    /** A number in the call. */
    static final class Party {
        State state = State.NULL;
        /** A hunt pilot is established as soon as a member rings, so its state shows no answer. */
        boolean isPilot;
        /** It was in the call before CUCM gave that another id, and has not been reported since. */
        boolean isUnconfirmed;
    }

    /** A number at one phone. With several phones on one number all but one of them may only look on. */
    static final class Phone {
        TerminalConnection connection;
        State state = State.NULL;
        boolean hasTalked;
        boolean looksOn;
        /** A service is sending the call away from this phone. Null: none is. */
        Departure departure;
        /** The id of the call from which CUCM has moved this phone here. Its monitors keep that id. Null: it has not moved. */
        String formerCall;
        /** The parties that only rang or waited at that time. The phone takes their place, so they are not its parties. */
        Set<String> replaced = Set.of();
    }

    enum Departure { TRANSFER, DEFLECTION }

    /** The state last reported to a line's monitors: the line's own state, and the other parties'. */
    record View(State own, Map<String, State> parties) {
        static final View NONE = new View(State.NULL, Map.of());
    }

    /** CUCM's id when the call began. It stays, whatever becomes of the call. */
    final String id;
    final Map<String, Party> parties = new LinkedHashMap<>();
    final Map<String, Phone> phones = new HashMap<>();
    final Map<Line, View> shown = new HashMap<>();
    /** The present ends of the call, which a transfer changes. */
    Address calling;
    Address called;
    Address redirected;
    /** Of a call that a service began: the number that placed it, and what it dialled. */
    String dialledBy;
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
    /** Parties whose numbers are not to be shown. */
    final Set<String> withheld = new HashSet<>();
    /** The number by which each party is reported. It must not change, because the gateway identifies the party by it. */
    private final Map<String, String> numbers = new HashMap<>();
    /** The E.164 form of the caller's number, if CUCM has one. */
    private String globalised = "";
    /** The caller's name; empty if CUCM has none, or must not show it. */
    String callerName = "";

    Known(Call call) {
        id = id(call);
    }

    static String id(Call call) {
        Object cucmId = Cisco.get(call, "CiscoCall.getCallID");
        return Cisco.number(cucmId, "CiscoCallID.getCallManagerID") + "-" + Cisco.number(cucmId, "CiscoCallID.getGlobalCallID");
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
            boolean isReplaced = party.state != State.CONNECTED && phone.replaced.contains(other);
            if (!other.equals(key) && party.state != State.NULL && !isReplaced && isPartyFor(key, other)) {
                others.put(other, party.state);
            }
        });
        return new View(state, others);
    }

    /** A pilot stands in for members whom no line sees. Members who ring together are no parties of each other. */
    private boolean isPartyFor(String own, String other) {
        Party party = parties.get(other);
        if (party.isPilot) {
            return isCaller(own) && party.state != State.CONNECTED;
        }
        boolean haveAnswered = party.state == State.CONNECTED && parties.get(own).state == State.CONNECTED;
        return !isHunted() || isCaller(own) || isCaller(other) || haveAnswered;
    }

    private boolean isHunted() {
        return parties.values().stream().anyMatch(party -> party.isPilot);
    }

    /** Another member of the hunt list has answered. */
    boolean isTakenFrom(String member) {
        return isHunted() && parties.entrySet().stream()
            .anyMatch(one -> one.getValue().state == State.CONNECTED && !one.getValue().isPilot && !isCaller(one.getKey()) && !one.getKey().equals(member));
    }

    /** Takes over a line's connection from a call that is merged into this one. */
    void adopt(Line line, Known from) {
        parties.computeIfAbsent(line.numberKey(), key -> new Party()).state = from.parties.get(line.numberKey()).state;
        Phone phone = from.phones.get(line.phoneKey());
        phone.formerCall = from.idAt(line);
        phone.replaced = parties.keySet().stream().filter(key -> parties.get(key).state != State.CONNECTED).collect(Collectors.toSet());
        phones.put(line.phoneKey(), from.phones.remove(line.phoneKey()));
        shown.put(line, from.shown.remove(line));
    }

    /** The id that this line's monitors have for the call. */
    String idAt(Line line) {
        Phone phone = phones.get(line.phoneKey());
        return phone == null || phone.formerCall == null ? id : phone.formerCall;
    }

    /** Removes the parties that have not followed the call to its new id, if two others have. */
    void dropUnconfirmed() {
        if (parties.values().stream().filter(party -> !party.isUnconfirmed && party.state != State.NULL).count() < 2) {
            return;
        }
        parties.forEach((key, party) -> {
            if (party.isUnconfirmed) {
                party.state = State.NULL;
                phones.keySet().removeIf(phone -> phone.startsWith(key + "@"));
            }
        });
    }

    /** Reads the present ends from the call: an event has only the original ones. */
    void learnEnds(CallCtlCallEv event) {
        Call call = event.getCall();
        calling = first(Cisco.get(call, "CiscoCall.getCurrentCallingAddress"), calling, event.getCallingAddress());
        called = first(Cisco.get(call, "CiscoCall.getCurrentCalledAddress"), called, event.getCalledAddress());
        redirected = event.getLastRedirectedAddress();
        globalised = LineName.plain(Cisco.get(call, "CiscoCall.getGlobalizedCallingParty"));
        String name = Cisco.get(call, "CiscoCall.getCurrentCallingPartyDisplayName");
        callerName = name != null && Boolean.TRUE.equals(Cisco.get(call, "CiscoCall.getCurrentCallingDisplayNamePI")) ? name.strip() : "";
        if (calling != null && Boolean.FALSE.equals(Cisco.get(call, "CiscoCall.getCurrentCallingAddressPI"))) {
            withheld.add(Appearance.key(calling));
        } else {
            withheld.remove(Appearance.key(calling));
        }
    }

    private static Address first(Address... addresses) {
        return Arrays.stream(addresses).filter(Objects::nonNull).findFirst().orElse(null);
    }

    /** The number to report for a party; empty if it has none. */
    String number(String party) {
        return numbers.computeIfAbsent(party, fresh -> {
            String number = party.replaceFirst(";.*", "");
            // After a transfer the globalised number may still be the former caller's.
            boolean isSame = number.length() >= SAME_DIGITS && globalised.endsWith(number.substring(number.length() - SAME_DIGITS));
            return isCaller(party) && globalised.startsWith("+") && isSame ? globalised : number.equals(NO_NUMBER) ? "" : number;
        });
    }

    /** Whether this number is the calling end. */
    boolean isCaller(String party) {
        return calling != null && Appearance.key(calling).equals(party);
    }
}
