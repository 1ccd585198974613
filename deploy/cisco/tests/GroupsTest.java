package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.same;

/** Hunt groups, park and pickup. CUCM merges their calls without a start or end event. */
final class GroupsTest {
    private static final String CUSTOMER = "+4930555012";

    private static Office office() throws Exception {
        return new Office("SEP5101=5101", "SEP5102=5102", "SEP5103=5103");
    }

    /** The line's monitor reports only what happens from now on. */
    private static String monitor(Gateway gateway, String line) throws Exception {
        String monitor = gateway.monitor(line);
        gateway.does("SnapshotDevice", "snapshotObject", line);
        return monitor;
    }

    private static void talksToOne(Gateway gateway, String line, String call) throws Exception {
        same("1-" + call + line + "connectedconnected", gateway.does("SnapshotDevice", "snapshotObject", line));
    }

    void a_snapshot_ends_a_call_whose_end_had_no_event_and_keeps_a_merged_one() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String carol = monitor(gateway, "5103");
            String parked = office.does("call-from-outside", CUSTOMER, "", "5102");
            office.does("answer", parked, "5102;", "SEP5102");
            office.does("park", parked, "5102;");
            String merged = office.dials("SEP5101", "5101;", "7000");
            gateway.skipTo(alice, "ConnectionCleared 7000 connected callPickup");
            talksToOne(gateway, "5101", merged);

            String ghost = office.does("call-from-outside", CUSTOMER, "", "5103");
            office.does("answer", ghost, "5103;", "SEP5103");
            gateway.skipTo(carol, "Established 5103 connected normal");
            office.does("lose-events", ghost);
            office.does("drop", ghost);
            // Its answer follows the end of the call.
            gateway.does("GetDoNotDisturb", "device", "5103");
            talksToOne(gateway, "5103", ghost);
            gateway.expect(carol, "ConnectionCleared 5103 null normalClearing");
            same("", gateway.does("SnapshotDevice", "snapshotObject", "5103"));
            talksToOne(gateway, "5101", merged);
        }
    }

    void a_parked_colleague_is_fetched_without_ringing_or_a_second_call() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String bob = monitor(gateway, "5102");
            String call = office.dials("SEP5101", "5101;", "5102");
            office.does("answer", call, "5102;", "SEP5102");
            office.does("park", call, "5101;");
            gateway.skipTo(alice, "ConnectionCleared 5101 null park");
            gateway.skipTo(bob, "Queued 7000 connected park");
            String fetching = gateway.dials("5101", "7000");
            gateway.expect(alice, "ServiceInitiated 5101 initiated makeCall", "Originated 5101 connected makeCall", "Established 5102 connected normal");
            gateway.expect(bob, "Established 5101 connected callPickup", "ConnectionCleared 7000 connected callPickup");
            talksToOne(gateway, "5101", fetching.substring(2));
            gateway.does("ClearConnection", "connectionToBeCleared", fetching + "@5101");
            gateway.expect(alice, "ConnectionCleared 5101 null normalClearing");
        }
    }

    void a_parked_customer_whom_no_line_sees_continues_in_the_new_call() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String parked = office.does("call-from-outside", CUSTOMER, "", "5102");
            office.does("answer", parked, "5102;", "SEP5102");
            office.does("park", parked, "5102;");
            String call = office.dials("SEP5101", "5101;", "7000");
            gateway.skipTo(alice, "Established " + CUSTOMER + " connected callPickup");
            gateway.skipTo(alice, "ConnectionCleared 7000 connected callPickup");
            talksToOne(gateway, "5101", call);
        }
    }

    void a_picked_up_call_is_not_missed() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String bob = monitor(gateway, "5102");
            office.does("call-from-outside", CUSTOMER, "", "5102");
            String call = office.dials("SEP5101", "5101;", "7100");
            gateway.expect(bob, "Delivered 5102 alerting newCall", "ConnectionCleared 5102 null callPickup");
            gateway.skipTo(alice, "Originated 5101 connected newCall");
            gateway.expect(alice, "Established " + CUSTOMER + " connected normal");
            talksToOne(gateway, "5101", call);
        }
    }

    void a_hunt_pilot_is_no_party_and_the_other_members_miss_nothing() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String carol = monitor(gateway, "5103");
            monitor(gateway, "5102");
            office.does("hunt-list", "5102", "5103");
            String call = office.dials("SEP5101", "5101;", "2000");
            office.does("answer", call, "5102;", "SEP5102");
            gateway.skipTo(alice, "Originated 5101 connected newCall");
            gateway.expect(alice, "Delivered 5102 connected newCall", "Delivered 5103 connected newCall", "Established 5102 connected normal",
                "ConnectionCleared 5103 connected multipleAlerting");
            gateway.expect(carol, "Delivered 5103 alerting newCall", "ConnectionCleared 5103 null multipleAlerting");
            same("2000", gateway.device(carol, "Delivered", "calledDevice"));
            talksToOne(gateway, "5101", call);
        }
    }

    void the_transfer_of_a_hunt_call_leaves_no_call_behind() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String bob = monitor(gateway, "5102");
            String carol = monitor(gateway, "5103");
            office.does("hunt-list", "5102");
            String call = office.does("call-from-outside", CUSTOMER, "", "2000");
            office.does("answer", call, "5102;", "SEP5102");
            String second = office.does("create");
            office.does("consult", second, call, "5102;", "SEP5102", "5103");
            office.does("answer", second, "5103;", "SEP5103");
            office.does("transfer", call, second, "5102;");
            gateway.skipTo(carol, "Established 5103 connected normal");
            gateway.expect(carol, "Transfered 5103 connected transfer");
            gateway.skipTo(carol, "ConnectionCleared 5102 connected transfer");
            gateway.skipTo(bob, "Transfered 5102 null singleStepTransfer");
            gateway.skipTo(bob, "Transfered 5102 null singleStepTransfer");
            talksToOne(gateway, "5103", second);
            same("", gateway.does("SnapshotDevice", "snapshotObject", "5102"));
        }
    }
}
