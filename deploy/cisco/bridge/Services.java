package lyncpin.cisco;

import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.telephony.Connection;
import javax.telephony.InvalidStateException;
import javax.telephony.Terminal;
import javax.telephony.TerminalConnection;
import javax.telephony.callcontrol.CallControlAddress;
import javax.telephony.callcontrol.CallControlCall;
import javax.telephony.callcontrol.CallControlConnection;
import javax.telephony.callcontrol.CallControlForwarding;
import javax.telephony.callcontrol.CallControlTerminalConnection;
import javax.telephony.media.MediaTerminalConnection;
import org.w3c.dom.Element;

/** The services of ECMA-323, as calls of JTAPI. Each may wait for CUCM; none is repeated, because a command that timed out may still happen. */
final class Services {
    private static final long STATE_WITHIN_MS = 4_000;
    /** Arguments of CiscoConnection.redirect: the call stays if it fails, and the rights are those of the line, not the caller's. */
    private static final int REDIRECT_NORMAL = 2;
    private static final int ADDRESS_SEARCH_SPACE = 2;
    /** Whose number the destination sees as called. Voicemail chooses the mailbox by it. */
    private static final int CALLED_UNCHANGED = 0;
    private static final int CALLED_IS_DESTINATION = 1;
    private final Lines lines;
    private final Calls calls;

    Services(Lines lines, Calls calls) {
        this.lines = lines;
        this.calls = calls;
    }

    /** The content of the response. */
    String serve(String name, Element request) throws Exception {
        switch (name) {
            case "GetCSTAFeatures":
                return FEATURES;
            case "MonitorStop":
                lines.stopMonitor(Xml.at(request, "monitorCrossRefID"));
                return "";
            case "MakeCall":
                return makeCall(request);
            case "AnswerCall":
                own(request, "callToBeAnswered").answer();
                return "";
            case "HoldCall":
                own(request, "callToBeHeld").hold();
                return "";
            case "RetrieveCall":
                own(request, "callToBeRetrieved").unhold();
                return "";
            case "ClearConnection":
                clear(own(request, "connectionToBeCleared"));
                return "";
            case "ClearCall":
                call(own(request, "callToBeCleared")).drop();
                return "";
            case "AlternateCall": {
                // JTAPI has no swap.
                CallControlTerminalConnection held = own(request, "heldCall");
                own(request, "activeCall").hold();
                await(request, "activeCall", state -> state != State.CONNECTED);
                held.unhold();
                return "";
            }
            case "ReconnectCall": {
                CallControlTerminalConnection held = own(request, "heldCall");
                clear(own(request, "activeCall"));
                await(request, "activeCall", state -> state == State.NULL);
                held.unhold();
                return "";
            }
            case "ConsultationCall":
                return consult(request);
            case "TransferCall":
            case "ConferenceCall":
                return join(name, request);
            case "SingleStepTransferCall":
                return transfer(request);
            case "DeflectCall": {
                String to = Xml.at(request, "newDestination");
                CallControlTerminalConnection own = own(request, "callToBeDiverted");
                sendAway(request, "callToBeDiverted", Known.Departure.DEFLECTION, to, () -> redirect(own, to, CALLED_UNCHANGED));
                return "";
            }
            case "GenerateDigits": {
                CallControlTerminalConnection own = own(request, "connectionToSendDigits");
                // CUCM takes one string at a time.
                synchronized (own) {
                    ((MediaTerminalConnection) own).generateDtmf(Xml.at(request, "charactersToSend"));
                }
                return "";
            }
            case "SnapshotDevice":
                return Xml.element("crossRefIDorSnapshotData", Xml.element("snapshotData", snapshot(Xml.at(request, "snapshotObject"))));
            case "SnapshotCall": {
                Line line = lines.open(Xml.at(request, "snapshotObject", "deviceID"));
                calls.settle(line);
                return calls.parties(Xml.at(request, "snapshotObject", "callID"), line);
            }
            default:
                return feature(name, request);
        }
    }

    private String snapshot(String device) throws Exception {
        LineName name = LineName.read(device);
        if (name.isList()) {
            return phones(name);
        }
        Line line = lines.open(device);
        calls.settle(line);
        calls.endMissingSoon(line);
        return calls.ofLine(line);
    }

    /** The phones of a number, the default first. Each is a connection without a call; {@code connected} if the phone is registered. */
    private String phones(LineName name) throws Exception {
        try {
            return Appearances.choices(lines.provider(), name).stream().map(one -> Xml.element("snapshotDeviceResponseInfo",
                Xml.element("connectionIdentifier", Xml.text("deviceID", one.terminal().getName())),
                Xml.element("localCallState", Xml.element("compoundCallState",
                    Xml.text("localConnectionState", (one.isRegistered() ? State.CONNECTED : State.NULL).word()))))).collect(Collectors.joining());
        } catch (Appearances.NotFound why) {
            throw Refused.operation("invalidDeviceID");
        }
    }

