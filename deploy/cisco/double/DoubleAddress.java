package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoAddress;
import com.cisco.jtapi.extensions.CiscoAddressCallInfo;
import com.cisco.jtapi.extensions.CiscoIntercomAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.telephony.AddressObserver;
import javax.telephony.CallObserver;
import javax.telephony.Connection;
import javax.telephony.InvalidStateException;
import javax.telephony.MethodNotSupportedException;
import javax.telephony.Terminal;
import javax.telephony.callcontrol.CallControlAddress;
import javax.telephony.callcontrol.CallControlForwarding;

/** A number in its partition, at any number of phones; also an outside number, or one that does not exist. */
class DoubleAddress implements CiscoAddress, CallControlAddress {
    private final DoubleProvider provider;
    final String line;
    final Set<AddressObserver> observers = new LinkedHashSet<>();
    final Set<CallObserver> callObservers = new LinkedHashSet<>();

    /** A line in the partition Intercom. */
    static final class Intercom extends DoubleAddress implements CiscoIntercomAddress {
        Intercom(DoubleProvider provider, String line) {
            super(provider, line);
        }
    }

    DoubleAddress(DoubleProvider provider, String line) {
        this.provider = provider;
        this.line = line;
    }

    /** Partners in calls are addresses, too. */
    boolean isControlled() {
        return !provider.at(this).isEmpty();
    }

    /** As in the library, the new object of a number equals the one that was removed. */
    @Override
    public boolean equals(Object other) {
        return other instanceof DoubleAddress address && line.equals(address.line);
    }

    @Override
    public int hashCode() {
        return line.hashCode();
    }

    @Override
    public String getName() {
        return line.replaceFirst(";.*", "");
    }

    @Override
    public String getPartition() {
        return line.replaceFirst(".*;", "");
    }

    @Override
    public int getButtonPosition(Terminal terminal) throws InvalidStateException {
        if (!((DoubleTerminal) terminal).isRegistered) {
            throw new InvalidStateException(terminal.getName() + " is not registered");
        }
        return new ArrayList<>(((DoubleTerminal) terminal).lines).indexOf(this) + 1;
    }

    @Override
    public boolean isRestricted(Terminal terminal) {
        return ((DoubleTerminal) terminal).isRestricted;
    }

    @Override
    public CiscoAddressCallInfo getAddressCallInfo(Terminal terminal) {
        try {
            String[] counts = ask("count-calls", line, terminal.getName());
            return new CiscoAddressCallInfo(Integer.parseInt(counts[2]), Integer.parseInt(counts[3]));
        } catch (InvalidStateException why) {
            return null;
        }
    }

    @Override
    public Terminal[] getTerminals() {
        List<DoubleTerminal> all = provider.at(this);
        return all.isEmpty() ? null : all.toArray(Terminal[]::new);
    }

    @Override
    public Connection[] getConnections() {
        Set<Connection> all = new LinkedHashSet<>();
        synchronized (provider) {
            provider.eachCall(call -> all.add(call.connectionOf(this)));
        }
        all.remove(null);
        return all.isEmpty() ? null : all.toArray(Connection[]::new);
    }

    @Override
    public void addObserver(AddressObserver observer) {
        synchronized (provider) {
            if (observers.add(observer)) {
                provider.at(this).stream().filter(DoubleTerminal::opens).forEach(terminal -> provider.opened(this, terminal));
            }
        }
    }

    @Override
    public void removeObserver(AddressObserver observer) {
        synchronized (provider) {
            observers.remove(observer);
        }
    }

    @Override
    public void addCallObserver(CallObserver observer) {
        synchronized (provider) {
            if (callObservers.add(observer)) {
                if (DoubleProvider.IS_SLOW) {
                    provider.later(observer, () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(DoubleProvider.SLOW_MS)));
                }
                provider.eachCall(call -> call.found(this));
            }
        }
    }

    @Override
    public void removeCallObserver(CallObserver observer) {
        synchronized (provider) {
            if (callObservers.contains(observer)) {
                provider.eachCall(call -> call.keepObserver(this, observer));
            }
            callObservers.remove(observer);
        }
    }

    private String[] ask(String command, Object... arguments) throws InvalidStateException {
        try {
            return provider.ask(command, arguments);
        } catch (InvalidStateException why) {
            throw why;
        } catch (Exception why) {
            throw new IllegalStateException(why);
        }
    }

    @Override
    public void setForwarding(CallControlForwarding[] instructions) throws InvalidStateException {
        ask("forward", line, instructions[0].getDestinationAddress());
    }

    @Override
    public void cancelForwarding() throws InvalidStateException {
        ask("forward", line, "");
    }

    @Override
    public CallControlForwarding[] getForwarding() {
        try {
            String to = ask("forwarding", line)[2];
            return to.isEmpty() ? null : new CallControlForwarding[] {new CallControlForwarding(to)};
        } catch (InvalidStateException why) {
            throw new IllegalStateException(why);
        }
    }

    @Override
    public boolean getMessageWaiting() throws MethodNotSupportedException {
        throw new MethodNotSupportedException("not supported");
    }
}
