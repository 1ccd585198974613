package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.contains;
import static lyncpin.cisco.tests.Tests.same;

import java.nio.file.Files;
import java.nio.file.Path;
import org.w3c.dom.Element;

/** The operator's messages and the gateway's errors, when CUCM fails or refuses. */
final class FailuresTest {
    private static final String LOGIN = "<StartApplicationSession><requestedSessionDuration>180</requestedSessionDuration></StartApplicationSession>";

    void a_refused_log_in_is_explained_and_not_repeated_at_once() throws Exception {
        String[][] cases = {
            {"0x8CCC0060", "CUCM does not accept the name or the password of the application user \"lyncpin\": correct user or password_file"},
            {"0x8CCC011F", "is locked in CUCM after wrong passwords: unlock it there, and check password_file"},
            {"0x8CCC005F", "may not use CTI: add it to the access control group \"Standard CTI Enabled\""},
            {"0x8CCC0050", "jtapi.jar is newer than CUCM"},
        };
        for (String[] refusal : cases) {
            try (Office office = new Office("SEP000000005101=5101")) {
                office.does("refuse-login", refusal[0], "provider closed");
                Process bridge = office.bridge();
                try (Gateway gateway = new Gateway(office.socket())) {
                    Element answer = gateway.ask(LOGIN);
                    same("StartApplicationSessionNegResponse", answer.getLocalName());
                    contains(answer.getTextContent(), refusal[1]);
                    contains(office.log(), refusal[1]);
                }
                office.does("refuse-login", "", "");
                try (Gateway gateway = new Gateway(office.socket())) {
                    contains(gateway.ask(LOGIN).getTextContent(), refusal[1]);
                }
                same(true, bridge.isAlive());
                contains(office.log(), "the next log-in is tried in 60 s, so that CUCM does not lock the account");
                same(false, office.log().contains("secret"));
            }
        }
    }

    void a_lost_ctimanager_ends_the_link_and_the_program() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Process bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                gateway.logIn();
                gateway.monitor("5101");
                office.does("stop-ctimanager");
                gateway.expectStatus("disabled");
                gateway.expectEnd();
                same(0, Office.exit(bridge));
                contains(office.log(), "CTIManager cucm1.contoso.com is out of service; calls go on, the gateway connects again");
            }
        }
    }

    void the_program_ends_with_the_gateway() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Process bridge = office.bridge();
            new Gateway(office.socket()).close();
            same(0, Office.exit(bridge));
        }
    }

    void a_gateway_that_renews_nothing_or_speaks_something_else_is_left() throws Exception {
        try (Office office = new Office("SEP000000005101=5101")) {
            Process bridge = office.bridge();
            try (Gateway gateway = new Gateway(office.socket())) {
                same("StartApplicationSessionPosResponse", gateway.ask(LOGIN.replace("180", "1")).getLocalName());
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

    void a_phone_without_permission_is_refused_with_its_remedy() throws Exception {
        try (Office office = new Office("SEP000000005101=5101"); Gateway gateway = office.gateway()) {
            same("operation/invalidDeviceID", gateway.refused("MonitorStart", "monitorObject", "<deviceObject>SEP00000000FFFF</deviceObject>"));
            contains(office.log(), "the line \"SEP00000000FFFF\" cannot be used: CUCM has no such phone, or the application user does not control it: "
                + "associate the phone with it");
            same("operation/invalidDeviceID", gateway.refused("MonitorStart", "monitorObject", "<deviceObject>5999</deviceObject>"));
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
