package lyncpin.cisco;

import javax.telephony.events.Ev;

/** EventCause of ECMA-323 for an event of CUCM: its feature reason first, then its call clearing cause. */
final class Causes {
    /** CiscoFeatureReason. */
    static final int TRANSFER = 2;
    static final int FORWARD_NO_ANSWER = 3;
    static final int FORWARD_BUSY = 4;
    static final int FORWARD_ALL = 5;
    static final int REDIRECT = 6;
    static final int BLIND_TRANSFER = 7;
    private static final int CONFERENCE = 9;
    private static final int NO_FEATURE = 12;
    private static final int IMMEDIATE_DIVERT = 21;
    /** Causes of CiscoCallEv. */
    private static final int CTIMANAGER_FAILURE = 507;
    private static final int CALLMANAGER_FAILURE = 508;
    private static final int SIP_COMPLETED_ELSEWHERE = 0xA500001F;

    private Causes() {}

    static int reason(Ev event) {
        return Cisco.is(event, "CiscoCallEv") ? Cisco.number(event, "CiscoCallEv.getCiscoFeatureReason") : 0;
    }

    static int cause(Ev event) {
        return Cisco.is(event, "CiscoCallEv") ? Cisco.number(event, "CiscoCallEv.getCiscoCause") : 0;
    }

    /** A server has failed. That does not end a call, because the phones exchange its audio directly. */
    static boolean isLossOfControl(Ev event) {
        return cause(event) == CTIMANAGER_FAILURE || cause(event) == CALLMANAGER_FAILURE;
    }

    /** A line or a phone is out of service only because the library has lost CTIManager. */
    static boolean isLossOfCtiManager(Ev event) {
        return Cisco.is(event, "CiscoOutOfServiceEv")
            && Integer.valueOf(event.getCause()).equals(Cisco.constant("CiscoOutOfServiceEv", "CAUSE_CTIMANAGER_FAILURE"));
    }

    /** Neither a cause nor a feature. */
    static boolean isUnexplained(Ev event) {
        return cause(event) == 0 && !hasFeature(event);
    }

    static boolean hasFeature(Ev event) {
        return reason(event) != NO_FEATURE && reason(event) != 0;
    }

    /** The library reports a blind transfer with either reason. */
    static boolean isTransfer(int reason) {
        return reason == TRANSFER || reason == BLIND_TRANSFER;
    }

    /** A merge of two calls may follow an ending with this reason. */
    static boolean mayJoin(int reason) {
        return isTransfer(reason) || reason == CONFERENCE;
    }

    /** The cause of Q.850. The library's causes for SIP use the highest byte, and have it in the lowest. */
    private static int q850(int cause) {
        return cause >>> 24 == 0 ? cause : cause & 0xFF;
    }

    /** The call goes on somewhere else. */
    static boolean isDiversion(int reason) {
        return (reason >= FORWARD_NO_ANSWER && reason <= REDIRECT) || reason == IMMEDIATE_DIVERT;
    }

    /** {@code usual}: when nothing is out of the ordinary. */
    static String word(Ev event, String usual) {
        if (cause(event) == SIP_COMPLETED_ELSEWHERE) {
            return "multipleAlerting";
        }
        String feature = switch (reason(event)) {
            case TRANSFER -> "transfer";
            case FORWARD_NO_ANSWER -> "callForwardNoAnswer";
            case FORWARD_BUSY -> "callForwardBusy";
            case FORWARD_ALL -> "callForwardImmediate";
            case REDIRECT -> "redirected";
            case BLIND_TRANSFER -> "singleStepTransfer";
            case CONFERENCE -> "conference";
            case 10 -> "park";
            case 11, 16 -> "callPickup";
            case 15 -> "recall";
            case 20 -> "intrude";
            case 23 -> "pathReplacement";
            default -> null;
        };
        if (feature != null) {
            return feature;
        }
        return switch (q850(cause(event))) {
            case 1 -> "numberUnallocated";
            case 2, 3 -> "destNotObtainable";
            case 17 -> "busy";
            case 18, 19 -> "callNotAnswered";
            case 20, 27 -> "destOutOfOrder";
            case 21 -> "callCancelled";
            case 26 -> "multipleAlerting";
            case 28 -> "invalidNumberFormat";
            case 34, 44 -> "trunksBusy";
            case 38 -> "networkOutOfOrder";
            case 41, 42 -> "networkCongestion";
            case 47, 125 -> "resourcesNotAvailable";
            default -> usual;
        };
    }
}
