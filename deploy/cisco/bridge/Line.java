package lyncpin.cisco;

import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import javax.telephony.Address;
import javax.telephony.Terminal;

/**
 * A line appearance, one directory number at one phone, as the gateway names it: {@code 5101}, {@code 5101;device=SEP001122334455},
 * {@code 5101;device=SEP001122334455;partition=Internal}, or {@code SEP001122334455} for the first line of a phone. Guarded by {@link Lines}.
 */
final class Line {
    /** Exactly as the gateway wrote it: it looks its user up by this text. */
    final String text;
    /** Empty: whichever is on the first button. */
    final String number;
    /** Empty: wherever the number is. With Extension Mobility the line follows the person. */
    final String device;
    /** Empty: any. */
    final String partition;
    /** Null while the number is at no phone. */
    private Terminal terminal;
    private Address address;
    /** {@link #key(Address)}, {@link #key(Address, Terminal)}; the latter is empty while there is no phone. */
    private String numberKey = "";
    private String phoneKey = "";
    /** Monitors of this line were informed that it is out of service. */
    boolean isOut;
    final Set<String> monitors = new TreeSet<>();
    /** System.nanoTime() of the last event of its calls, or of its coming into service. */
    long newsAt = System.nanoTime();
    /** The library has been asked for its events. */
    boolean isObserved;
    /** The calls that it had when it was opened are known. */
    boolean isSettled;
    /** System.nanoTime() of the last service. */
    long usedAt = System.nanoTime();

    Line(String text) {
        this.text = text;
        String[] parts = text.strip().split(";");
        boolean isNumber = parts[0].matches("[0-9+*#]+");
        number = isNumber ? parts[0] : "";
        String named = isNumber ? "" : parts[0].strip();
        String chosen = "";
        for (int at = 1; at < parts.length; at++) {
            String[] pair = parts[at].strip().split("=", 2);
            if (pair.length == 2 && pair[0].equalsIgnoreCase("device")) {
                named = pair[1];
            } else if (pair.length == 2 && pair[0].equalsIgnoreCase("partition")) {
                chosen = pair[1];
            }
        }
        device = named.toUpperCase(Locale.ROOT);
        partition = chosen;
    }

    void bind(Address number, Terminal phone) {
        address = number;
        terminal = phone;
        isSettled = false;
        newsAt = System.nanoTime();
        numberKey = key(number);
        phoneKey = phone == null ? "" : key(number, phone);
    }

    Address address() {
        return address;
    }

    Terminal terminal() {
        return terminal;
    }

    String numberKey() {
        return numberKey;
    }

    String phoneKey() {
        return phoneKey;
    }

    /** The number and its partition. */
    static String key(Address address) {
        String partition = Cisco.is(address, "CiscoAddress") ? Cisco.get(address, "CiscoAddress.getPartition") : null;
        return address.getName() + ";" + (partition == null ? "" : partition);
    }

    static String key(Address address, Terminal terminal) {
        return key(address) + "@" + terminal.getName();
    }

    boolean fits(Address other) {
        String theirs = key(other);
        int end = theirs.indexOf(';');
        return (number.isEmpty() || number.equals(theirs.substring(0, end)))
            && (partition.isEmpty() || partition.equalsIgnoreCase(theirs.substring(end + 1)));
    }
}
