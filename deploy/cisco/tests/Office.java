package lyncpin.cisco.tests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A CUCM with phones, and the bridge to it as a process of its own. */
final class Office implements AutoCloseable {
    static final Path BUILT = Path.of("target/cisco");
    private static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    final Path folder = Files.createTempDirectory("lyncpin-cisco");
    private final Process cucm;
    private final Socket desk;
    private final PrintWriter toDesk;
    private final BufferedReader fromDesk;
    private Process bridge;
    final int port;

    Office(String... phones) throws IOException {
        List<String> command = new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1", "-cp", BUILT.resolve("cucm-double.jar").toString(),
            "lyncpin.cucm.Cucm"));
        command.addAll(List.of(phones));
        cucm = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        port = Integer.parseInt(new BufferedReader(new InputStreamReader(cucm.getInputStream(), StandardCharsets.UTF_8)).readLine());
        desk = new Socket(InetAddress.getLoopbackAddress(), port);
        toDesk = new PrintWriter(desk.getOutputStream(), true, StandardCharsets.UTF_8);
        fromDesk = new BufferedReader(new InputStreamReader(desk.getInputStream(), StandardCharsets.UTF_8));
        Files.writeString(folder.resolve("password"), "secret\n");
        settings("");
    }

    /** The settings file; later lines of {@code more} replace the usual ones. */
    void settings(String more) throws IOException {
        StringBuilder text = new StringBuilder("# A test.\n");
        for (String line : List.of("ctimanager = \"cucm1.contoso.com\"", "user = \"lyncpin\" # the application user", "password_file = \"password\"",
            "jtapi_jar = \"" + BUILT.resolve("cucm-double.jar").toAbsolutePath() + "\"", "socket = \"" + socket() + "\"")) {
            String key = line.substring(0, line.indexOf('='));
            text.append(more.contains(key) ? "" : line + "\n");
        }
        Files.writeString(folder.resolve("cm1.conf"), text + more);
    }

    Path socket() {
        return folder.resolve("cm1.sock");
    }

    /** Starts the bridge as its service does: only after the one before it has exited, because both use the same socket. */
    Process bridge() throws IOException, InterruptedException {
        return bridge("-Dcucm.isSlow=false");
    }

    /** {@code property}: of the library's double. */
    Process bridge(String property) throws IOException, InterruptedException {
        if (bridge != null) {
            exit(bridge);
        }
        bridge = new ProcessBuilder(JAVA, "-XX:TieredStopAtLevel=1", "-Dcucm.port=" + port, property, "-jar",
            BUILT.resolve("lyncpin-cisco.jar").toAbsolutePath().toString(), "cm1.conf").directory(folder.toFile())
            .redirectError(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile())).start();
        return bridge;
    }

    /** A gateway that has logged in through a new bridge. */
    Gateway gateway() throws Exception {
        bridge();
        Gateway gateway = new Gateway(socket());
        gateway.logIn();
        return gateway;
    }

    /** Sends a command of Cucm: a key pressed at a phone, or a change in CUCM. Returns the answer's first value. */
    String does(Object... command) throws IOException {
        StringBuilder line = new StringBuilder("0");
        for (Object word : command) {
            line.append('\t').append(word);
        }
        toDesk.println(line);
        String[] answer = fromDesk.readLine().split("\t", -1);
        if (!answer[1].equals("ok")) {
            throw new AssertionError(line + ": " + String.join(" ", answer));
        }
        return answer[2];
    }

    /** Dials at the phone itself. Returns the call's number. */
    String dials(String phone, String line, String digits) throws IOException {
        String call = does("create");
        does("connect", call, phone, line, digits);
        return call;
    }

    String log() throws IOException {
        Path log = folder.resolve("log");
        return Files.exists(log) ? Files.readString(log) : "";
    }

    /** Waits until the bridge has logged this. */
    void expectLog(String words) throws Exception {
        for (long until = System.currentTimeMillis() + 15_000; !log().contains(words) && System.currentTimeMillis() < until;) {
            Thread.sleep(10);
        }
        Tests.contains(log(), words);
    }

    /** Waits for the end of a bridge that cannot go on. */
    static int exit(Process bridge) throws InterruptedException {
        if (!bridge.waitFor(20, TimeUnit.SECONDS)) {
            throw new AssertionError("the bridge goes on");
        }
        return bridge.exitValue();
    }

    @Override
    public void close() throws IOException {
        if (bridge != null) {
            // It writes to the folder until it has exited.
            bridge.destroyForcibly().onExit().join();
        }
        desk.close();
        cucm.destroyForcibly();
        try (var files = Files.list(folder)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
    }
}
