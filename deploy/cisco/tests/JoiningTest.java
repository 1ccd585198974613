package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.same;

/** Three people: consultation, transfer, conference, deflection. */
final class JoiningTest {
    private static final String ALICE = "5101;device=SEP000000005101";
    private static final String BOB = "5102;device=SEP000000005102";
    private static final String CAROL = "5103;device=SEP000000005103";
    private String alice;
    private String bob;
    private String carol;

    private static Office office() throws Exception {
        return new Office("SEP000000005101=5101", "SEP000000005102=5102", "SEP000000005103=5103");
    }

    /** Alice talks to Bob; the events of that are read. */
    private String talk(Gateway gateway) throws Exception {
        alice = gateway.monitor(ALICE);
        bob = gateway.monitor(BOB);
        carol = gateway.monitor(CAROL);
        String call = gateway.does("MakeCall", "callingDevice", ALICE, "calledDirectoryNumber", "5102").replace(ALICE, "");
        gateway.expect(bob, "Delivered " + BOB + " alerting newCall");
        gateway.does("AnswerCall", "callToBeAnswered", call + "@" + BOB);
        gateway.expect(bob, "Established " + BOB + " connected normal");
        gateway.expect(alice, "ServiceInitiated " + ALICE + " initiated makeCall", "Originated " + ALICE + " connected makeCall",
            "Delivered 5102 connected newCall", "Established 5102 connected normal");
        return call;
    }

    /** As {@link #talk}; then she holds that call and talks to Carol. */
    private String[] consult(Gateway gateway) throws Exception {
        String first = talk(gateway);
        String second = gateway.does("ConsultationCall", "existingCall", first + "@" + ALICE, "consultedDevice", "5103").replace(ALICE, "");
        gateway.expect(carol, "Delivered " + CAROL + " alerting newCall");
        gateway.does("AnswerCall", "callToBeAnswered", second + "@" + CAROL);
        gateway.expect(carol, "Established " + CAROL + " connected normal");
        gateway.expect(alice, "Held " + ALICE + " hold consultation", "ServiceInitiated " + ALICE + " initiated consultation",
            "Originated " + ALICE + " connected consultation", "Delivered 5103 connected newCall", "Established 5103 connected normal");
        return new String[] {first, second};
    }

