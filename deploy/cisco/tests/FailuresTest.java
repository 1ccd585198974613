package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.contains;
import static lyncpin.cisco.tests.Tests.same;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** The operator's messages and the gateway's errors, when CUCM fails or refuses. */
final class FailuresTest {
    private static Office office() throws Exception {
        return new Office("SEP000000005101=5101", "SEP000000005102=5102", "SEP000000005103=5103");
    }

    /** 5101 talks to 5102. Returns CUCM's number of the call, and both monitors with their events read. */
    private static String[] talk(Office office, Gateway gateway) throws Exception {
        String alice = gateway.monitor("5101");
        String bob = gateway.monitor("5102");
        String call = office.dials("SEP000000005101", "5101;", "5102");
        office.does("answer", call, "5102;", "SEP000000005102");
        gateway.skipTo(alice, "Established 5102 connected normal");
        gateway.skipTo(bob, "Established 5102 connected normal");
        return new String[] {call, alice, bob};
    }

    /** Sends a request while CUCM pauses. Fails if it is answered before CUCM has got a request. */
    private static Future<String> reachesPausedCucm(Office office, Callable<String> request) throws Exception {
        office.does("pause");
        Future<String> answer = begin(request);
        while (office.does("paused-requests").equals("0") && !answer.isDone()) {
            Thread.sleep(10);
        }
        isUnanswered(answer);
        return answer;
    }

    private static Future<String> begin(Callable<String> request) {
        FutureTask<String> answer = new FutureTask<>(request);
        new Thread(answer).start();
        return answer;
    }

    private static void isUnanswered(Future<String> answer) throws Exception {
        if (answer.isDone()) {
            throw new AssertionError("the bridge has answered \"" + answer.get() + "\" while CUCM pauses");
        }
    }

    private static void heartbeatWaitsForCucm(Office office, Gateway gateway) throws Exception {
        Future<String> status = reachesPausedCucm(office, () -> gateway.does("RequestSystemStatus"));
        office.does("continue");
        same("normal", status.get());
    }

