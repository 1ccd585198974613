package lyncpin.cisco;

import javax.telephony.InvalidArgumentException;
import javax.telephony.InvalidPartyException;
import javax.telephony.InvalidStateException;
import javax.telephony.MethodNotSupportedException;
import javax.telephony.PrivilegeViolationException;
import javax.telephony.ResourceUnavailableException;

/** The library's exceptions, as CSTA errors for clients and as sentences for operators. */
final class Failures {
    /** Cisco's error codes are this and a number below 0x1000. */
    private static final int BASE = 0x8CCC0000;
    private static final int DESTINATION_UNKNOWN = 0x8EEE0001;
    private static final int DESTINATION_BUSY = 0x8EEE0002;
    /** The library's own codes for a connection that has failed, and for one without an answer. */
    private static final int PROVIDER_CLOSED = 0xDEADBEEF;
    private static final int PROTOCOL_TIMEOUT = 0xBEEFBEEF;

    private Failures() {}

    /** The requested state exists already: no failure. */
    static boolean isAlreadySo(Exception why) {
        return code(why) == BASE + 0x73;
    }

    /** CUCM has refused to redirect the call in its present state, and nothing has happened. */
    static boolean isWrongState(Exception why) {
        return why instanceof InvalidStateException || code(why) == BASE + 0x3A;
    }

    /** The CSTA error of a failed service. */
    static Refused refused(String service, Exception why) {
        if (why instanceof Refused refused) {
            return refused;
        }
        Refused refused = byCode(service, code(why));
        if (refused == null) {
            refused = byClass(service, why);
        }
        boolean needsCode = code(why) >= BASE + 0xCA && code(why) <= BASE + 0xCE;
        Log.warn(service + " failed: " + words(why) + "; answered " + refused.getMessage()
            + (needsCode ? ". The route pattern demands an authorisation or client matter code, which only the phone can send" : ""));
        return refused;
    }

    private static Refused byCode(String service, int code) {
        if (code == DESTINATION_BUSY) {
            return Refused.resource("resourceBusy");
        }
        if (code == DESTINATION_UNKNOWN) {
            return destination(service);
        }
        if ((code & 0xFFFFF000) != BASE) {
            return null;
        }
        return switch (code - BASE) {
            case 0x05, 0x22 -> Refused.operation("invalidDeviceID");
            case 0x06 -> Refused.operation("invalidCallingDeviceID");
            case 0x04, 0x1D, 0x94 -> Refused.operation("invalidCallID");
            case 0x09, 0x0A, 0x3A, 0x45 -> wrongState(service);
            case 0x70, 0x07 -> Refused.state("connectedCallExists");
            case 0x0F, 0x11, 0x0E, 0x7A -> Refused.state("generic");
            case 0x0B, 0x34, 0x74, 0xCA, 0xCB, 0xCC, 0xCD, 0xCE -> destination(service);
            case 0x0D, 0x3F -> Refused.resource("resourceBusy");
            case 0x18, 0xD2, 0xD3 -> Refused.operation("privilegeViolationSpecifiedDevice");
            case 0x76, 0x77 -> Refused.resource("deviceOutOfService");
            case 0x17, 0x61, 0x64 -> Refused.resource("resourceOutOfService");
            case 0x46, 0x49 -> Refused.resource("conferenceMemberLimitExceeded");
            case 0xC4, 0x47 -> Refused.resource("resourceLimitExceeded");
            case 0x48, 0x87, 0x4F, 0xCF -> Refused.resource("internalResourceBusy");
            case 0x99 -> Refused.operation("serviceNotSupported");
            default -> null;
        };
    }

    private static Refused byClass(String service, Exception why) {
        if (why instanceof InvalidStateException) {
            return wrongState(service);
        } else if (why instanceof InvalidPartyException) {
            return destination(service);
        } else if (why instanceof InvalidArgumentException) {
            return Refused.operation("invalidDeviceID");
        } else if (why instanceof PrivilegeViolationException) {
            return Refused.operation("privilegeViolationSpecifiedDevice");
        } else if (why instanceof ResourceUnavailableException) {
            return Refused.resource("resourceLimitExceeded");
        } else if (why instanceof MethodNotSupportedException) {
            return Refused.operation("serviceNotSupported");
        }
        // It may have happened all the same: events will show it.
        return Refused.operation("generic");
    }

    private static Refused wrongState(String service) {
        return Refused.state(service.equals("AnswerCall") ? "noCallToAnswer" : "invalidConnectionState");
    }

    private static Refused destination(String service) {
        return Refused.operation(switch (service) {
            case "SetForwarding" -> "invalidForwardingDestination";
            case "DeflectCall", "SingleStepTransferCall" -> "invalidDestination";
            default -> "invalidCalledDeviceID";
        });
    }

    /** Why CUCM does not let the program in, with the remedy. */
    static Login.Failed login(Settings settings, Exception why) {
        String user = "the application user \"" + settings.user() + "\"";
        boolean isSilent = code(why) == PROVIDER_CLOSED || code(why) == PROTOCOL_TIMEOUT;
        String known = switch (code(why) - BASE) {
            case 0x60 -> "CUCM does not accept the name or the password of " + user + ": correct user or password_file";
            case 0x5F -> user + " may not use CTI: add it to the access control group \"Standard CTI Enabled\" in CUCM";
            case 0x11D, 0x11E -> "the password of " + user + " has expired: set a new one in CUCM, with a credential policy without expiry";
            case 0x11F -> user + " is locked in CUCM after wrong passwords: unlock it there, and check password_file";
            case 0x145 -> user + " is disabled in CUCM: enable it there";
            case 0xD0, 0xD1 -> user + " has a role for secure connections only: remove \"Standard CTI Secure Connection\" from it";
            case 0x75 -> "CUCM took too long to check the password of " + user + ": look at its directory service";
            case 0x01 -> "CUCM took too long to list the phones of " + user + ": look at its load";
            case 0x50 -> "jtapi.jar is newer than CUCM: take the one from that CUCM's own Application > Plugins";
            case 0x47 -> "CUCM has no CTI connection left: raise the limit, or close those of other applications";
            default -> isSilent
                ? "no CTIManager answers at " + settings.ctimanager() + ", port 2748: check the address, the firewall, and that the service "
                    + "Cisco CTIManager runs there"
                : "CUCM does not let " + user + " in";
        };
        Login.Fault fault = switch (code(why) - BASE) {
            case 0x60, 0x11D, 0x11E, 0x11F -> Login.Fault.PASSWORD;
            case 0x01 -> Login.Fault.UNREACHABLE;
            default -> isSilent ? Login.Fault.UNREACHABLE : Login.Fault.REFUSED;
        };
        return new Login.Failed(fault, known + " (" + words(why) + ")");
    }

    /** In the library's words. */
    static String words(Exception why) {
        if (!Cisco.is(why, "CiscoJtapiException")) {
            return why.toString();
        }
        String name = Cisco.get(why, "CiscoJtapiException.getErrorName");
        return name + " 0x" + Integer.toHexString(code(why)) + ": " + why.getMessage();
    }

    private static int code(Exception why) {
        return Cisco.is(why, "CiscoJtapiException") ? Cisco.number(why, "CiscoJtapiException.getErrorCode") : 0;
    }
}
