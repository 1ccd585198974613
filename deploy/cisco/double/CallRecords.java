package lyncpin.cucm;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/** The call detail records of {@link Cucm}. They do not depend on any observer, so tests compare the gateway's records with them. */
final class CallRecords {
    /** One call id. */
    private record Entry(String calling, String called, List<String> steps) {}

    private final Map<Integer, Entry> entries = new TreeMap<>();
    private final Map<Integer, Integer> mergedInto = new TreeMap<>();

    void begin(int id, String calling, String called) {
        entries.put(id, new Entry(quoted(calling), quoted(called), new ArrayList<>()));
    }

    /** {@code step}: rang, answered, transferred or left. */
    void add(int id, String step, String line) {
        entries.get(id).steps().add("[" + quoted(step) + "," + quoted(line) + "]");
    }

    void merge(int original, int surviving) {
        mergedInto.put(original, surviving);
    }

    String json() {
        StringJoiner all = new StringJoiner(",", "[", "]");
        for (int id : entries.keySet()) {
            Entry entry = entries.get(id);
            all.add(String.format("{\"id\":%d,\"calling\":%s,\"called\":%s,\"merged_into\":%s,\"steps\":[%s]}", id, entry.calling(), entry.called(),
                mergedInto.get(id), String.join(",", entry.steps())));
        }
        return all.toString();
    }

    /** A JSON string, without a line's partition. */
    private static String quoted(String text) {
        return '"' + text.replaceAll(";.*|[\\\\\"]", "") + '"';
    }
}
