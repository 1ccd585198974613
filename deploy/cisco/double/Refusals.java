package lyncpin.cucm;

import com.cisco.jtapi.extensions.CiscoJtapiException;
import javax.telephony.InvalidArgumentException;
import javax.telephony.InvalidPartyException;
import javax.telephony.InvalidStateException;
import javax.telephony.MethodNotSupportedException;
import javax.telephony.PlatformException;
import javax.telephony.PrivilegeViolationException;

/** The library's own exceptions: JTAPI's, with Cisco's error code. */
final class Refusals {
    private Refusals() {}

    static Exception of(String exception, int code, String text) {
        return switch (exception) {
            case "InvalidArgumentException" -> new WrongArgument(code, text);
            case "InvalidPartyException" -> new WrongParty(code, text);
            case "InvalidStateException" -> new WrongState(code, text);
            case "MethodNotSupportedException" -> new MethodNotSupportedException(text);
            case "PrivilegeViolationException" -> new PrivilegeViolationException(text);
            default -> new Platform(code, text);
        };
    }

    private interface Coded extends CiscoJtapiException {
        @Override
        default String getErrorName() {
            return "CTIERR_" + Integer.toHexString(getErrorCode() & 0xFFF).toUpperCase(java.util.Locale.ROOT);
        }

        @Override
        default String getErrorDescription() {
            return ((Exception) this).getMessage();
        }
    }

    private static final class WrongArgument extends InvalidArgumentException implements Coded {
        private static final long serialVersionUID = 1;
        private final int code;

        WrongArgument(int code, String text) {
            super(text);
            this.code = code;
        }

        @Override
        public int getErrorCode() {
            return code;
        }
    }

    private static final class WrongParty extends InvalidPartyException implements Coded {
        private static final long serialVersionUID = 1;
        private final int code;

        WrongParty(int code, String text) {
            super(text);
            this.code = code;
        }

        @Override
        public int getErrorCode() {
            return code;
        }
    }

    private static final class WrongState extends InvalidStateException implements Coded {
        private static final long serialVersionUID = 1;
        private final int code;

        WrongState(int code, String text) {
            super(text);
            this.code = code;
        }

        @Override
        public int getErrorCode() {
            return code;
        }
    }

    private static final class Platform extends PlatformException implements Coded {
        private static final long serialVersionUID = 1;
        private final int code;

        Platform(int code, String text) {
            super(text);
            this.code = code;
        }

        @Override
        public int getErrorCode() {
            return code;
        }
    }
}
