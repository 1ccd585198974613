package lyncpin.cisco;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.telephony.Address;
import javax.telephony.Terminal;
import javax.telephony.TerminalObserver;
import javax.telephony.callcontrol.CallControlAddressObserver;
import javax.telephony.callcontrol.CallControlCallObserver;

/**
 * Keeps the observer on each number and phone while a line needs it there. A call exists for the library only while one of its numbers has an
 * observer. Its methods wait for CUCM.
 */
final class Observers {
    private static final int LOCKS = 1_024;

    private final Object observer;
    private final Consumer<Address> unobserved;
    /** Lines by number or phone, compared as in {@link Appearance#equals}. */
    private final Map<Object, Integer> counts = Collections.synchronizedMap(new IdentityHashMap<>());
    /** A second line of a number waits until the first has added or removed the observer. */
    private final Object[] locks = Stream.generate(Object::new).limit(LOCKS).toArray();

    /** {@code observer}: of calls, addresses and terminals alike. {@code unobserved}: called when a number's events have ended. */
    Observers(Object observer, Consumer<Address> unobserved) {
        this.observer = observer;
        this.unobserved = unobserved;
    }

    /** After an exception nothing has changed. */
    void add(Appearance appearance) throws Exception {
        add(appearance.address());
        try {
            add(appearance.terminal());
        } catch (Exception why) {
            remove(appearance.address());
            throw why;
        }
    }

    void remove(Appearance appearance) {
        remove(appearance.address());
        remove(appearance.terminal());
    }

    /** Makes the library close the number and open it again, however many lines need it. */
    void renew(Address address) throws Exception {
        synchronized (lock(address)) {
            if (counts.containsKey(address)) {
                unobserve(address);
                observe(address);
            }
        }
    }

    private void add(Object observable) throws Exception {
        if (observable == null) {
            return;
        }
        synchronized (lock(observable)) {
            if (counts.merge(observable, 1, Integer::sum) > 1) {
                return;
            }
            try {
                observe(observable);
            } catch (Exception why) {
                remove(observable);
                throw why;
            }
        }
    }

    private void observe(Object observable) throws Exception {
        if (observable instanceof Address address) {
            address.addObserver((CallControlAddressObserver) observer);
            address.addCallObserver((CallControlCallObserver) observer);
        } else if (observable instanceof Terminal terminal) {
            terminal.addObserver((TerminalObserver) observer);
            Object filter = Cisco.get(terminal, "CiscoTerminal.getFilter");
            if (filter != null) {
                Cisco.call(filter, "CiscoTermEvFilter.setDNDChangedEvFilter", true);
                Cisco.call(terminal, "CiscoTerminal.setFilter", filter);
            }
        }
    }

    private void remove(Object observable) {
        if (observable == null) {
            return;
        }
        synchronized (lock(observable)) {
            if (counts.computeIfPresent(observable, (same, count) -> count == 1 ? null : count - 1) != null) {
                return;
            }
            unobserve(observable);
        }
    }

    private void unobserve(Object observable) {
        try {
            if (observable instanceof Address address) {
                unobserved.accept(address);
                address.removeCallObserver((CallControlCallObserver) observer);
                address.removeObserver((CallControlAddressObserver) observer);
            } else if (observable instanceof Terminal terminal) {
                terminal.removeObserver((TerminalObserver) observer);
            }
        } catch (RuntimeException why) {
            Log.warn("a number or phone cannot be closed: " + Failures.words(why));
        }
    }

    private Object lock(Object observable) {
        return locks[Math.floorMod(System.identityHashCode(observable), LOCKS)];
    }
}