    void a_heartbeat_waits_for_cucm_also_if_no_line_is_monitored() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            office.does("unplug", "SEP000000005101");
            heartbeatWaitsForCucm(office, gateway);
            heartbeatWaitsForCucm(office, gateway);
            // The heartbeat's line does not disturb the monitors of its phone.
            office.does("plug", "SEP000000005101");
            talk(office, gateway);
            heartbeatWaitsForCucm(office, gateway);
        }
    }

    void a_monitor_gets_the_call_that_the_line_of_a_heartbeat_has_seen_first() throws Exception {
        try (Office office = new Office("SEP000000005101=5101"); Gateway gateway = office.gateway()) {
            String call = office.does("call-from-outside", "9030555012", "+4930555012", "5101", "");
            same("normal", gateway.does("RequestSystemStatus"));
            String monitor = gateway.monitor("5101");
            contains(gateway.does("SnapshotDevice", "snapshotObject", "5101"), "1-" + call + "5101alerting");
            office.does("answer", call, "5101;", "SEP000000005101");
            gateway.skipTo(monitor, "Established 5101 connected normal");
        }
    }

    void a_heartbeat_waits_for_cucm_also_if_the_user_controls_all_phones_and_lists_none() throws Exception {
        try (Office office = office()) {
            office.bridge("-Dcucm.controlsAll=true");
            try (Gateway gateway = new Gateway(office.socket())) {
                gateway.logIn();
                heartbeatWaitsForCucm(office, gateway);
            }
        }
    }

    void a_snapshot_after_an_unanswered_command_waits_for_cucm() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            gateway.monitor("5101");
            same("", gateway.does("SnapshotDevice", "snapshotObject", "5101"));
            Future<String> dialled = reachesPausedCucm(office, () -> gateway.dials("5101", "5102"));
            // The gateway's time-out of the command.
            Thread.sleep(1_000);
            Future<String> snapshot = begin(() -> gateway.does("SnapshotDevice", "snapshotObject", "5101"));
            Thread.sleep(1_000);
            isUnanswered(snapshot);
            office.does("continue");
            snapshot.get();
            String call = dialled.get();
            contains(gateway.does("SnapshotDevice", "snapshotObject", "5101"), call);
        }
    }

    void a_lost_ctimanager_ends_the_link_and_the_program_but_no_call() throws Exception {
        try (Office office = office()) {
            Process bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                gateway.logIn();
                String[] talk = talk(office, gateway);
                office.does("stop-ctimanager");
                gateway.expectStatus("disabled");
                gateway.expectEnd();
                gateway.expectSilence(talk[1]);
                gateway.expectSilence(talk[2]);
                same(0, Office.exit(bridge));
                contains(office.log(), " is out of service; calls go on, the gateway connects again");
            }
        }
    }

    void a_call_outlives_the_call_manager_of_one_phone() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String[] talk = talk(office, gateway);
            office.does("fail-call-manager", "SEP000000005102");
            gateway.expect(talk[2], "OutOfService 5102");
            same("systemResourceAvailibility/deviceOutOfService", gateway.refused("SnapshotDevice", "snapshotObject", "5102"));
            same("1-" + talk[0] + "5101connectedconnected", gateway.does("SnapshotDevice", "snapshotObject", "5101"));
            office.does("plug", "SEP000000005102");
            gateway.expect(talk[2], "BackInService 5102", "MonitorStop");
            same("1-" + talk[0] + "5102connectedconnected", gateway.does("SnapshotDevice", "snapshotObject", "5102"));
            gateway.expectSilence(talk[1]);
        }
    }

    void a_line_that_is_out_of_service_from_the_start_has_no_snapshot_until_it_returns() throws Exception {
        try (Office office = office()) {
            String call = office.dials("SEP000000005101", "5101;", "5102");
            office.does("answer", call, "5102;", "SEP000000005102");
            office.does("fail-call-manager", "SEP000000005102");
            try (Gateway gateway = office.gateway()) {
                String bob = gateway.monitor("5102");
                same("systemResourceAvailibility/deviceOutOfService", gateway.refused("SnapshotDevice", "snapshotObject", "5102"));
                office.does("plug", "SEP000000005102");
                gateway.expect(bob, "OutOfService 5102", "BackInService 5102", "MonitorStop");
                same("1-" + call + "5102connectedconnected", gateway.does("SnapshotDevice", "snapshotObject", "5102"));
            }
        }
    }

    void a_line_has_no_snapshot_while_cucm_counts_an_unreported_call() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String call = office.dials("SEP000000005101", "5101;", "5102");
            office.does("lose-events", call);
            // Its answer follows the loss.
            gateway.does("GetDoNotDisturb", "device", "5103");
            same("systemResourceAvailibility/resourceBusy", gateway.refused("SnapshotDevice", "snapshotObject", "5102"));
            office.does("drop", call);
            same("", gateway.does("SnapshotDevice", "snapshotObject", "5102"));
        }
    }

    void a_call_that_ends_without_a_cause_is_cleared() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            String[] talk = talk(office, gateway);
            office.does("disconnect", talk[0], "5101;", 0);
            gateway.expect(talk[1], "ConnectionCleared 5101 null normalClearing");
            gateway.expect(talk[2], "ConnectionCleared 5101 connected normalClearing", "ConnectionCleared 5102 null normalClearing");
        }
    }

    void a_call_abroad_may_wait_for_further_digits_and_is_never_placed_twice() throws Exception {
        try (Office office = office(); Gateway gateway = office.gateway()) {
            office.does("dialling-takes", 15);
            gateway.dials("5101", "+81355550100");
            office.does("dialling-takes", 60);
            String bob = gateway.monitor("5102");
            same("operation/generic", gateway.refused("MakeCall", "callingDevice", "5102", "calledDirectoryNumber", "+81355550101"));
            gateway.expect(bob, "ServiceInitiated 5102 initiated makeCall");
            same("1001[5101;, +81355550100;] 1002[5102;, +81355550101;] ", office.does("calls"));
        }
    }

    void the_program_ends_with_the_gateway() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Process bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                gateway.logIn();
            }
            same(0, Office.exit(bridge));
        }
    }

    void a_gateway_that_renews_nothing_or_speaks_something_else_is_left() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Process bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                same("StartApplicationSessionPosResponse", gateway.ask(LoginTest.LOGIN.replace("180", "1")).getLocalName());
                gateway.expectEnd();
            }
            same(0, Office.exit(bridge));
            contains(office.log(), "the gateway has not renewed its session for 1 s");
            bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                gateway.write("GET / HTTP/1.1\r\n\r\n");
                gateway.expectEnd();
            }
            same(0, Office.exit(bridge));
            contains(office.log(), "this is no frame of ECMA-323: is it the gateway that has connected?");
        }
    }

    void an_unknown_phone_or_number_is_logged_with_its_remedy() throws Exception {
        try (Office office = new Office("SEP000000005101=5101"); Gateway gateway = office.gateway()) {
            same("operation/invalidDeviceID", gateway.refused("MonitorStart", "monitorObject", "<deviceObject>SEP00000000FFFF</deviceObject>"));
            contains(office.log(), "the line \"SEP00000000FFFF\" cannot be used: CUCM has no such phone, or the application user does not control it: "
                + "associate the phone with it");
            gateway.expect(gateway.monitor("5999"), "OutOfService 5999");
            contains(office.log(), "the line \"5999\" is out of service: the application user controls no phone with this number");
            same("operation/serviceNotSupported", gateway.refused("ParkCall"));
        }
    }

    void a_missing_damaged_foreign_or_old_library_is_named_and_the_program_not_started_again() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Path jar = office.folder.resolve("jtapi.jar");
            office.settings("jtapi_jar = \"jtapi.jar\"\n");
            refuses(office, "jtapi.jar does not exist; download the plug-in \"Cisco JTAPI Client for Linux\" in CUCM");
            Files.writeString(jar, "no zip");
            refuses(office, "jtapi.jar is damaged");
            Files.copy(Office.BUILT.resolve("lyncpin-cisco.jar"), jar, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
            refuses(office, "jtapi.jar is not Cisco's library: it holds no JTAPI");
            pack(jar, "javax");
            refuses(office, "jtapi.jar is the JTAPI library of another maker");
            pack(jar, "javax", "com/cisco/jtapi/extensions/CiscoProvider.class", "com/cisco/jtapi/extensions/CiscoJtapiPeer.class");
            refuses(office, "is too old: it lacks CiscoJtapiPeer and ");
        }
    }

    private static void refuses(Office office, String words) throws Exception {
        same(78, Office.exit(office.bridge()));
        contains(office.log(), words);
    }

    private static void pack(Path jar, String... entries) throws Exception {
        var command = new java.util.ArrayList<>(java.util.List.of(Path.of(System.getProperty("java.home"), "bin", "jar").toString(), "--create", "--file",
            jar.toString()));
        for (String entry : entries) {
            command.addAll(java.util.List.of("-C", Office.BUILT.resolve("jtapi").toString(), entry));
        }
        same(0, new ProcessBuilder(command).inheritIO().start().waitFor());
    }
}
