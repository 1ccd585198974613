package lyncpin.cisco;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Cisco's own part of the library, called by name. The build needs no file of Cisco's that way, signatures may differ between releases, and
 * a library that lacks something is found when the program starts.
 */
final class Cisco {
    private static final String PACKAGE = "com.cisco.jtapi.extensions.";
    /** Every interface, with the methods that are called. */
    private static final String[][] MEMBERS = {
        {"CiscoJtapiPeer", "getJtapiProperties/0", "setJtapiProperties/1"},
        {"CiscoJtapiProperties"},
        {"CiscoProvider", "getAddress/2", "getAddresses/1", "createTerminal/1"},
        {"CiscoAddress", "getPartition/0", "getButtonPosition/1"},
        {"CiscoTerminal", "getDNDStatus/0", "setDNDStatus/1", "getFilter/0", "setFilter/1"},
        {"CiscoTermEvFilter", "setDNDChangedEvFilter/1"},
        {"CiscoCall", "getCallID/0", "getCallingAddressPI/0"},
        {"CiscoCallID", "getCallManagerID/0", "getGlobalCallID/0"},
        {"CiscoConnection", "setRequestController/1"},
        {"CiscoJtapiException", "getErrorCode/0", "getErrorName/0", "getErrorDescription/0"},
        {"CiscoCallEv", "getCiscoCause/0", "getCiscoFeatureReason/0"},
        {"CiscoTransferStartEv", "getTransferredCall/0", "getFinalCall/0", "getTransferControllerAddress/0"},
        {"CiscoTransferEndEv", "getTransferredCall/0", "getFinalCall/0", "isSuccess/0"},
        {"CiscoConferenceStartEv", "getConferencedCall/0", "getFinalCall/0", "getConferenceControllerAddress/0"},
        {"CiscoConferenceEndEv", "getConferencedCall/0", "getFinalCall/0", "isSuccess/0"},
        {"CiscoCallChangedEv", "getOriginalCall/0", "getSurvivingCall/0"},
        {"CiscoAddrInServiceEv", "getTerminal/0"},
        {"CiscoAddrOutOfServiceEv", "getTerminal/0"},
        {"CiscoAddrAddedToTerminalEv", "getAddress/0", "getTerminal/0"},
        {"CiscoAddrRemovedFromTerminalEv", "getAddress/0", "getTerminal/0"},
        {"CiscoTermInServiceEv"},
        {"CiscoTermOutOfServiceEv"},
        {"CiscoTermDNDStatusChangedEv"},
        {"CiscoAddressObserver"},
        {"CiscoTerminalObserver"},
    };
    private static final Map<String, Class<?>> TYPES = new HashMap<>();
    private static final Map<String, Method> METHODS = new HashMap<>();

    private Cisco() {}

    /** The missing parts of that library. */
    static List<String> missing(ClassLoader loader) {
        return find(loader, new HashMap<>(), new HashMap<>());
    }

    /** To be called once, before anything else, by the class that was loaded together with the library. */
    static void link() {
        find(Cisco.class.getClassLoader(), TYPES, METHODS);
    }

    private static List<String> find(ClassLoader loader, Map<String, Class<?>> types, Map<String, Method> methods) {
        List<String> missing = new ArrayList<>();
        for (String[] members : MEMBERS) {
            try {
                Class<?> type = Class.forName(PACKAGE + members[0], false, loader);
                types.put(members[0], type);
                for (int at = 1; at < members.length; at++) {
                    Method method = method(type, members[at]);
                    if (method == null) {
                        missing.add(members[0] + "." + members[at].replaceFirst("/.*", ""));
                    }
                    methods.put(members[0] + "." + members[at].replaceFirst("/.*", ""), method);
                }
            } catch (ClassNotFoundException | LinkageError why) {
                missing.add(members[0]);
            }
        }
        return missing;
    }

    private static Method method(Class<?> type, String member) {
        for (Method method : type.getMethods()) {
            if (member.equals(method.getName() + "/" + method.getParameterCount())) {
                return method;
            }
        }
        return null;
    }

    static Class<?> type(String name) {
        return TYPES.get(name);
    }

    static boolean is(Object object, String type) {
        return TYPES.get(type).isInstance(object);
    }

    /** Calls {@code Type.method}; what the library throws is thrown on. */
    static Object call(Object target, String member, Object... arguments) throws Exception {
        try {
            return METHODS.get(member).invoke(target, arguments);
        } catch (InvocationTargetException why) {
            if (why.getCause() instanceof Exception cause) {
                throw cause;
            }
            throw why;
        }
    }

    /** As {@link #call}, for getters; null when the library has no answer. */
    @SuppressWarnings("unchecked")
    static <T> T get(Object target, String member, Object... arguments) {
        try {
            return (T) call(target, member, arguments);
        } catch (Exception why) {
            return null;
        }
    }

    /** As {@link #get}, 0 when there is none. */
    static int number(Object target, String member, Object... arguments) {
        Number number = get(target, member, arguments);
        return number == null ? 0 : number.intValue();
    }
}
