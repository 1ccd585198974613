package lyncpin.cisco.tests;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.Node;

/** The gateway's end of the link, in the frames and words of its CSTA driver. */
final class Gateway implements AutoCloseable {
    private static final long PATIENCE_MS = 15_000;
    private final SocketChannel channel;
    private final Map<Integer, Element> answers = new LinkedHashMap<>();
    /** The unread events of each monitor, in short form. */
    private final Map<String, List<String>> events = new LinkedHashMap<>();
    private final List<String> statuses = new ArrayList<>();
    /** The last event of each monitor and name. */
    private final Map<String, Element> latest = new LinkedHashMap<>();
    private boolean hasEnded;
    private int lastInvoke;

    /** Waits until the bridge listens. */
    Gateway(Path socket) throws Exception {
        SocketChannel open = null;
        for (long until = System.currentTimeMillis() + PATIENCE_MS; open == null;) {
            try {
                open = SocketChannel.open(UnixDomainSocketAddress.of(socket));
            } catch (IOException why) {
                if (System.currentTimeMillis() > until) {
                    throw why;
                }
                Thread.sleep(10);
            }
        }
        channel = open;
        Thread reader = new Thread(this::read, "gateway");
        reader.setDaemon(true);
        reader.start();
    }

    void logIn() throws Exception {
        Element started = ask("<StartApplicationSession><applicationInfo><applicationID>lyncpin</applicationID></applicationInfo>"
            + "<requestedProtocolVersions><protocolVersion>http://www.ecma-international.org/standards/ecma-323/csta/ed3</protocolVersion>"
            + "</requestedProtocolVersions><requestedSessionDuration>180</requestedSessionDuration></StartApplicationSession>");
        if (!started.getLocalName().equals("StartApplicationSessionPosResponse")) {
            throw new AssertionError(words(started));
        }
        until("CUCM is in service", () -> statuses.contains("normal"));
    }

    /** Sends a request and waits for its answer. */
    Element ask(String document) throws Exception {
        int invoke;
        synchronized (this) {
            invoke = ++lastInvoke;
            send(invoke, document);
        }
        until("an answer to " + document, () -> answers.containsKey(invoke));
        synchronized (this) {
            return answers.remove(invoke);
        }
    }

    private void send(int invoke, String document) throws IOException {
        byte[] body = document.getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(8 + body.length);
        frame.putShort((short) 0).putShort((short) frame.capacity()).put(String.format("%04d", invoke).getBytes(StandardCharsets.US_ASCII)).put(body);
        frame.flip();
        while (frame.hasRemaining()) {
            channel.write(frame);
        }
    }

    void write(String text) throws IOException {
        channel.write(StandardCharsets.UTF_8.encode(text));
    }

    /** As {@link #ask}, for what must work: the text of the answer's first element. */
    String does(String service, String... fields) throws Exception {
        Element answer = service(service, fields);
        if (!answer.getLocalName().equals(service + "Response")) {
            throw new AssertionError(service + ": " + words(answer));
        }
        return words(answer).replaceFirst("^[^ ]+ ?", "");
    }

    /** As {@link #ask}, for what must be refused: the error. */
    String refused(String service, String... fields) throws Exception {
        Element answer = service(service, fields);
        if (!answer.getLocalName().equals("CSTAErrorCode")) {
            throw new AssertionError(service + " was not refused: " + words(answer));
        }
        Element group = (Element) answer.getFirstChild();
        return group.getLocalName() + "/" + group.getTextContent();
    }

    /** Fields are names and values in turn; a value {@code call@device} is a connection. */
    private Element service(String service, String... fields) throws Exception {
        StringBuilder body = new StringBuilder();
        for (int at = 0; at < fields.length; at += 2) {
            String[] connection = fields[at + 1].split("@", 2);
            String value = connection.length == 2 ? "<callID>" + connection[0] + "</callID><deviceID>" + connection[1] + "</deviceID>" : fields[at + 1];
            body.append('<').append(fields[at]).append('>').append(value).append("</").append(fields[at]).append('>');
        }
        return ask("<" + service + ">" + body + "</" + service + ">");
    }

    /** Starts a monitor; its cross-reference id. */
    String monitor(String device) throws Exception {
        return does("MonitorStart", "monitorObject", "<deviceObject>" + device + "</deviceObject>");
    }

