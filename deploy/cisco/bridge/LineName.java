package lyncpin.cisco;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.telephony.Address;
import javax.telephony.Terminal;

/**
 * The gateway's name of a line: {@code 5101}, {@code 5101;device=SEP001122334455;partition=Internal}, or {@code SEP001122334455} for the first
 * line of a phone. A part that the name lacks is empty.
 *
 * @param device the only phone that may be used
 * @param chosen {@code ;phone=}, the user's choice. It applies while that phone has the number. {@code *} requests the list of the phones.
 */
record LineName(String number, String device, String partition, String chosen) {
    static LineName read(String text) {
        String[] parts = text.split(";", -1);
        Map<String, String> parameters = new HashMap<>();
        for (int at = 1; at < parts.length; at++) {
            String[] pair = parts[at].strip().split("=", 2);
            parameters.put(pair[0].toLowerCase(Locale.ROOT), pair.length == 2 ? pair[1] : "");
        }
        String first = plain(parts[0].strip());
        boolean isNumber = first.matches("[0-9+*#]+");
        return new LineName(isNumber ? first : "", parameters.getOrDefault("device", isNumber ? "" : first).toUpperCase(Locale.ROOT),
            parameters.getOrDefault("partition", ""), parameters.getOrDefault("phone", ""));
    }

    /** CUCM's patterns write the plus sign of an E.164 number as {@code \+}. */
    static String plain(String number) {
        return number == null ? "" : number.replace("\\+", "+");
    }

    boolean isList() {
        return chosen.equals("*");
    }

    /** Whether the line may be at this phone, which has these numbers. */
    boolean mayBeAt(Terminal terminal, List<Address> numbers) {
        return device.isEmpty() ? numbers.stream().anyMatch(this::fits) : device.equalsIgnoreCase(terminal.getName());
    }

    boolean fits(Address address) {
        return (number.isEmpty() || number.equals(plain(address.getName())))
            && (partition.isEmpty() || partition.equalsIgnoreCase(Appearance.partition(address)));
    }
}
