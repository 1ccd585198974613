package lyncpin.cisco;

import java.util.function.Predicate;
import javax.telephony.Call;
import javax.telephony.Connection;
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
            case "SingleStepTransferCall": {
                String to = Xml.at(request, "transferredTo");
                CallControlTerminalConnection own = own(request, "activeCall");
                goesTo(request, "activeCall", to);
                call(own).setTransferController(own);
                call(own).transfer(to);
                return Xml.element("transferredCall", Xml.text("callID", Xml.at(request, "activeCall", "callID")), Xml.text("deviceID", to));
            }
            case "DeflectCall": {
                String to = Xml.at(request, "newDestination");
                Connection own = own(request, "callToBeDiverted").getConnection();
                goesTo(request, "callToBeDiverted", to);
                ((CallControlConnection) own).redirect(to);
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
            case "SnapshotDevice": {
                Line line = lines.open(Xml.at(request, "snapshotObject"));
                calls.settle(line);
                return Xml.element("crossRefIDorSnapshotData", Xml.element("snapshotData", calls.ofLine(line)));
            }
            case "SnapshotCall": {
                Line line = lines.open(Xml.at(request, "snapshotObject", "deviceID"));
                calls.settle(line);
                return calls.parties(Xml.at(request, "snapshotObject", "callID"), line);
            }
            default:
                return feature(name, request);
        }
    }

    private String makeCall(Element request) throws Exception {
        Line line = lines.ready(Xml.at(request, "callingDevice"));
        String digits = Xml.at(request, "calledDirectoryNumber");
        Call call = lines.provider().createCall();
        calls.begins(call, new Calls.Begun("makeCall", digits, correlator(request)));
        try {
            call.connect(line.terminal(), line.address(), digits);
        } catch (Exception why) {
            calls.forget(call);
            throw why;
        }
        return Xml.element("callingDevice", Xml.text("callID", calls.id(call)), Xml.text("deviceID", line.text));
    }

    private String consult(Element request) throws Exception {
        CallControlTerminalConnection own = own(request, "existingCall");
        String digits = Xml.at(request, "consultedDevice");
        CallControlCall call = (CallControlCall) lines.provider().createCall();
        calls.begins(call, new Calls.Begun("consultation", digits, correlator(request)));
        synchronized (lines) {
            calls.find(Xml.at(request, "existingCall", "callID")).isConsulting = true;
        }
        try {
            call.consult(own, digits);
        } catch (Exception why) {
            calls.forget(call);
            throw why;
        }
        return Xml.element("initiatedCall", Xml.text("callID", calls.id(call)), Xml.text("deviceID", Xml.at(request, "existingCall", "deviceID")));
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
                CallControlAddress address = (CallControlAddress) lines.ready(device).address();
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
                CallControlForwarding[] set = ((CallControlAddress) lines.ready(device).address()).getForwarding();
                boolean isOn = set != null && set.length > 0;
                return Xml.element("forwardingList", Xml.element("forwardListItem", Xml.text("forwardingType", "forwardImmediate"),
                    Xml.text("forwardStatus", isOn), isOn ? Xml.text("forwardDN", set[0].getDestinationAddress()) : null));
            }
            case "SetDoNotDisturb": {
                Line line = lines.ready(device);
                boolean on = isTrue(Xml.at(request, "doNotDisturbOn"));
                // Setting what is set is an error there.
                if (!Boolean.valueOf(on).equals(Cisco.call(line.terminal(), "CiscoTerminal.getDNDStatus"))) {
                    Cisco.call(line.terminal(), "CiscoTerminal.setDNDStatus", on);
                }
                return "";
            }
            case "GetDoNotDisturb":
                return Xml.text("doNotDisturbOn", Cisco.call(lines.ready(device).terminal(), "CiscoTerminal.getDNDStatus"));
            case "SetMessageWaitingIndicator":
                ((CallControlAddress) lines.ready(device).address()).setMessageWaiting(isTrue(Xml.at(request, "messageWaitingOn")));
                return "";
            case "GetMessageWaitingIndicator":
                return Xml.text("messageWaitingOn", ((CallControlAddress) lines.ready(device).address()).getMessageWaiting());
            default:
                throw Refused.operation("serviceNotSupported");
        }
    }

    private interface Command {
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

    /** The connection that a request names, at the phone that it names. */
    private CallControlTerminalConnection own(Element request, String element) throws Exception {
        Line line = lines.ready(Xml.at(request, element, "deviceID"));
        // A gateway may go on with a call before it has asked this process for it.
        calls.settle(line);
        return (CallControlTerminalConnection) calls.phone(Xml.at(request, element, "callID"), line).connection;
    }

    private static CallControlCall call(TerminalConnection connection) {
        return (CallControlCall) connection.getConnection().getCall();
    }

    /** At a number with several phones in the call the library needs the one that hangs up. */
    private static void clear(TerminalConnection own) throws Exception {
        Connection connection = own.getConnection();
        TerminalConnection[] phones = connection.getTerminalConnections();
        if (phones != null && phones.length > 1) {
            Cisco.call(connection, "CiscoConnection.setRequestController", own);
        }
        connection.disconnect();
    }

    private void goesTo(Element request, String element, String to) throws Refused {
        synchronized (lines) {
            calls.find(Xml.at(request, element, "callID")).divertedTo = to;
        }
    }

    /** Until CUCM has reported it: the next step needs the line. */
    private void await(Element request, String element, Predicate<State> isSo) throws Exception {
        Line line = lines.ready(Xml.at(request, element, "deviceID"));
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
        list("physDevServList", "getMessageWaitingIndicator setMessageWaitingIndicator"),
        list("logicalServList", "getDoNotDisturb getForwarding setDoNotDisturb setForwarding"))
        + Xml.element("supportedEvents",
            list("callControlEvtsList", "conferenced connectionCleared delivered diverted established failed held netwReached originated queued "
                + "retrieved serviceInitiated transferred"),
            list("physDevEvtsList", "messageWaiting"),
            list("logicalEvtsList", "doNotDisturb forwarding"),
            list("deviceMaintEvtsList", "backInService outOfService"));
}
