package lyncpin.cisco;

import java.util.Arrays;
import java.util.List;
import javax.telephony.Address;
import javax.telephony.Connection;
import javax.telephony.Terminal;

/**
 * A number at a phone, by the library's objects. The library replaces them when a number or a phone returns, so tables of calls use the keys.
 * A null part is not known now.
 */
record Appearance(Address address, Terminal terminal) {
    static final Appearance NONE = new Appearance(null, null);
    private static final int IP_COMMUNICATOR = 30016;

    /** By identity: the library's new object of a number equals the removed one, but has none of its observers. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Appearance that && address == that.address && terminal == that.terminal;
    }

    @Override
    public int hashCode() {
        return 31 * System.identityHashCode(address) + System.identityHashCode(terminal);
    }

    /** The number and its partition. */
    static String key(Address address) {
        return address == null ? "" : LineName.plain(address.getName()) + ";" + partition(address);
    }

    static String partition(Address address) {
        String partition = Cisco.get(address, "CiscoAddress.getPartition");
        return partition == null ? "" : partition;
    }

    /** The number, its partition and the phone. */
    String key() {
        return address == null || terminal == null ? "" : key(address) + "@" + terminal.getName();
    }

    /** From 1. 0: the library returns no position while the phone is not registered. */
    int button() {
        return Cisco.number(address, "CiscoAddress.getButtonPosition", terminal);
    }

    /** How many calls CUCM itself counts here; 0 if it does not answer. Waits for CUCM. */
    int countCalls() {
        Object counts = terminal == null ? null : Cisco.get(address, "CiscoAddress.getAddressCallInfo", terminal);
        return Cisco.number(counts, "CiscoAddressCallInfo.getNumActiveCalls") + Cisco.number(counts, "CiscoAddressCallInfo.getNumCallsOnHold");
    }

    /** The ids of the calls that the library has at this number now. Their events may still be on the way. */
    List<String> callIds() {
        Connection[] connections = address == null ? null : address.getConnections();
        return connections == null ? List.of() : Arrays.stream(connections).map(connection -> Known.id(connection.getCall())).toList();
    }

    boolean isRegistered() {
        return terminal != null && !Boolean.FALSE.equals(Cisco.get(terminal, "CiscoTerminal.isRegistered"));
    }

    /** Control from CTI is not allowed for the phone, or for the line on it. */
    boolean isRestricted() {
        return Boolean.TRUE.equals(Cisco.get(terminal, "CiscoTerminal.isRestricted"))
            || Boolean.TRUE.equals(Cisco.get(address, "CiscoAddress.isRestricted", terminal));
    }

    /** CUCM names desk phones SEP and their MAC address. Of the softphones, only IP Communicator has such a name. */
    boolean isDeskPhone() {
        return terminal.getName().regionMatches(true, 0, "SEP", 0, 3) && Cisco.number(terminal, "CiscoTerminal.getType") != IP_COMMUNICATOR;
    }
}