    /** The next events of a monitor, in short: name, the changed connection's device, the line's own state, the cause. */
    void expect(String monitor, String... expected) throws Exception {
        until("of monitor " + monitor + ": " + String.join(", ", expected), () -> of(monitor).size() >= expected.length);
        synchronized (this) {
            List<String> next = of(monitor).subList(0, expected.length);
            if (!next.equals(List.of(expected))) {
                throw new AssertionError("monitor " + monitor + " reported " + next + ", not " + List.of(expected));
            }
            next.clear();
        }
    }

    /** A device of the monitor's last event with this name: its number, or {@code notKnown}. */
    synchronized String device(String monitor, String event, String field) {
        Node device = latest.get(monitor + event + "Event").getElementsByTagNameNS("*", field).item(0);
        return device.getTextContent().isEmpty() ? device.getFirstChild().getLocalName() : device.getTextContent();
    }

    /** Places a call; its id. */
    String dials(String device, String digits) throws Exception {
        String placed = does("MakeCall", "callingDevice", device, "calledDirectoryNumber", digits);
        return placed.substring(0, placed.length() - device.length());
    }

    /** Waits for this event, and drops it and all before it. */
    void skipTo(String monitor, String event) throws Exception {
        until("of monitor " + monitor + ": " + event, () -> of(monitor).contains(event));
        synchronized (this) {
            of(monitor).subList(0, of(monitor).indexOf(event) + 1).clear();
        }
    }

    /** Nothing more was reported, also not a moment later. */
    void expectSilence(String monitor) throws Exception {
        Thread.sleep(150);
        synchronized (this) {
            if (!of(monitor).isEmpty()) {
                throw new AssertionError("monitor " + monitor + " reported " + of(monitor));
            }
        }
    }

    void expectStatus(String status) throws Exception {
        until("status " + status, () -> !statuses.isEmpty() && statuses.get(statuses.size() - 1).equals(status));
    }

    void expectEnd() throws Exception {
        until("the end of the connection", () -> hasEnded);
    }

    private interface Question {
        boolean isSo();
    }

    private synchronized void until(String what, Question question) throws InterruptedException {
        long until = System.currentTimeMillis() + PATIENCE_MS;
        while (!question.isSo()) {
            long left = until - System.currentTimeMillis();
            if (left <= 0 || hasEnded) {
                String when = hasEnded ? "before the connection ended" : "within " + PATIENCE_MS + " ms";
                throw new AssertionError("not " + when + ": " + what + "; unread: " + events);
            }
            wait(left);
        }
    }

    private List<String> of(String monitor) {
        return events.computeIfAbsent(monitor, fresh -> new ArrayList<>());
    }

    private void read() {
        try {
            while (true) {
                ByteBuffer header = fill(8);
                int length = header.getShort(2) & 0xffff;
                int invoke = Integer.parseInt(new String(header.array(), 4, 4, StandardCharsets.US_ASCII));
                byte[] body = fill(length - 8).array();
                Element root = DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder().parse(new ByteArrayInputStream(body)).getDocumentElement();
                synchronized (this) {
                    arrived(invoke, root);
                    notifyAll();
                }
            }
        } catch (Exception why) {
            synchronized (this) {
                hasEnded = true;
                notifyAll();
            }
        }
    }

    private ByteBuffer fill(int bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer) < 0) {
                throw new IOException("the end");
            }
        }
        return buffer;
    }

    private void arrived(int invoke, Element root) {
        if (root.getLocalName().equals("SystemStatus")) {
            statuses.add(root.getTextContent());
        } else if (invoke == 9999) {
            of(text(root, "monitorCrossRefID")).add(words(root));
            latest.put(text(root, "monitorCrossRefID") + root.getLocalName(), root);
        } else {
            answers.put(invoke, root);
        }
    }

    /** A document in short. */
    private static String words(Element root) {
        String name = root.getLocalName();
        if (!name.endsWith("Event")) {
            return name.equals("MonitorStop") ? name : name + " " + root.getTextContent();
        }
        StringBuilder words = new StringBuilder(name.replace("Event", ""));
        Element subject = (Element) root.getFirstChild().getNextSibling();
        String device = text(subject, "deviceID");
        words.append(' ').append(device.isEmpty() ? subject.getTextContent() : device);
        for (String field : new String[] {"localConnectionInfo", "cause", "doNotDisturbOn", "forwardStatus", "forwardTo"}) {
            String value = text(root, field);
            words.append(value.isEmpty() ? "" : " " + value);
        }
        return words.toString();
    }

    static String text(Element parent, String name) {
        for (Node node = parent.getFirstChild(); node != null; node = node.getNextSibling()) {
            if (name.equals(node.getLocalName())) {
                return node.getTextContent();
            }
        }
        return "";
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
