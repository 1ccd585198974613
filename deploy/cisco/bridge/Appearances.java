package lyncpin.cisco;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.telephony.Address;
import javax.telephony.InvalidArgumentException;
import javax.telephony.PrivilegeViolationException;
import javax.telephony.Provider;
import javax.telephony.Terminal;

/**
 * Finds the appearance that a line's name means, in the library's present lists. The result depends on CUCM alone, so that the other node's
 * bridge finds the same phone after a takeover.
 */
final class Appearances {
    /** A name that means no line. The message has the remedy. */
    static final class NotFound extends Exception {
        private static final long serialVersionUID = 1;

        NotFound(String message) {
            super(message);
        }
    }

    private Appearances() {}

    /** {@code present}: what the name has meant until now. {@link Appearance#NONE}: the number is at no phone. */
    static Appearance find(Provider provider, LineName name, Appearance present) throws Exception {
        if (!name.device().isEmpty()) {
            return atPhone(terminal(provider, name.device()), name, present);
        }
        List<Appearance> all = ofNumber(provider, name);
        return all.stream().filter(one -> one.terminal().getName().equalsIgnoreCase(name.chosen()) && !one.isRestricted()).findFirst()
            .orElse(all.isEmpty() ? Appearance.NONE : all.get(0));
    }

    /** The phones that a user with this line may choose, the default first. None if the name has its phone. */
    static List<Appearance> choices(Provider provider, LineName name) throws Exception {
        return name.device().isEmpty() ? ofNumber(provider, name).stream().filter(one -> !one.isRestricted()).toList() : List.of();
    }

    private static List<Appearance> ofNumber(Provider provider, LineName name) throws Exception {
        List<Address> found = new ArrayList<>();
        for (String spelling : Stream.of(name.number(), name.number().replace("+", "\\+")).distinct().toList()) {
            lines((Address[]) Cisco.call(provider, "CiscoProvider.getAddresses", spelling)).filter(name::fits).forEach(found::add);
        }
        if (found.size() > 1) {
            throw new NotFound("the number is in several partitions: add ;partition= to the users' table");
        }
        record Ranked(Appearance appearance, int rank) {}
        return found.stream().flatMap(address -> all(address.getTerminals()).map(terminal -> new Appearance(address, terminal)))
            .filter(one -> isComplete(provider, one.terminal())).map(one -> new Ranked(one, rank(one)))
            .sorted(Comparator.comparingInt(Ranked::rank).thenComparing(one -> one.appearance().terminal().getName()))
            .map(Ranked::appearance).toList();
    }

    /** The library reports a new phone's numbers while it still builds the phone. The phone is not used before its own event. */
    private static boolean isComplete(Provider provider, Terminal terminal) {
        try {
            return provider.getTerminal(terminal.getName()) == terminal;
        } catch (InvalidArgumentException notYet) {
            return false;
        }
    }

    /**
     * The lowest is the default. A phone with the number on a later button usually is an assistant's. So it does not replace the user's own phone
     * while that is not registered.
     */
    private static int rank(Appearance appearance) {
        int kind = appearance.isRestricted() ? 6 : appearance.isDeskPhone() ? 0 : 3;
        return kind + (!appearance.isRegistered() ? 1 : appearance.button() > 1 ? 2 : 0);
    }

    private static Appearance atPhone(Terminal terminal, LineName name, Appearance present) throws NotFound {
        List<Appearance> fitting = lines(terminal.getAddresses()).filter(name::fits).map(address -> new Appearance(address, terminal)).toList();
        if (fitting.isEmpty()) {
            String there = lines(terminal.getAddresses()).map(Appearance::key).sorted().collect(Collectors.joining(", "));
            throw new NotFound("the phone has no such line; it has " + (there.isEmpty() ? "none" : there));
        } else if (fitting.size() == 1) {
            return fitting.get(0);
        }
        // Without buttons the first line is not known.
        return fitting.stream().filter(one -> one.button() > 0).min(Comparator.comparingInt(Appearance::button))
            .orElse(fitting.contains(present) ? present : new Appearance(null, terminal));
    }

    /** An application user with the role for all devices lists none, and names each phone it wants. */
    private static Terminal terminal(Provider provider, String device) throws Exception {
        try {
            return provider.getTerminal(device);
        } catch (InvalidArgumentException notListed) {
            try {
                return (Terminal) Cisco.call(provider, "CiscoProvider.createTerminal", device);
            } catch (InvalidArgumentException | PrivilegeViolationException why) {
                throw new NotFound("CUCM has no such phone, or the application user does not control it: associate the phone with it");
            }
        }
    }

    /** An intercom button often has the user's number in a partition of its own, and takes no ordinary calls. */
    static Stream<Address> lines(Address[] addresses) {
        return all(addresses).filter(address -> !Cisco.is(address, "CiscoIntercomAddress"));
    }

    /** The library returns null for an empty list. */
    private static <T> Stream<T> all(T[] array) {
        return array == null ? Stream.empty() : Arrays.stream(array);
    }
}
