package lyncpin.cucm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * A test double for CUCM: phones, their lines and calls, which outlive the programs that control them. It reports events in the order that
 * Cisco documents, and was never compared with a real CUCM. After the command {@code seed}, it draws the orders and causes that Cisco leaves open.
 *
 * <p>Lines of text in both directions, fields separated by tabs: a number, a command and its arguments; the answer begins with the same
 * number. Events begin with {@code !}. Tests use the commands as people use phones.
 */
public final class Cucm {
    /** A number in a call; its phones with the state of each. */
    private static final class Party {
        String state;
        final Map<String, String> phones = new LinkedHashMap<>();
    }

    private static final class Call {
        final Map<String, Party> parties = new LinkedHashMap<>();
        String calling = "";
        String called = "";
        String redirected = "";
        /** The two ends after transfers; {@link #calling} and {@link #called} never change. */
        String nowCalling = "";
        String nowCalled = "";
        /** The E.164 form of an outside caller's number. */
        String globalised = "";
        /** The caller's name, and "withheld" if it must not be shown. */
        String name = "";
        String presentation = "";
        /** The pilot of its last hunt, the lines of that hunt that ring now, and the members whose turn has not come. */
        String pilot = "";
        final Set<String> ringingMembers = new LinkedHashSet<>();
        final List<String> nextMembers = new ArrayList<>();
    }

    /** The members of a hunt pilot, which ring together or in turn. */
    private record HuntGroup(boolean isBroadcast, List<String> members) {}

    /** A park number, and the number that picks up a ringing call. */
    private static final String PARK = "7000;";
    private static final String PICKUP = "7100;";
    private static final int BASE = No.BASE;
    private static final int SIP_COMPLETED_ELSEWHERE = -1526726625;

    private final Phones phones = new Phones(this::broadcast);
    private final Set<String> doNotDisturb = new LinkedHashSet<>();
    private final Map<String, String> forwards = new HashMap<>();
    private final Map<Integer, Call> calls = new TreeMap<>();
    private final List<PrintWriter> clients = new ArrayList<>();
    private String refusal;
    private int logins;
    /** How long the list of all phones takes, in seconds that nobody waits for. */
    private int listingS;
    private boolean redirectsHeld = true;
    /** A phone that takes a parked or ringing call becomes its calling end. Cisco does not document the order. */
    private boolean swapsEnds;
    private final Map<String, HuntGroup> huntGroups = new HashMap<>();
    /** Null: every draw takes its first choice. */
    private Random random;
    private List<String> forbidden = List.of();
    /** The library's settings at the last log-in. */
    private boolean hasHuntLists;
    private int effectWithinS = 15;
    /** How long CUCM waits for further digits, in seconds that nobody waits for. */
    private int diallingS;
    private int lastCall = 1000;
    /** The requests of the logged-in programs wait, and are carried out afterwards. */
    private boolean isPaused;
    private int pausedRequests;

