package lyncpin.cisco;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import javax.telephony.events.CallEv;

/** Two calls that are becoming one. Their lines receive nothing meanwhile, and then one event with the old and the new id. */
final class Join {
    final Known surviving;
    final Known original;
    /** The CSTA cause: transfer, conference, callPickup or another feature. */
    final String cause;
    /** The CiscoCallChangedEv that has begun it. Null: a start event has. */
    final CallEv merge;
    /** The number that joins the calls. Empty: the library has not named it. */
    private final String namedController;
    private final Set<String> formerParties;

    Join(Known surviving, Known original, String cause, CallEv merge, String controller) {
        this.surviving = surviving;
        this.original = original;
        this.cause = cause;
        this.merge = merge;
        namedController = controller;
        formerParties = surviving.presentParties();
    }

    /** Without one, {@link #isComplete} decides. */
    boolean hasEndEvent() {
        return merge == null;
    }

    boolean isConference() {
        return cause.equals("conference") || cause.equals("intrude");
    }

    boolean isTransfer() {
        return cause.equals("transfer") || cause.equals("singleStepTransfer");
    }

    /** All numbers of both calls. */
    Set<String> numbers() {
        Set<String> numbers = new TreeSet<>(surviving.parties.keySet());
        numbers.addAll(original.parties.keySet());
        return numbers;
    }

    /** The number that has joined the calls; empty if that is not certain. */
    String controller() {
        if (!namedController.isEmpty() || !(isTransfer() || isConference())) {
            return namedController;
        }
        Set<String> candidates = new HashSet<>(original.parties.keySet());
        if (isConference()) {
            candidates.retainAll(formerParties);
        } else {
            candidates.removeAll(surviving.presentParties());
        }
        return candidates.size() == 1 ? candidates.iterator().next() : "";
    }

    /** Whether the original call has ended, its party has arrived with its phone, and any replaced party has left. */
    boolean isComplete() {
        Set<String> present = surviving.presentParties();
        Set<String> moved = new HashSet<>(present);
        moved.retainAll(original.parties.keySet());
        if (!original.hasEnded || formerParties.containsAll(moved)) {
            return false;
        }
        for (Line line : original.shown.keySet()) {
            State own = surviving.view(line).own();
            boolean isAwaited = own == State.NULL || (isConference() && own == State.HOLD);
            if (original.shownAt(line).own() != State.NULL && moved.contains(line.numberKey()) && isAwaited) {
                return false;
            }
        }
        if (isConference()) {
            return present.size() > 2;
        }
        boolean areTalking = present.stream().allMatch(party -> surviving.parties.get(party).state == State.CONNECTED);
        return present.size() == 2 && moved.size() == 1 && (isTransfer() || areTalking);
    }

    /** If the surviving call is new to the library, it may still list the party that this merge has replaced, and then drops it. */
    boolean hasReplaced(String party, State state) {
        if (isConference() || surviving.parties.containsKey(party)) {
            return false;
        }
        return isTransfer() ? state == State.CONNECTED && original.parties.containsKey(party) : state == State.ALERTING || state == State.QUEUED;
    }
}
