package lyncpin.cisco;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.TerminalConnection;
import javax.telephony.callcontrol.events.CallCtlCallEv;
import javax.telephony.events.CallEv;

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
        /** Of a pilot: one of its members has answered. */
        boolean isAnswered;
        /** The pilot through which the call has reached this member. Null: it is no member. */
        String pilot;
    }

    /** A number at one phone. With several phones on one number all but one of them may only look on. */
    static final class Phone {
        TerminalConnection connection;
        State state = State.NULL;
        boolean hasTalked;
        boolean looksOn;
        /** A service is sending the call away from this phone. Null: none is. */
        Departure departure;
    }

    enum Departure { TRANSFER, DEFLECTION }

    /** The state last reported to a line's monitors: the line's own state, and the other parties'. */
    record View(State own, Map<String, State> parties) {
        static final View NONE = new View(State.NULL, Map.of());
    }

    /** CUCM's global id, which is the same at all phones and connectors. */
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
    /** Nothing is reported until this join has ended. Null: there is none. */
    Join join;
    /** The last join that this call has survived, until an event has another reason. */
    Join lastJoin;
    /** A party's departure that is not reported yet, because a merge may follow it. */
    CallEv deferred;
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
        for (var entry : parties.entrySet()) {
            Party party = entry.getValue();
            if (party == own || party.state == State.NULL) {
                continue;
            }
            if (party.isPilot) {
                if (isCaller(key) && !party.isAnswered) {
                    others.put(entry.getKey(), party.state == State.CONNECTED ? State.ALERTING : party.state);
                }
            } else if (party.pilot == null) {
                others.put(entry.getKey(), party.state);
            } else if (party.state == State.CONNECTED && isCaller(key)) {
                // The pilot stays the caller's party, whichever members are observed.
                others.put(party.pilot, party.state);
            } else if (party.state == State.CONNECTED && (own.pilot == null || own.state == State.CONNECTED)) {
                // Members that ring together are no parties of each other.
                others.put(entry.getKey(), party.state);
            }
        }
        return new View(state, others);
    }

    View shownAt(Line line) {
        return shown.getOrDefault(line, View.NONE);
    }

    /** The numbers that are in the call now, without pilots. */
    Set<String> presentParties() {
        Set<String> present = new HashSet<>();
        for (var entry : parties.entrySet()) {
            if (entry.getValue().state != State.NULL && !entry.getValue().isPilot) {
                present.add(entry.getKey());
            }
        }
        return present;
    }

    /** Applies an event of a number's connection. The library reports a pilot and its members in any order. */
    void learnParty(String key, State state, boolean isPilot, boolean isSnapshot) {
        Party changed = parties.computeIfAbsent(key, fresh -> new Party());
        changed.state = state;
        changed.isPilot = isPilot;
        if (state == State.NULL) {
            changed.pilot = null;
            changed.isAnswered = false;
        }
        for (var entry : parties.entrySet()) {
            Party pilot = entry.getValue();
            if (!pilot.isPilot || pilot.state == State.NULL) {
                continue;
            }
            for (String number : presentParties()) {
                Party party = parties.get(number);
                boolean hasTalkedBefore = party.state == State.CONNECTED && party != changed && !isSnapshot;
                if (!pilot.isAnswered && !isCaller(number) && !hasTalkedBefore) {
                    party.pilot = entry.getKey();
                    pilot.isAnswered = party.state == State.CONNECTED;
                }
            }
        }
    }

    /** The parties of a merged call keep their numbers, and withheld ones stay withheld. */
    void inheritNumbers(Known original) {
        original.numbers.forEach(numbers::putIfAbsent);
        withheld.addAll(original.withheld);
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