    /** Arguments: {@code SEP000000005101=5101,5103;Internal}, the lines in the order of their buttons. Prints its port. */
    public static void main(String[] arguments) throws IOException {
        Cucm cucm = new Cucm();
        for (String argument : arguments) {
            cucm.phones.add(argument);
        }
        try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            System.out.println(listener.getLocalPort());
            while (true) {
                Socket socket = listener.accept();
                Thread thread = new Thread(() -> cucm.serve(socket));
                thread.setDaemon(true);
                thread.start();
            }
        }
    }

    private void serve(Socket socket) {
        PrintWriter out = null;
        try (socket) {
            socket.setTcpNoDelay(true);
            out = new PrintWriter(socket.getOutputStream(), false, StandardCharsets.UTF_8);
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            for (String line; (line = in.readLine()) != null;) {
                String[] fields = line.split("\t", -1);
                synchronized (this) {
                    waitDuringPause(out);
                    String answer;
                    try {
                        answer = "ok\t" + carryOut(out, fields[1], Arrays.copyOfRange(fields, 2, fields.length));
                    } catch (No why) {
                        answer = "no\t" + why.getMessage();
                    }
                    out.println(fields[0] + "\t" + answer);
                    out.flush();
                }
            }
        } catch (IOException | InterruptedException why) {
            // The program has ended.
        } finally {
            synchronized (this) {
                clients.remove(out);
            }
        }
    }

    private synchronized void waitDuringPause(PrintWriter client) throws InterruptedException {
        pausedRequests++;
        while (isPaused && clients.contains(client)) {
            wait();
        }
        pausedRequests--;
    }

    private String carryOut(PrintWriter client, String command, String... a) throws No {
        if (forbidden.contains(command)) {
            throw new No("PrivilegeViolationException", BASE + 0x18, "the user may not do this");
        }
        switch (command) {
            case "login":
                logins++;
                if (refusal != null) {
                    String[] parts = refusal.split("\t");
                    throw new No("PlatformException", Long.decode(parts[0]).intValue(), parts[1]);
                }
                if (listingS > number(a[1])) {
                    throw new No("PlatformException", BASE + 0x01, "timed out while waiting for the list of devices");
                }
                effectWithinS = number(a[2]);
                hasHuntLists = a[3].equals("true");
                clients.add(client);
                phones.states().forEach(client::println);
                calls.forEach((id, call) -> call.parties.forEach((line, party) -> {
                    client.println(eventLine(party.state, id, line, "", 0, 0));
                    party.phones.forEach((phone, state) -> client.println(eventLine(state, id, line, phone, 0, 0)));
                }));
                return phones.list();
            case "logins":
                return String.valueOf(logins);
            case "pause":
            case "continue":
                isPaused = command.equals("pause");
                notifyAll();
                return "";
            case "paused-requests":
                return String.valueOf(pausedRequests);
            case "find-phone":
                throw new No("InvalidArgumentException", 0, "there is no such phone");
            case "listing-takes":
                listingS = number(a[0]);
                return "";
            case "dialling-takes":
                diallingS = number(a[0]);
                return "";
            case "damage":
                broadcast("!\tdamage\t" + a[0]);
                return "";
            case "lose-events":
                broadcast("!\tlose-events\t" + a[0]);
                return "";
            case "drop-observers":
                broadcast("!\tdrop-observers\t" + a[0]);
                return "";
            case "forbid":
                forbidden = List.of(a);
                return "";
            case "seed":
                // The first draws of small seeds are alike.
                random = new Random(new Random(Long.parseLong(a[0])).nextLong());
                return "";
            case "fail":
                connection("ConnFailed", number(a[0]), call(number(a[0])).nowCalling, number(a[1]), 0);
                return "";
            case "pickup": {
                String ringing = inState(call(number(a[0])), "ConnAlerting");
                if (ringing == null) {
                    throw new No("InvalidStateException", BASE + 0x09, "the call does not ring");
                }
                dial(++lastCall, a[2], a[1], PICKUP.replace(";", ""));
                take(lastCall, number(a[0]), ringing, 11);
                return "";
            }
            case "hunt-next":
                huntNext(number(a[0]));
                return "";
            case "hunt-group":
                if (!hasHuntLists) {
                    throw new No("PlatformException", BASE + 0x99, "to observe members without the hunt list feature is not supported");
                }
                huntGroups.put(a[0], new HuntGroup(a[1].equals("together"), List.of(a).subList(2, a.length)));
                return "";
            case "park":
                leave(number(a[0]), a[1], 0, 10);
                connection("ConnQueued", number(a[0]), PARK, 0, 10);
                return "";
            case "swaps-ends":
                swapsEnds = a[0].equals("true");
                return "";
            case "redirects-held":
                redirectsHeld = a[0].equals("true");
                return "";
            case "refuse-login":
                refusal = a[0].isEmpty() ? null : a[0] + "\t" + a[1];
                return "";
            case "stop-ctimanager":
                clients.forEach(other -> emit(other, "!\tstopped"));
                clients.clear();
                return "";
            case "create":
                return String.valueOf(++lastCall);
            case "connect":
                connect(number(a[0]), a[1], a[2], a[3]);
                if (diallingS >= effectWithinS) {
                    throw new No("PlatformException", 0, "Could not meet post conditions of connect()");
                }
                return "";
            case "call-from-outside": {
                Call call = new Call();
                calls.put(++lastCall, call);
                call.calling = call.nowCalling = a[0] + ";";
                call.called = call.nowCalled = a[2] + ";";
                call.globalised = a[1];
                call.name = a.length > 3 ? a[3] : "";
                call.presentation = a.length > 4 ? a[4] : "";
                connection("ConnEstablished", lastCall, call.calling, 0, 0);
                route(lastCall, a[2], 0);
                return String.valueOf(lastCall);
            }
            case "answer":
                answer(number(a[0]), a[1], a[2]);
                return "";
            case "hold":
                expect(number(a[0]), a[1], a[2], "TermConnTalking", 0x09);
                phone("TermConnHeld", number(a[0]), a[1], a[2], 0);
                return "";
            case "unhold":
                // Any phone of a shared line may take up a call that another one of them holds.
                if (busyPhone(a[2]) != 0) {
                    throw new No("InvalidStateException", BASE + 0x70, "an active call is on the line");
                }
                party(number(a[0]), a[1]);
                talk(number(a[0]), a[1], a[2], 0);
                return "";
            case "disconnect":
                party(number(a[0]), a[1]);
                leave(number(a[0]), a[1], a.length > 2 ? number(a[2]) : 16, 0);
                return "";
            case "drop":
                for (String line : new ArrayList<>(call(number(a[0])).parties.keySet())) {
                    if (calls.containsKey(number(a[0]))) {
                        leave(number(a[0]), line, 16, 0);
                    }
                }
                return "";
            case "consult":
                expect(number(a[1]), a[2], a[3], "TermConnTalking", 0x09);
                phone("TermConnHeld", number(a[1]), a[2], a[3], 0);
                connect(number(a[0]), a[3], a[2], a[4]);
                return "";
            case "redirect":
                redirect(number(a[0]), a[1], a[2], number(a[3]), number(a[4]));
                return "";
            case "transfer":
            case "conference":
                join(command.equals("transfer") ? "Transfer" : "Conference", number(a[0]), number(a[1]), a[2]);
                return "";
            case "dtmf":
                return "";
            case "forward":
                if (a[1].equals(forwards.getOrDefault(a[0], ""))) {
                    throw new No("InvalidStateException", BASE + 0x73, "it is set so already");
                }
                forwards.put(a[0], a[1]);
                broadcast("!\tforward\t" + a[0] + "\t" + a[1]);
                return "";
            case "forwarding":
                return forwards.getOrDefault(a[0], "");
            case "dnd":
                if (a[1].equals("true") ? !doNotDisturb.add(a[0]) : !doNotDisturb.remove(a[0])) {
                    throw new No("InvalidStateException", BASE + 0x45, "it is set so already");
                }
                broadcast("!\tdnd\t" + a[0] + "\t" + a[1]);
                return "";
            case "is-dnd":
                return String.valueOf(doNotDisturb.contains(a[0]));
            case "far-answers":
                call(number(a[0])).parties.forEach((line, party) -> {
                    if (party.state.equals("ConnNetworkAlerting")) {
                        connection("ConnEstablished", number(a[0]), line, 0, 0);
                    }
                });
                return "";
            case "count-calls": {
                List<String> states = calls.values().stream().map(call -> call.parties.get(a[0])).filter(Objects::nonNull)
                    .map(party -> party.phones.get(a[1])).filter(Objects::nonNull).toList();
                int held = Collections.frequency(states, "TermConnHeld");
                return (states.size() - held) + "\t" + held;
            }
            case "parties": {
                StringBuilder all = new StringBuilder();
                calls.forEach((id, call) -> call.parties.forEach((line, party) -> {
                    String state = party.phones.containsValue("TermConnHeld") ? "TermConnHeld" : party.state;
                    all.append(id + "," + line + "," + state + " ");
                }));
                return all.toString();
            }
            case "calls": {
                StringBuilder all = new StringBuilder();
                calls.forEach((id, call) -> all.append(id).append(call.parties.keySet()).append(' '));
                return all.toString();
            }
            default:
                phones.change(command, a);
                return "";
        }
    }

    private static int number(String text) {
        return Integer.parseInt(text);
    }

    /** The numbers 2000 to 2009 are for hunt pilots. */
    static boolean isPilot(String line) {
        return line.matches("200[0-9];");
    }

    private int draw(int... choices) {
        return choices[random == null ? 0 : random.nextInt(choices.length)];
    }

    private void inAnyOrder(Runnable... steps) {
        List<Runnable> order = Arrays.asList(steps);
        if (random != null) {
            Collections.shuffle(order, random);
        }
        order.forEach(Runnable::run);
    }

    private Call call(int id) throws No {
        if (!calls.containsKey(id)) {
            throw new No("InvalidStateException", BASE + 0x94, "the call has gone");
        }
        return calls.get(id);
    }

    private Party party(int id, String line) throws No {
        Party party = call(id).parties.get(line);
        if (party == null) {
            throw new No("InvalidStateException", BASE + 0x09, "the line is not in the call");
        }
        return party;
    }

    private void expect(int id, String line, String phone, String state, int code) throws No {
        if (!state.equals(party(id, line).phones.get(phone))) {
            throw new No("InvalidStateException", BASE + code, "the phone is in state " + party(id, line).phones.get(phone));
        }
    }

    /** The active call at this phone; 0 for none. */
    private int busyPhone(String phone) {
        for (var call : calls.entrySet()) {
            if (call.getValue().parties.values().stream().anyMatch(party -> "TermConnTalking".equals(party.phones.get(phone)))) {
                return call.getKey();
            }
        }
        return 0;
    }

    private static boolean isOutside(String digits) {
        return digits.startsWith("+") || digits.startsWith("9");
    }

    private void connect(int id, String phone, String line, String digits) throws No {
        dial(id, phone, line, digits);
        route(id, digits, 0);
    }

    private void dial(int id, String phone, String line, String digits) throws No {
        if (!phones.at(line).contains(phone)) {
            throw new No("InvalidStateException", BASE + 0x77, "the phone is not registered");
        } else if (busyPhone(phone) != 0) {
            throw new No("InvalidStateException", BASE + 0x07, "a call is on the line");
        }
        Call call = new Call();
        calls.put(id, call);
        call.calling = call.nowCalling = line;
        call.called = call.nowCalled = digits + ";";
        connection("ConnInitiated", id, line, 0, 0);
        talk(id, line, phone, 0);
        connection("ConnDialing", id, line, 0, 0);
        connection("ConnEstablished", id, line, 0, 0);
    }

    /** {@code searchSpace}: 2 for the rights of this line, else those of the other party. A trunk may not call outside. */
    private void redirect(int id, String line, String digits, int searchSpace, int reason) throws No {
        if (!redirectsHeld && party(id, line).phones.containsValue("TermConnHeld")) {
            throw new No("InvalidStateException", BASE + 0x3A, "the call's state does not allow a redirection");
        }
        party(id, line);
        Call call = call(id);
        String other = call.parties.keySet().stream().filter(one -> !one.equals(line) && !isPilot(one)).findFirst().orElseThrow();
        boolean mayCallOutside = searchSpace == 2 || !phones.at(other).isEmpty();
        if (phones.find(digits) == null && !huntGroups.containsKey(digits) && !(isOutside(digits) && mayCallOutside)) {
            throw new No("InvalidPartyException", BASE + 0x34, "the destination is unknown");
        }
        call.redirected = line;
        call.nowCalling = other;
        call.nowCalled = digits + ";";
        leave(id, line, 0, reason);
        endHunt(id, reason);
        route(id, digits, reason);
    }

    private void route(int id, String digits, int reason) {
        String line = phones.find(digits);
        if (huntGroups.containsKey(digits)) {
            hunt(id, digits, reason);
        } else if (PARK.equals(digits + ";")) {
            fetch(id, "ConnQueued", 16);
        } else if (PICKUP.equals(digits + ";")) {
            fetch(id, "ConnAlerting", 11);
        } else if (line != null && !forwards.getOrDefault(line, "").isEmpty()) {
            calls.get(id).redirected = line;
            route(id, forwards.get(line), 5);
        } else if (line == null && isOutside(digits)) {
            connection("ConnNetworkReached", id, digits + ";", 0, reason);
            connection("ConnNetworkAlerting", id, digits + ";", 0, reason);
        } else if (line == null || phones.at(line).isEmpty()) {
            connection("ConnFailed", id, calls.get(id).nowCalling, line == null ? 1 : 27, reason);
        } else if (phones.at(line).stream().allMatch(phone -> busyPhone(phone) != 0)) {
            connection("ConnFailed", id, calls.get(id).nowCalling, 17, reason);
        } else {
            ring(id, line, reason);
        }
    }

    private void ring(int id, String line, int reason) {
        connection("ConnOffered", id, line, 0, reason);
        connection("ConnAlerting", id, line, 0, reason);
        phones.at(line).forEach(phone -> phone("TermConnRinging", id, line, phone, reason));
    }

    private void hunt(int id, String pilot, int reason) {
        Call call = calls.get(id);
        HuntGroup group = huntGroups.get(pilot);
        call.pilot = pilot + ";";
        call.nextMembers.addAll(group.members());
        connection("ConnAlerting", id, call.pilot, 0, reason);
        ringMembers(id, group.isBroadcast(), reason);
    }

    /** Rings the next idle member, or all of them. A hunt ignores their forwarding. If none is left, the caller stays at the pilot. */
    private void ringMembers(int id, boolean isBroadcast, int reason) {
        Call call = calls.get(id);
        while (!call.nextMembers.isEmpty() && (isBroadcast || call.ringingMembers.isEmpty())) {
            String line = phones.find(call.nextMembers.remove(0));
            if (!call.parties.containsKey(line) && phones.at(line).stream().anyMatch(phone -> busyPhone(phone) == 0)) {
                call.ringingMembers.add(line);
                ring(id, line, reason);
            }
        }
    }

    /** The ringing members have not answered in time. Cisco documents no feature reason for this. */
    private void huntNext(int id) throws No {
        int reason = draw(6, 0);
        for (String member : List.copyOf(call(id).ringingMembers)) {
            disconnect(id, member, reason == 0 ? 16 : 0, reason);
        }
        ringMembers(id, false, reason);
    }

    /** The other members stop ringing: with non-selected user clearing, normal clearing, or SIP's cause. */
    private void releaseMembers(int id) {
        calls.get(id).nextMembers.clear();
        for (String member : List.copyOf(calls.get(id).ringingMembers)) {
            disconnect(id, member, draw(26, 16, SIP_COMPLETED_ELSEWHERE), 0);
        }
    }

    /** The call leaves its hunt group, if it is in one. */
    private void endHunt(int id, int reason) {
        Call call = calls.get(id);
        call.nextMembers.clear();
        for (String line : List.copyOf(call.parties.keySet())) {
            if (isPilot(line) || call.ringingMembers.contains(line)) {
                disconnect(id, line, 0, reason);
            }
        }
    }

    /** The first line of the call in this state, or null. */
    private static String inState(Call call, String state) {
        return call.parties.keySet().stream().filter(line -> !isPilot(line) && call.parties.get(line).state.equals(state)).findFirst().orElse(null);
    }

    /** Takes the oldest call that has a party in this state. */
    private void fetch(int id, String state, int reason) {
        for (var other : calls.entrySet()) {
            String replaced = inState(other.getValue(), state);
            if (replaced != null) {
                if (swapsEnds) {
                    Call taken = other.getValue();
                    taken.nowCalled = taken.nowCalling;
                    taken.nowCalling = calls.get(id).calling;
                }
                take(id, other.getKey(), replaced, reason);
                return;
            }
        }
    }

    /** The caller of the original call takes the place of a ringing or parked party. */
    private void take(int original, int surviving, String replaced, int reason) {
        broadcast("!\tCallChanged\t" + original + "\t" + surviving + "\t" + reason);
        merge(original, surviving, replaced, reason, () -> {
            disconnect(surviving, replaced, 0, reason);
            endHunt(surviving, reason);
        });
    }

    /** Moves all parties but the controller to the surviving call. {@code controllerStep}: what the controller does in that call. */
    private void merge(int original, int surviving, String controller, int reason, Runnable controllerStep) {
        Call from = calls.get(original);
        Call to = calls.get(surviving);
        Map<String, Party> moving = new LinkedHashMap<>(from.parties);
        Set<String> ringingMembers = new LinkedHashSet<>(from.ringingMembers);
        moving.remove(controller);
        Runnable arrive = () -> {
            if (!ringingMembers.isEmpty()) {
                to.pilot = from.pilot;
                to.ringingMembers.addAll(ringingMembers);
                to.nextMembers.addAll(from.nextMembers);
            }
            moving.forEach((line, party) -> {
                connection(party.state, surviving, line, 0, reason);
                party.phones.forEach((at, state) -> phone(state, surviving, line, at, reason));
            });
        };
        Runnable endOriginal = () -> {
            List.copyOf(from.parties.keySet()).forEach(line -> disconnect(original, line, 0, reason));
            broadcast(eventLine("CallInvalid", original, controller, "", 0, reason));
            calls.remove(original);
        };
        inAnyOrder(arrive, endOriginal, controllerStep);
    }

    private void answer(int id, String line, String phone) throws No {
        expect(id, line, phone, "TermConnRinging", 0x0A);
        int other = busyPhone(phone);
        if (other != 0) {
            for (var party : calls.get(other).parties.entrySet()) {
                if (party.getValue().phones.containsKey(phone)) {
                    phone("TermConnHeld", other, party.getKey(), phone, 0);
                }
            }
        }
        Runnable connect = () -> {
            connection("ConnEstablished", id, line, 0, 0);
            talk(id, line, phone, 0);
        };
        Call call = call(id);
        if (call.ringingMembers.remove(line)) {
            inAnyOrder(() -> connection("ConnEstablished", id, call.pilot, 0, 0), connect, () -> releaseMembers(id));
        } else {
            connect.run();
        }
    }

    /** One phone of the line talks, the others show the call. */
    private void talk(int id, String line, String phone, int reason) {
        phone("TermConnTalking", id, line, phone, reason);
        phones.at(line).stream().filter(other -> !other.equals(phone)).forEach(other -> phone("TermConnBridged", id, line, other, reason));
    }

    private void disconnect(int id, String line, int cause, int reason) {
        Call call = calls.get(id);
        call.parties.remove(line).phones.keySet().forEach(phone -> broadcast(eventLine("TermConnDropped", id, line, phone, cause, reason)));
        broadcast(eventLine("ConnDisconnected", id, line, "", cause, reason));
        call.ringingMembers.remove(line);
    }

    /** As {@link #disconnect}. Unless a feature moves the call, it ends if only one party, or only ringing members, would remain. */
    private void leave(int id, String line, int cause, int reason) {
        Call call = calls.get(id);
        disconnect(id, line, cause, reason);
        List<String> others = call.parties.keySet().stream().filter(other -> !isPilot(other)).toList();
        if (reason == 0 && (others.size() < 2 || call.ringingMembers.containsAll(others))) {
            List.copyOf(call.parties.keySet()).forEach(other -> disconnect(id, other, cause, 0));
            broadcast(eventLine("CallInvalid", id, line, "", cause, 0));
            calls.remove(id);
        }
    }

    /** The second call's other parties come to the first. If either has a pilot, CiscoCallChangedEv replaces the start and end events. */
    private void join(String feature, int first, int second, String by) throws No {
        party(first, by);
        if (!call(second).parties.containsKey(by) || first == second) {
            throw new No("InvalidArgumentException", BASE + 0x0E, "the calls have no line in common");
        }
        Call call = call(first);
        boolean isTransfer = feature.equals("Transfer");
        int reason = isTransfer ? 2 : 9;
        String phone = party(second, by).phones.entrySet().stream().filter(at -> !at.getValue().equals("TermConnBridged")).findFirst().orElseThrow().getKey();
        Runnable controllerStep = isTransfer ? () -> disconnect(first, by, 0, reason) : () -> talk(first, by, phone, reason);
        if (isTransfer) {
            call.nowCalling = call.nowCalling.equals(by) ? call.nowCalled : call.nowCalling;
            call.nowCalled = call(second).nowCalling.equals(by) ? call(second).nowCalled : call(second).nowCalling;
        }
        if (!call.parties.containsKey(call.pilot) && !call(second).parties.containsKey(call(second).pilot)) {
            String both = "\t" + first + "\t" + second + "\t" + by;
            broadcast("!\t" + feature + "Start" + both);
            merge(second, first, by, reason, controllerStep);
            broadcast("!\t" + feature + "End" + both);
            return;
        }
        if (draw(0, 1) == 1) {
            // The controller leaves before the merge is reported.
            disconnect(second, by, 0, reason);
            if (isTransfer && draw(0, 1) == 1) {
                controllerStep.run();
                controllerStep = () -> { };
            }
        }
        broadcast("!\tCallChanged\t" + second + "\t" + first + "\t" + reason);
        merge(second, first, by, reason, controllerStep);
    }

    private void connection(String state, int id, String line, int cause, int reason) {
        calls.get(id).parties.computeIfAbsent(line, fresh -> new Party()).state = state;
        broadcast(eventLine(state, id, line, "", cause, reason));
    }

    private void phone(String state, int id, String line, String phone, int reason) {
        calls.get(id).parties.get(line).phones.put(phone, state);
        broadcast(eventLine(state, id, line, phone, 0, reason));
    }

    private String eventLine(String event, int id, String line, String phone, int cause, int reason) {
        Call call = calls.get(id);
        return String.join("\t", "!", event, String.valueOf(id), line, phone, String.valueOf(cause), String.valueOf(reason), call.calling, call.called,
            call.redirected, call.nowCalling, call.nowCalled, call.globalised, call.name, call.presentation, String.join(",", call.ringingMembers));
    }

    private void broadcast(String event) {
        clients.forEach(client -> emit(client, event));
    }

    private static void emit(PrintWriter client, String event) {
        client.println(event);
        client.flush();
    }
}