    private String makeCall(Element request) throws Exception {
        Line line = lines.ready(Xml.at(request, "callingDevice"));
        String digits = Xml.at(request, "calledDirectoryNumber");
        return place("callingDevice", line, "makeCall", digits, request, null);
    }

    private String consult(Element request) throws Exception {
        CallControlTerminalConnection own = own(request, "existingCall");
        Line line = line(request, "existingCall");
        String id = Xml.at(request, "existingCall", "callID");
        boolean isHeld;
        synchronized (lines) {
            isHeld = calls.state(id, line) == State.HOLD;
            calls.find(id, line).isConsulting = !isHeld;
        }
        // The library consults only from a talking call. It transfers and joins any two calls of a line.
        return place("initiatedCall", line, "consultation", Xml.at(request, "consultedDevice"), request, isHeld ? null : own);
    }

    /** Places a call and returns its connection as this element. {@code toHold}: the call that it consults from, or null. */
    private String place(String element, Line line, String cause, String digits, Element request, TerminalConnection toHold) throws Exception {
        Appearance from = line.appearance();
        CallControlCall call = (CallControlCall) lines.provider().createCall();
        calls.begins(call, new Calls.Begun(cause, Appearance.key(from.address()), digits, correlator(request)));
        try {
            if (toHold == null) {
                call.connect(from.terminal(), from.address(), digits);
            } else {
                call.consult(toHold, digits);
            }
        } finally {
            calls.forgetSoon(call);
        }
        return Xml.element(element, Xml.text("callID", Known.id(call)), Xml.text("deviceID", line.text));
    }

    /** The library transfers only a talking call. A held one is redirected, which leaves other calls alone; if CUCM refuses, it is retrieved. */
    private String transfer(Element request) throws Exception {
        String to = Xml.at(request, "transferredTo");
        String id = Xml.at(request, "activeCall", "callID");
        CallControlTerminalConnection own = own(request, "activeCall");
        sendAway(request, "activeCall", Known.Departure.TRANSFER, to, () -> {
            if (calls.state(id, line(request, "activeCall")) == State.HOLD) {
                try {
                    redirect(own, to, CALLED_IS_DESTINATION);
                    return;
                } catch (Exception why) {
                    if (!Failures.isWrongState(why)) {
                        throw why;
                    }
                }
                own.unhold();
                await(request, "activeCall", state -> state != State.HOLD);
            }
            call(own).setTransferController(own);
            call(own).transfer(to);
        });
        return Xml.element("transferredCall", Xml.text("callID", id), Xml.text("deviceID", to));
    }

    private static void redirect(TerminalConnection own, String to, int called) throws Exception {
        Cisco.call(controlled(own), "CiscoConnection.redirect", to, REDIRECT_NORMAL, ADDRESS_SEARCH_SPACE, called);
    }

    /** The call that was there first takes up the other one; the other way round is not supported. */
    private String join(String name, Element request) throws Exception {
        CallControlTerminalConnection held = own(request, "heldCall");
        CallControlTerminalConnection active = own(request, "activeCall");
        if (name.equals("TransferCall")) {
            call(held).transfer(call(active));
        } else {
            call(held).conference(call(active));
        }
        return Xml.element(name.equals("TransferCall") ? "transferredCall" : "conferenceCall",
            Xml.text("callID", Xml.at(request, "heldCall", "callID")), Xml.text("deviceID", Xml.at(request, "heldCall", "deviceID")));
    }

    private String feature(String name, Element request) throws Exception {
        String device = Xml.at(request, "device");
        switch (name) {
            case "SetForwarding": {
                CallControlAddress address = (CallControlAddress) lines.phone(device).address();
                String type = Xml.at(request, "forwardingType");
                if (!type.isEmpty() && !type.equals("forwardImmediate")) {
                    throw Refused.operation("invalidForwardingType");
                }
                unlessAlreadySo(() -> {
                    if (isTrue(Xml.at(request, "activateForward"))) {
                        address.setForwarding(new CallControlForwarding[] {new CallControlForwarding(Xml.at(request, "forwardDN"))});
                    } else {
                        address.cancelForwarding();
                    }
                });
                return "";
            }
            case "GetForwarding": {
                CallControlForwarding[] set = ((CallControlAddress) lines.phone(device).address()).getForwarding();
                boolean isOn = set != null && set.length > 0;
                return Xml.element("forwardingList", Xml.element("forwardListItem", Xml.text("forwardingType", "forwardImmediate"),
                    Xml.text("forwardStatus", isOn), isOn ? Xml.text("forwardDN", set[0].getDestinationAddress()) : null));
            }
            case "SetDoNotDisturb": {
                Terminal phone = lines.phone(device).terminal();
                boolean on = isTrue(Xml.at(request, "doNotDisturbOn"));
                // Setting what is set is an error there.
                if (!Boolean.valueOf(on).equals(Cisco.call(phone, "CiscoTerminal.getDNDStatus"))) {
                    Cisco.call(phone, "CiscoTerminal.setDNDStatus", on);
                }
                return "";
            }
            case "GetDoNotDisturb":
                return Xml.text("doNotDisturbOn", Cisco.call(lines.phone(device).terminal(), "CiscoTerminal.getDNDStatus"));
            default:
                throw Refused.operation("serviceNotSupported");
        }
    }

