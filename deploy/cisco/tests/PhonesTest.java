package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.same;

/** A number without a phone's name: CUCM's phones with that number, the default among them, and the user's choice. */
final class PhonesTest {
    private static final String DESK = "SEP00000000DDDD";

    /** A call to 5101 is answered at this phone, and the line has it. Returns CUCM's number of the call. */
    private static String talksAt(Office office, Gateway gateway, String line, String phone) throws Exception {
        String monitor = gateway.monitor(line);
        String call = office.does("call-from-outside", "96155550100", "", "5101");
        office.does("answer", call, "5101;", phone);
        gateway.skipTo(monitor, "Established " + line + " connected normal");
        return call;
    }

    private static void isAt(Office office, Gateway gateway, String line, String phone) throws Exception {
        office.does("drop", talksAt(office, gateway, line, phone));
    }

    void the_own_desk_phone_is_the_default_and_the_others_are_listed() throws Exception {
        try (Office office = new Office("CSFALICE=5101", "SEPC1FC00000000=5101", "SEP00000000AAAA=5500,5101", DESK + "=5101,5101;Intercom",
            "BOTALICE=5101", "SEP000000005102=5102")) {
            office.does("restrict", "BOTALICE");
            office.does("unplug", "SEPC1FC00000000");
            try (Gateway gateway = office.gateway()) {
                isAt(office, gateway, "5101", DESK);
                same(DESK + "connected" + "SEP00000000AAAAconnected" + "CSFALICEconnected" + "SEPC1FC00000000null",
                    gateway.does("SnapshotDevice", "snapshotObject", "5101;phone=*"));
                same("", gateway.does("SnapshotDevice", "snapshotObject", "5101;device=" + DESK + ";phone=*"));
                same("", gateway.does("SnapshotDevice", "snapshotObject", "5999;phone=*"));
            }
        }
    }

    void neither_a_softphone_nor_an_assistants_phone_replaces_a_desk_phone_that_restarts() throws Exception {
        try (Office office = new Office("CSFALICE=5101", "SEP00000000AAAA=5500,5101", DESK + "=5101"); Gateway gateway = office.gateway()) {
            String monitor = gateway.monitor("5101");
            office.does("unplug", DESK);
            gateway.expect(monitor, "OutOfService 5101");
            gateway.expectSilence(monitor);
            office.does("plug", DESK);
            gateway.expect(monitor, "BackInService 5101", "MonitorStop");
            isAt(office, gateway, "5101", DESK);
        }
    }

    void a_choice_applies_only_while_that_phone_has_the_number() throws Exception {
        try (Office office = new Office("CSFALICE=5101", DESK + "=5101", "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
            String chosen = "5101;phone=CSFALICE";
            isAt(office, gateway, chosen, "CSFALICE");
            isAt(office, gateway, "5101;phone=SEP000000005102", DESK);
            isAt(office, gateway, "5101;device=" + DESK + ";phone=CSFALICE", DESK);
            String monitor = gateway.monitor(chosen);
            office.does("remove-phone", "CSFALICE");
            gateway.skipTo(monitor, "MonitorStop");
            isAt(office, gateway, chosen, DESK);
        }
    }

    void a_monitored_line_follows_a_swap_whether_the_old_phone_is_deleted_or_only_unplugged() throws Exception {
        for (String gone : new String[] {"remove-phone", "unplug"}) {
            try (Office office = new Office(DESK + "=5101"); Gateway gateway = office.gateway()) {
                String monitor = gateway.monitor("5101");
                String fixed = gateway.monitor("5101;device=" + DESK);
                office.does(gone, DESK);
                office.does("add-line", "SEP00000000EEEE", "5101;");
                gateway.expect(monitor, "OutOfService 5101", "BackInService 5101", "MonitorStop");
                isAt(office, gateway, "5101", "SEP00000000EEEE");
                gateway.expect(fixed, "OutOfService 5101;device=" + DESK);
                gateway.expectSilence(fixed);
            }
        }
    }

    void a_line_moves_to_a_better_phone_only_after_its_call() throws Exception {
        try (Office office = new Office("CSFALICE=5101"); Gateway gateway = office.gateway()) {
            String call = talksAt(office, gateway, "5101", "CSFALICE");
            String monitor = gateway.monitor("5101");
            office.does("add-line", DESK, "5101;");
            gateway.expectSilence(monitor);
            gateway.does("ClearConnection", "connectionToBeCleared", "1-" + call + "@5101");
            gateway.skipTo(monitor, "ConnectionCleared 5101 null normalClearing");
            gateway.skipTo(monitor, "MonitorStop");
            isAt(office, gateway, "5101", DESK);
        }
    }
}
