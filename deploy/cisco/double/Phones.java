package lyncpin.cucm;

import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The phones of {@link Cucm} and their lines, as administrators, cables and Extension Mobility change them. */
final class Phones {
    /** By phone, in the order of the buttons. A line is its number, a semicolon and its partition. */
    private final Map<String, Set<String>> lines = new TreeMap<>();
    private final Set<String> offline = new LinkedHashSet<>();
    /** Without "Allow Control of Device from CTI". */
    private final Set<String> restricted = new LinkedHashSet<>();
    private final Consumer<String> broadcast;

    Phones(Consumer<String> broadcast) {
        this.broadcast = broadcast;
    }

    /** {@code SEP000000005101=5101,5103;Internal}. */
    void add(String text) {
        String[] pair = text.split("=", 2);
        lines.put(pair[0], Arrays.stream(pair[1].split(",")).map(line -> line.contains(";") ? line : line + ";")
            .collect(Collectors.toCollection(LinkedHashSet::new)));
    }

    /** All phones, in the form of {@link #add}. */
    String list() {
        return lines.entrySet().stream().map(phone -> phone.getKey() + "=" + String.join(",", phone.getValue())).collect(Collectors.joining("\t"));
    }

    /** The events that a new client needs beside the list. */
    Stream<String> states() {
        return Stream.concat(offline.stream().map(phone -> "!\tphone\t" + phone + "\tout"), restricted.stream().map(phone -> "!\trestricted\t" + phone));
    }

    /** The registered phones with this line. */
    List<String> at(String line) {
        return lines.keySet().stream().filter(phone -> lines.get(phone).contains(line) && !offline.contains(phone)).toList();
    }

    /** Partitions are searched in the order of their names; null when no phone has the number. */
    String find(String digits) {
        return lines.values().stream().flatMap(Set::stream).sorted().filter(line -> line.replace("\\+", "+").startsWith(digits + ";")).findFirst()
            .orElse(null);
    }

    /** The first argument is the phone. Its calls go on, whatever happens to it. */
    void change(String command, String... a) throws No {
        switch (command) {
            case "unplug", "fail-call-manager" -> {
                offline.add(a[0]);
                broadcast.accept("!\tphone\t" + a[0] + (command.equals("unplug") ? "\tout" : "\tlost"));
            }
            case "plug" -> {
                offline.remove(a[0]);
                broadcast.accept("!\tphone\t" + a[0] + "\tin");
            }
            case "add-line" -> {
                lines.computeIfAbsent(a[0], fresh -> new LinkedHashSet<>()).add(a[1]);
                broadcast.accept("!\tadded\t" + a[0] + "\t" + a[1]);
            }
            case "remove-line" -> {
                lines.get(a[0]).remove(a[1]);
                broadcast.accept("!\tremoved\t" + a[0] + "\t" + a[1]);
            }
            case "remove-phone" -> {
                lines.remove(a[0]);
                offline.remove(a[0]);
                broadcast.accept("!\tdeleted\t" + a[0]);
            }
            case "fail-next-opening" -> broadcast.accept("!\tfails-once\t" + a[0]);
            // Only for clients that log in later.
            case "restrict" -> restricted.add(a[0]);
            default -> throw new No("MethodNotSupportedException", No.BASE + 0x99, command);
        }
    }
}