    interface Command {
        void run() throws Exception;
    }

    private static void unlessAlreadySo(Command command) throws Exception {
        try {
            command.run();
        } catch (Exception why) {
            if (!Failures.isAlreadySo(why)) {
                throw why;
            }
        }
    }

    private Line line(Element request, String element) throws Exception {
        return lines.ready(Xml.at(request, element, "deviceID"));
    }

    /** The connection that a request names, at the phone that it names. */
    private CallControlTerminalConnection own(Element request, String element) throws Exception {
        Line line = line(request, element);
        // A gateway may go on with a call before it has asked this process for it.
        calls.settle(line);
        return (CallControlTerminalConnection) calls.phone(Xml.at(request, element, "callID"), line).connection;
    }

    private static CallControlCall call(TerminalConnection connection) {
        return (CallControlCall) connection.getConnection().getCall();
    }

    private static void clear(TerminalConnection own) throws Exception {
        controlled(own).disconnect();
    }

    /** The connection of this phone's number. With several phones in the call, the library needs the one that acts. */
    private static Connection controlled(TerminalConnection own) throws Exception {
        CallControlConnection connection = (CallControlConnection) own.getConnection();
        TerminalConnection[] phones = connection.getTerminalConnections();
        try {
            if (phones != null && phones.length > 1) {
                Cisco.call(connection, "CiscoConnection.setRequestController", own);
            }
        } catch (InvalidStateException why) {
            // In these states the library accepts no phone, and needs none. In others the call may be another phone's by now.
            int state = connection.getCallControlState();
            if (state != CallControlConnection.FAILED && state != CallControlConnection.UNKNOWN) {
                throw why;
            }
        }
        return connection;
    }

    private void sendAway(Element request, String element, Known.Departure how, String to, Command command) throws Exception {
        calls.sendAway(Xml.at(request, element, "callID"), line(request, element), how, to, command);
    }

    /** Until CUCM has reported it: the next step needs the line. */
    private void await(Element request, String element, Predicate<State> isSo) throws Exception {
        Line line = line(request, element);
        String id = Xml.at(request, element, "callID");
        synchronized (lines) {
            long until = System.nanoTime() + STATE_WITHIN_MS * 1_000_000;
            for (long left; !isSo.test(calls.state(id, line)) && (left = until - System.nanoTime()) > 0;) {
                lines.wait(left / 1_000_000 + 1);
            }
        }
    }

    private static String correlator(Element request) {
        String data = Xml.at(request, "correlatorData", "string");
        return data.isEmpty() ? null : data;
    }

    private static boolean isTrue(String word) {
        return word.equals("true") || word.equals("1");
    }

    private static String list(String name, String leaves) {
        StringBuilder all = new StringBuilder();
        for (String leaf : leaves.split(" ")) {
            all.append(Xml.element(leaf));
        }
        return Xml.element(name, all.toString());
    }

    private static final String FEATURES = Xml.element("supportedServices",
        list("capExchangeServList", "getCSTAFeatures"),
        list("systemStatServList", "requestSystemStatus systemStatus"),
        list("monitoringServList", "monitorStart monitorStop"),
        list("snapshotServList", "snapshotCall snapshotDevice"),
        list("callControlServList", "alternateCall answerCall clearCall clearConnection conferenceCall consultationCall deflectCall holdCall "
            + "makeCall reconnectCall retrieveCall singleStepTransfer transferCall"),
        list("callAssociatedServList", "generateDigits"),
        list("logicalServList", "getDoNotDisturb getForwarding setDoNotDisturb setForwarding"))
        + Xml.element("supportedEvents",
            list("callControlEvtsList", "conferenced connectionCleared delivered diverted established failed held netwReached originated queued "
                + "retrieved serviceInitiated transferred"),
            list("logicalEvtsList", "doNotDisturb forwarding"),
            list("deviceMaintEvtsList", "backInService outOfService"));
}
