package lyncpin.cisco.tests;

import static lyncpin.cisco.tests.Tests.contains;
import static lyncpin.cisco.tests.Tests.same;

/** One number at two phones, two numbers at one phone, partitions, people who log in somewhere. */
final class LinesTest {
    void a_shared_number_rings_at_both_phones_and_belongs_to_who_answers() throws Exception {
        String desk = "5101;device=SEP000000005101";
        String home = "5101;device=SEP00000000AAAA";
        try (Office office = new Office("SEP000000005101=5101", "SEP00000000AAAA=5101", "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
            String first = gateway.monitor(desk);
            String second = gateway.monitor(home);
            String call = office.dials("SEP000000005102", "5102;", "5101");
            gateway.expect(first, "Delivered " + desk + " alerting newCall");
            gateway.expect(second, "Delivered " + home + " alerting newCall");
            gateway.does("AnswerCall", "callToBeAnswered", "1-" + call + "@" + home);
            gateway.expect(second, "Established " + home + " connected normal");
            gateway.expect(first, "Diverted " + desk + " null callPickup");
            same("", gateway.does("SnapshotDevice", "snapshotObject", desk));
            same("operation/invalidCallID", gateway.refused("HoldCall", "callToBeHeld", "1-" + call + "@" + desk));
            // Held there, it may be taken up here.
            gateway.does("HoldCall", "callToBeHeld", "1-" + call + "@" + home);
            gateway.expect(second, "Held " + home + " hold normal");
            gateway.expectSilence(first);
            office.does("unhold", call, "5101;", "SEP000000005101");
            gateway.expect(first, "Delivered " + desk + " alerting newCall", "Established " + desk + " connected normal");
            gateway.expect(second, "Diverted " + home + " null callPickup");
            gateway.does("ClearConnection", "connectionToBeCleared", "1-" + call + "@" + desk);
            gateway.skipTo(first, "ConnectionCleared " + desk + " null normalClearing");
            // A call that begins at one of the phones is nothing to the other one.
            gateway.does("MakeCall", "callingDevice", desk, "calledDirectoryNumber", "5102");
            gateway.expect(first, "ServiceInitiated " + desk + " initiated makeCall");
            gateway.expectSilence(second);
        }
    }

    void a_second_monitor_brings_back_a_line_that_was_dropped_without_a_message() throws Exception {
        try (Office office = new Office("SEP000000005101=5101", "SEP000000005102=5102", "SEP000000005103=5103", "SEP00000000AAAA=5103");
            Gateway gateway = office.gateway()) {
            String desk = "5103;device=SEP000000005103";
            String home = "5103;device=SEP00000000AAAA";
            String dropped = gateway.monitor("5101");
            String atDesk = gateway.monitor(desk);
            String atHome = gateway.monitor(home);
            office.does("drop-observers", "5101;");
            office.does("drop", office.dials("SEP000000005102", "5102;", "5101"));
            // Only a line that has been silent for eight seconds is opened again.
            Thread.sleep(8_500);
            gateway.expectSilence(dropped);
            String renewed = gateway.monitor("5101");
            String call = office.dials("SEP000000005102", "5102;", "5101");
            gateway.expect(renewed, "Delivered 5101 alerting newCall");
            office.does("drop", call);
            // The running monitors of a number notice nothing of its renewal.
            gateway.monitor(desk);
            office.dials("SEP000000005102", "5102;", "5103");
            gateway.expect(atDesk, "Delivered " + desk + " alerting newCall");
            gateway.expect(atHome, "Delivered " + home + " alerting newCall");
        }
    }

    void two_numbers_of_one_phone_are_two_lines() throws Exception {
        try (Office office = new Office("SEP000000005101=5101,5111", "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
            String phone = gateway.monitor("SEP000000005101");
            String second = gateway.monitor("5111;device=sep000000005101");
            office.dials("SEP000000005102", "5102;", "5111");
            gateway.expect(second, "Delivered 5111;device=sep000000005101 alerting newCall");
            gateway.expectSilence(phone);
            gateway.does("MakeCall", "callingDevice", "SEP000000005101", "calledDirectoryNumber", "5199");
            gateway.expect(phone, "ServiceInitiated SEP000000005101 initiated makeCall");
            gateway.expectSilence(second);
            same("operation/invalidDeviceID", gateway.refused("MonitorStart", "monitorObject",
                "<deviceObject>5102;device=SEP000000005101</deviceObject>"));
            contains(office.log(), "the phone has no such line; it has 5101;, 5111;");
        }
    }

    void a_number_in_two_partitions_is_chosen_by_partition() throws Exception {
        String north = "5101;partition=North";
        try (Office office = new Office("SEP00000000AAAA=5101;North", "SEP00000000BBBB=5101;South", "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
            String monitor = gateway.monitor(north);
            String other = gateway.monitor("SEP00000000BBBB;partition=south");
            gateway.does("MakeCall", "callingDevice", north, "calledDirectoryNumber", "5102");
            gateway.expect(monitor, "ServiceInitiated " + north + " initiated makeCall", "Originated " + north + " connected makeCall",
                "Delivered 5102 connected newCall");
            gateway.expectSilence(other);
            same("operation/invalidDeviceID", gateway.refused("MonitorStart", "monitorObject", "<deviceObject>5101</deviceObject>"));
            contains(office.log(), "the number is in several partitions: add ;partition= to the users' table");
        }
    }

    void the_line_follows_a_person_who_logs_in_at_another_phone() throws Exception {
        try (Office office = new Office("SEP00000000AAAA=5501", "SEP00000000BBBB=5502"); Gateway gateway = office.gateway()) {
            String monitor = gateway.monitor("5104");
            gateway.expect(monitor, "OutOfService 5104");
            same("systemResourceAvailibility/deviceOutOfService", gateway.refused("MakeCall", "callingDevice", "5104", "calledDirectoryNumber", "5502"));
            for (String[] phone : new String[][] {{"SEP00000000AAAA", "5502"}, {"SEP00000000BBBB", "5501"}}) {
                office.does("add-line", phone[0], "5104;");
                // The gateway begins a new monitor and takes a snapshot.
                gateway.expect(monitor, "BackInService 5104", "MonitorStop");
                monitor = gateway.monitor("5104");
                String call = gateway.does("MakeCall", "callingDevice", "5104", "calledDirectoryNumber", phone[1]).replaceFirst("5104$", "");
                gateway.expect(monitor, "ServiceInitiated 5104 initiated makeCall", "Originated 5104 connected makeCall",
                    "Delivered " + phone[1] + " connected newCall");
                gateway.does("ClearConnection", "connectionToBeCleared", call + "@5104");
                gateway.skipTo(monitor, "ConnectionCleared 5104 null normalClearing");
                office.does("remove-line", phone[0], "5104;");
                gateway.expect(monitor, "OutOfService 5104");
            }
        }
    }

    void a_phone_that_is_unplugged_is_out_of_service_until_it_is_back() throws Exception {
        try (Office office = new Office("SEP000000005101=5101", "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
            String monitor = gateway.monitor("5101");
            office.does("unplug", "SEP000000005101");
            gateway.expect(monitor, "OutOfService 5101");
            office.does("plug", "SEP000000005101");
            gateway.expect(monitor, "BackInService 5101", "MonitorStop");
            monitor = gateway.monitor("5101");
            gateway.does("MonitorStop", "monitorCrossRefID", monitor);
            same("operation/invalidMonitorCrossRefID", gateway.refused("MonitorStop", "monitorCrossRefID", monitor));
        }
    }

    void the_first_line_of_a_phone_that_is_off_is_chosen_when_it_registers() throws Exception {
        String phone = "SEP000000005106";
        try (Office office = new Office(phone + "=5106,5196,5186", "SEP000000005102=5102")) {
            office.does("unplug", phone);
            try (Gateway gateway = office.gateway()) {
                String monitor = gateway.monitor(phone);
                gateway.expect(monitor, "OutOfService " + phone);
                office.does("plug", phone);
                gateway.expect(monitor, "BackInService " + phone, "MonitorStop");
                gateway.dials(phone, "5102");
                same("1001[5106;, 5102;] ", office.does("calls"));
            }
        }
    }

    void a_line_that_the_library_has_failed_to_open_is_opened_again() throws Exception {
        try (Office office = new Office("SEP000000005101=5101"); Gateway gateway = office.gateway()) {
            office.does("fail-next-opening", "SEP000000005101");
            String monitor = gateway.monitor("5101");
            gateway.expect(monitor, "OutOfService 5101");
            gateway.expect(monitor, "BackInService 5101", "MonitorStop");
        }
    }

    void an_e164_number_is_found_in_both_spellings() throws Exception {
        for (String inCucm : new String[] {"\\+14255550101", "+14255550101"}) {
            try (Office office = new Office("SEP000000005101=" + inCucm, "SEP000000005102=5102"); Gateway gateway = office.gateway()) {
                String bob = gateway.monitor("5102");
                for (String name : new String[] {"+14255550101", "\\+14255550101", "+14255550101;device=SEP000000005101"}) {
                    String call = gateway.dials(name, "5102");
                    gateway.expect(bob, "Delivered 5102 alerting newCall");
                    same("+14255550101", gateway.device(bob, "Delivered", "callingDevice"));
                    office.does("drop", call.replace("1-", ""));
                    gateway.skipTo(bob, "ConnectionCleared 5102 null normalClearing");
                }
            }
        }
    }
}
