package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoTermEvFilter;
import com.cisco.jtapi.extensions.CiscoTerminal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.telephony.Address;
import javax.telephony.InvalidStateException;
import javax.telephony.TerminalObserver;

/** A phone. */
final class DoubleTerminal implements CiscoTerminal {
    private final DoubleProvider provider;
    private final String name;
    final Set<DoubleAddress> lines = new LinkedHashSet<>();
    final Set<TerminalObserver> observers = new LinkedHashSet<>();
    boolean reportsDoNotDisturb;
    volatile boolean isRegistered = true;
    volatile boolean isRestricted;
    /** The library has reported the numbers of this new phone, but not yet the phone. */
    boolean isIncomplete;
    /** The next opening of a line fails. */
    boolean failsOnce;

    DoubleTerminal(DoubleProvider provider, String name) {
        this.provider = provider;
        this.name = name;
    }

    /** Whether a line can be opened now. The library reports no failure. */
    boolean opens() {
        boolean fails = failsOnce;
        failsOnce = false;
        return !fails;
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public boolean isRegistered() {
        return isRegistered;
    }

    @Override
    public boolean isRestricted() {
        return isRestricted;
    }

    /** A 7962, IP Communicator (which has the name of a desk phone), or Jabber. */
    @Override
    public int getType() {
        return name.startsWith("SEPC1FC") ? 30016 : name.startsWith("SEP") ? 404 : 503;
    }

    /** Not in the order of the buttons. */
    @Override
    public Address[] getAddresses() {
        synchronized (provider) {
            List<Address> all = new ArrayList<>(lines);
            Collections.reverse(all);
            return all.isEmpty() ? null : all.toArray(Address[]::new);
        }
    }

    @Override
    public void addObserver(TerminalObserver observer) {
        if (isRestricted) {
            throw (RuntimeException) Refusals.of("PlatformException", No.BASE + 0xD2, "Terminal is restricted");
        }
        synchronized (provider) {
            observers.add(observer);
        }
    }

    @Override
    public void removeObserver(TerminalObserver observer) {
        synchronized (provider) {
            observers.remove(observer);
        }
    }

    @Override
    public boolean getDNDStatus() throws InvalidStateException {
        try {
            return provider.ask("is-dnd", name)[2].equals("true");
        } catch (InvalidStateException why) {
            throw why;
        } catch (Exception why) {
            throw new IllegalStateException(why);
        }
    }

    @Override
    public void setDNDStatus(boolean on) throws InvalidStateException {
        try {
            provider.ask("dnd", name, on);
        } catch (InvalidStateException why) {
            throw why;
        } catch (Exception why) {
            throw new IllegalStateException(why);
        }
    }

    /** A copy: it counts when it is set. */
    private static final class Filter implements CiscoTermEvFilter {
        private boolean hasDoNotDisturb;

        @Override
        public void setDNDChangedEvFilter(boolean on) {
            hasDoNotDisturb = on;
        }
    }

    @Override
    public CiscoTermEvFilter getFilter() {
        return new Filter();
    }

    @Override
    public void setFilter(CiscoTermEvFilter filter) {
        synchronized (provider) {
            reportsDoNotDisturb = ((Filter) filter).hasDoNotDisturb;
        }
    }
}
