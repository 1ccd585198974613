package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.contains;
import static lyncpin.cisco.tests.Tests.same;

/** Hunt groups, park and pickup. CUCM merges their calls without a start or end event. */
final class GroupsTest {
    private static final String CUSTOMER = "+4930555012";
    private static final int SEEDS = 24;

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
            office.dials("SEP5101", "5101;", "7000");
            gateway.skipTo(alice, "Established " + CUSTOMER + " connected callPickup");
            talksToOne(gateway, "5101", parked);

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
            talksToOne(gateway, "5101", parked);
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
            gateway.dials("5101", "7000");
            gateway.expect(alice, "ServiceInitiated 5101 initiated makeCall", "Originated 5101 connected makeCall", "Transfered 5101 connected callPickup",
                "Established 5102 connected callPickup");
            gateway.expect(bob, "Established 5101 connected callPickup", "ConnectionCleared 7000 connected callPickup");
            talksToOne(gateway, "5101", call);
            gateway.does("ClearConnection", "connectionToBeCleared", "1-" + call + "@5101");
            gateway.expect(alice, "ConnectionCleared 5101 null normalClearing");
        }
    }

    /** Expects one event that moves the line from the old call to the new one, in which the customer is. */
    private static void moves(Gateway gateway, String monitor, String event, String oldCall, String newCall) throws Exception {
        gateway.expect(monitor, event);
        String[] words = event.split(" ");
        same("1-" + oldCall + words[1], gateway.device(monitor, words[0], "primaryOldCall"));
        String list = words[0].equals("Transfered") ? "transferredConnections" : "conferenceConnections";
        contains(gateway.device(monitor, words[0], list), "1-" + newCall + CUSTOMER);
    }

    void a_pickup_names_both_ids_in_any_order_of_events() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String bob = monitor(gateway, "5102");
            for (int seed = 0; seed < SEEDS; seed++) {
                office.does("seed", seed);
                boolean isObserved = seed % 2 == 0;
                String call = office.does("call-from-outside", CUSTOMER, "", isObserved ? "5102" : "5103");
                String dialled = office.dials("SEP5101", "5101;", "7100");
                gateway.skipTo(alice, "Originated 5101 connected newCall");
                moves(gateway, alice, "Transfered 5101 connected callPickup", dialled, call);
                gateway.expect(alice, "Established " + CUSTOMER + " connected callPickup");
                if (isObserved) {
                    gateway.expect(bob, "Delivered 5102 alerting newCall", "ConnectionCleared 5102 null callPickup");
                }
                talksToOne(gateway, "5101", call);
                office.does("drop", call);
                gateway.expect(alice, "ConnectionCleared " + CUSTOMER + " connected normalClearing");
            }
        }
    }

    void the_pilot_stays_the_callers_party_whether_or_not_the_member_is_observed() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            monitor(gateway, "5103");
            for (int seed = 0; seed < SEEDS; seed++) {
                office.does("seed", seed);
                office.does("hunt-group", "2000", seed % 3 == 0 ? "in-turn" : "together", "5102", "5103");
                String member = seed % 3 == 2 ? "5103" : "5102";
                String call = office.dials("SEP5101", "5101;", "2000");
                office.does("answer", call, member + ";", "SEP" + member);
                gateway.skipTo(alice, "Originated 5101 connected newCall");
                gateway.expect(alice, "Delivered 2000 connected newCall", "Established 2000 connected normal");
                talksToOne(gateway, "5101", call);
                office.does("disconnect", call, member + ";");
                gateway.expect(alice, "ConnectionCleared 2000 connected normalClearing", "ConnectionCleared 5101 null normalClearing");
            }
        }
    }

    void a_hunt_call_keeps_its_id_while_it_passes_an_unobserved_member() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String carol = monitor(gateway, "5103");
            office.does("hunt-group", "2000", "in-turn", "5101", "5102", "5103");
            String call = office.does("call-from-outside", CUSTOMER, "", "2000");
            office.does("hunt-next", call);
            office.does("hunt-next", call);
            office.does("answer", call, "5103;", "SEP5103");
            gateway.expect(alice, "Delivered 5101 alerting newCall", "Diverted 5101 null redirected");
            gateway.expect(carol, "Delivered 5103 alerting redirected", "Established 5103 connected normal");
            same("2000", gateway.device(carol, "Delivered", "calledDevice"));
            talksToOne(gateway, "5103", call);
        }
    }

    void the_causes_of_sip_mean_busy_and_answered_elsewhere() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String alice = monitor(gateway, "5101");
            String bob = monitor(gateway, "5102");
            office.does("fail", office.dials("SEP5101", "5101;", CUSTOMER), 1174405137);
            gateway.skipTo(alice, "Delivered " + CUSTOMER + " connected newCall");
            gateway.expect(alice, "Failed 5101 fail busy");
            office.does("disconnect", office.does("call-from-outside", CUSTOMER, "", "5102"), "5102;", -1526726625);
            gateway.skipTo(bob, "ConnectionCleared 5102 null multipleAlerting");
        }
    }

    void a_transfer_or_conference_is_one_event_with_both_ids_in_any_order_of_events() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String carol = monitor(gateway, "5103");
            office.does("hunt-group", "2000", "together", "5102");
            // At first, only the other node's connector would observe Bob.
            joinInEveryWay(office, gateway, carol);
            monitor(gateway, "5102");
            joinInEveryWay(office, gateway, carol);
            same("", gateway.does("SnapshotDevice", "snapshotObject", "5102"));
        }
    }

    /** Bob joins Carol with a customer who has called him or his pilot, before or after her answer. */
    private static void joinInEveryWay(Office office, Gateway gateway, String carol) throws Exception {
        for (int seed = 0; seed < 4 * SEEDS; seed++) {
            boolean isTransfer = (seed & 1) == 0;
            boolean hasAnswered = (seed & 2) == 0;
            office.does("seed", seed);
            String call = office.does("call-from-outside", CUSTOMER, "", (seed & 4) == 0 ? "2000" : "5102");
            office.does("answer", call, "5102;", "SEP5102");
            String second = office.does("create");
            office.does("consult", second, call, "5102;", "SEP5102", "5103");
            gateway.expect(carol, "Delivered 5103 alerting newCall");
            if (hasAnswered) {
                office.does("answer", second, "5103;", "SEP5103");
                gateway.expect(carol, "Established 5103 connected normal");
            }
            String feature = isTransfer ? "transfer" : "conference";
            office.does(feature, call, second, "5102;");
            String event = String.join(" ", isTransfer ? "Transfered" : "Conferenced", "5103", hasAnswered ? "connected" : "alerting", feature);
            moves(gateway, carol, event, second, call);
            office.does("drop", call);
            gateway.expect(carol, "ConnectionCleared " + CUSTOMER + (hasAnswered ? " connected" : " alerting") + " normalClearing");
            gateway.skipTo(carol, "ConnectionCleared 5103 null normalClearing");
        }
    }
}