    void a_consultation_becomes_a_transfer_that_is_reported_to_each_party_once() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String[] calls = consult(gateway);
            gateway.does("TransferCall", "heldCall", calls[0] + "@" + ALICE, "activeCall", calls[1] + "@" + ALICE);
            gateway.expect(alice, "Transfered " + ALICE + " null transfer");
            gateway.expect(bob, "Transfered " + BOB + " connected transfer");
            gateway.expect(carol, "Transfered " + CAROL + " connected transfer");
            same(calls[0] + CAROL + "connectedconnected", gateway.does("SnapshotDevice", "snapshotObject", CAROL));
            same("", gateway.does("SnapshotDevice", "snapshotObject", ALICE));
            gateway.does("ClearConnection", "connectionToBeCleared", calls[0] + "@" + CAROL);
            gateway.expect(carol, "ConnectionCleared " + CAROL + " null normalClearing");
            gateway.expect(bob, "ConnectionCleared 5103 connected normalClearing", "ConnectionCleared " + BOB + " null normalClearing");
            gateway.expectSilence(alice);
        }
    }

    void a_consultation_becomes_a_conference() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String[] calls = consult(gateway);
            gateway.does("ConferenceCall", "heldCall", calls[0] + "@" + ALICE, "activeCall", calls[1] + "@" + ALICE);
            gateway.expect(alice, "Conferenced " + ALICE + " connected conference");
            gateway.expect(bob, "Conferenced " + BOB + " connected conference");
            gateway.expect(carol, "Conferenced " + CAROL + " connected conference");
            same(calls[0] + ALICE + "connectedconnectedconnected", gateway.does("SnapshotDevice", "snapshotObject", ALICE));
        }
    }

    void two_calls_are_alternated_and_the_first_is_taken_up_again() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String[] calls = consult(gateway);
            same("stateIncompatibility/connectedCallExists", gateway.refused("RetrieveCall", "callToBeRetrieved", calls[0] + "@" + ALICE));
            gateway.does("AlternateCall", "heldCall", calls[0] + "@" + ALICE, "activeCall", calls[1] + "@" + ALICE);
            gateway.expect(alice, "Held " + ALICE + " hold normal", "Retrieved " + ALICE + " connected normal");
            gateway.does("ReconnectCall", "activeCall", calls[0] + "@" + ALICE, "heldCall", calls[1] + "@" + ALICE);
            gateway.expect(alice, "ConnectionCleared " + ALICE + " null normalClearing", "Retrieved " + ALICE + " connected normal");
        }
    }

    void a_call_is_transferred_in_one_step() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String call = talk(gateway);
            same("operation/invalidDestination", gateway.refused("SingleStepTransferCall", "activeCall", call + "@" + ALICE, "transferredTo", "4999"));
            gateway.does("SingleStepTransferCall", "activeCall", call + "@" + ALICE, "transferredTo", "5103");
            gateway.expect(alice, "Transfered " + ALICE + " null singleStepTransfer");
            gateway.expect(bob, "ConnectionCleared 5101 connected transfer", "Delivered 5103 connected transfer");
            gateway.expect(carol, "Delivered " + CAROL + " alerting transfer");
        }
    }

    void a_ringing_call_is_deflected() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            bob = gateway.monitor(BOB);
            carol = gateway.monitor(CAROL);
            String call = "1-" + office.dials("SEP000000005101", "5101;", "5102");
            gateway.expect(bob, "Delivered " + BOB + " alerting newCall");
            gateway.does("DeflectCall", "callToBeDiverted", call + "@" + BOB, "newDestination", "5103");
            gateway.expect(bob, "Diverted " + BOB + " null redirected");
            gateway.expect(carol, "Delivered " + CAROL + " alerting redirected");
        }
    }

    /** Alice talks to an outside number; the events of that are read. */
    private String talkOutside(Office office, Gateway gateway) throws Exception {
        alice = gateway.monitor(ALICE);
        String call = gateway.dials(ALICE, "95550199");
        office.does("far-answers", call.replace("1-", ""));
        gateway.skipTo(alice, "Established 95550199 connected normal");
        return call;
    }

    void the_target_of_a_blind_transfer_sees_the_present_caller_and_no_answer_while_it_rings() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            bob = gateway.monitor(BOB);
            String call = talkOutside(office, gateway);
            gateway.does("SingleStepTransferCall", "activeCall", call + "@" + ALICE, "transferredTo", "5102");
            gateway.expect(bob, "Delivered " + BOB + " alerting transfer");
            same("95550199", gateway.device(bob, "Delivered", "callingDevice"));
            gateway.expectSilence(bob);
        }
    }

    void a_transfer_and_a_deflection_are_each_reported_as_one_event_of_that_service() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String call = talkOutside(office, gateway);
            gateway.does("SingleStepTransferCall", "activeCall", call + "@" + ALICE, "transferredTo", "5102");
            gateway.expect(alice, "Transfered " + ALICE + " null singleStepTransfer");
            same("5102", gateway.device(alice, "Transfered", "transferredToDevice"));
            call = "1-" + office.does("call-from-outside", "96155550100", "", "5101");
            gateway.expect(alice, "Delivered " + ALICE + " alerting newCall");
            gateway.does("DeflectCall", "callToBeDiverted", call + "@" + ALICE, "newDestination", "5103");
            gateway.expect(alice, "Diverted " + ALICE + " null redirected");
            // CUCM itself forwards the next one, for lack of an answer.
            call = office.does("call-from-outside", "96155550100", "", "5101");
            gateway.expect(alice, "Delivered " + ALICE + " alerting newCall");
            office.does("redirect", call, "5101;", "5103", 2, 3);
            gateway.expect(alice, "Diverted " + ALICE + " null callForwardNoAnswer");
            gateway.expectSilence(alice);
        }
    }

    void an_outside_call_is_deflected_with_the_rights_of_the_line() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            alice = gateway.monitor(ALICE);
            String call = office.does("call-from-outside", "96155550100", "", "5101");
            gateway.expect(alice, "Delivered " + ALICE + " alerting newCall");
            gateway.does("DeflectCall", "callToBeDiverted", "1-" + call + "@" + ALICE, "newDestination", "95550142");
            same(call + "[96155550100;, 95550142;] ", office.does("calls"));
        }
    }

    void a_held_call_is_transferred_in_one_step_whether_or_not_cucm_redirects_it() throws Exception {
        for (boolean redirects : new boolean[] {true, false}) {
            try (Office office = office(); Gateway gateway = office.gateway()) {
                office.does("redirects-held", redirects);
                String call = talkOutside(office, gateway);
                gateway.does("HoldCall", "callToBeHeld", call + "@" + ALICE);
                gateway.expect(alice, "Held " + ALICE + " hold normal");
                gateway.does("SingleStepTransferCall", "activeCall", call + "@" + ALICE, "transferredTo", "5102");
                if (!redirects) {
                    gateway.expect(alice, "Retrieved " + ALICE + " connected normal");
                }
                gateway.expect(alice, "Transfered " + ALICE + " null singleStepTransfer");
            }
        }
    }

    void a_held_call_is_consulted_from_and_then_transferred() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String first = talkOutside(office, gateway);
            gateway.does("HoldCall", "callToBeHeld", first + "@" + ALICE);
            gateway.expect(alice, "Held " + ALICE + " hold normal");
            String second = gateway.does("ConsultationCall", "existingCall", first + "@" + ALICE, "consultedDevice", "5103").replace(ALICE, "");
            gateway.expect(alice, "ServiceInitiated " + ALICE + " initiated consultation", "Originated " + ALICE + " connected consultation",
                "Delivered 5103 connected newCall");
            gateway.does("TransferCall", "heldCall", first + "@" + ALICE, "activeCall", second + "@" + ALICE);
            gateway.expect(alice, "Transfered " + ALICE + " null transfer");
        }
    }
}
