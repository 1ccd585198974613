package lyncpin.cisco;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The settings file: lines of {@code key = "value"}, and comments that begin with {@code #}. */
record Settings(Path file, String ctimanager, String user, String password, Path passwordFile, Path jar, Path socket) {
    private static final List<String> KEYS = List.of("ctimanager", "user", "password_file", "jtapi_jar", "socket");
    /** sun_path holds 108 bytes, the last one is a zero. */
    private static final int SOCKET_BYTES_MAX = 107;

    static Settings read(Path file) throws Unusable {
        Map<String, String> values = new TreeMap<>();
        int number = 0;
        for (String line : text(file, "the settings file").split("\n", -1)) {
            number++;
            String trimmed = line.strip();
            if (trimmed.isEmpty() || trimmed.startsWith("#")) {
                continue;
            }
            int equals = trimmed.indexOf('=');
            String key = equals < 0 ? trimmed : trimmed.substring(0, equals).strip();
            if (equals < 0 || !KEYS.contains(key)) {
                throw new Unusable(file + ", line " + number + ": \"" + key + "\" is no setting; there are " + String.join(", ", KEYS));
            }
            if (values.put(key, value(file, number, trimmed.substring(equals + 1).strip())) != null) {
                throw new Unusable(file + ", line " + number + ": " + key + " is set twice; remove one of the lines");
            }
        }
        String ctimanager = needed(values, file, "ctimanager", "the address of a CUCM node on which the service Cisco CTIManager runs");
        if (!ctimanager.matches("[A-Za-z0-9.:-]+")) {
            throw new Unusable(file + ": ctimanager = \"" + ctimanager + "\" is not one host name or IP address; each CTIManager has a "
                + "settings file and a service of its own");
        }
        String user = needed(values, file, "user", "the application user in CUCM");
        Path secret = file.resolveSibling(needed(values, file, "password_file", "a file whose first line is that user's password"));
        String password = text(secret, "password_file").split("\r?\n", 2)[0];
        // The library is given both in one string, in which these two have a meaning.
        if ((user + password).matches(".*[;=].*") || password.isEmpty()) {
            throw new Unusable(file + ": the user's name and the first line of " + secret + " must not be empty nor contain ; or =, which "
                + "Cisco's library cannot take; change them in CUCM");
        }
        String name = file.getFileName().toString().replaceFirst("\\.[^.]*$", "");
        Path jar = file.resolveSibling(values.getOrDefault("jtapi_jar", "jtapi.jar"));
        Path socket = Path.of(values.getOrDefault("socket", "/run/lyncpin-cisco/" + name + ".sock"));
        if (!socket.isAbsolute() || socket.toString().getBytes(StandardCharsets.UTF_8).length > SOCKET_BYTES_MAX) {
            throw new Unusable(file + ": socket = \"" + socket + "\" must begin with / and have at most " + SOCKET_BYTES_MAX + " bytes");
        }
        return new Settings(file, ctimanager, user, password, secret, jar, socket);
    }

    /** When the settings file and the password file were last written. */
    List<Long> changedAt() {
        return List.of(file.toFile().lastModified(), passwordFile.toFile().lastModified());
    }

    /** The part in quotes, or all of the text up to a comment. */
    private static String value(Path file, int number, String text) throws Unusable {
        if (!text.startsWith("\"")) {
            return text.replaceFirst("\\s*#.*$", "");
        }
        int end = text.indexOf('"', 1);
        if (end < 0 || !text.substring(end + 1).matches("\\s*(#.*)?")) {
            throw new Unusable(file + ", line " + number + ": a value stands between two quotes, with nothing but a comment behind it");
        }
        return text.substring(1, end);
    }

    private static String needed(Map<String, String> values, Path file, String key, String what) throws Unusable {
        String value = values.getOrDefault(key, "");
        if (value.isEmpty()) {
            throw new Unusable(file + " lacks " + key + ": " + what);
        }
        return value;
    }

    private static String text(Path file, String what) throws Unusable {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException why) {
            throw new Unusable(what + " " + file + (Files.exists(file) ? " cannot be read: the user lyncpin needs read access" : " does not exist"));
        }
    }
}
