package lyncpin.cisco;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Cisco's own part of the library, called by name. The build needs no file of Cisco's that way, signatures may differ between releases, and
 * a library that lacks something is found when the program starts.
 */
final class Cisco {
    private static final String PACKAGE = "com.cisco.jtapi.extensions.";
    /**
     * Every interface, with the methods that are called and the number or the types of their parameters. An old library may lack those with a
     * question mark: no object is of such a type, and {@link #get} returns null for such a method.
     */
    private static final String[][] MEMBERS = {
        {"CiscoJtapiPeer", "getJtapiProperties/0", "setJtapiProperties/1"},
        {"CiscoJtapiProperties"},
        {"CiscoProvider", "getAddresses/1", "createTerminal/1"},
        {"CiscoAddress", "getPartition/0", "getButtonPosition/1", "?isRestricted/1", "?getAddressCallInfo/1"},
        {"?CiscoAddressCallInfo", "getNumActiveCalls/0", "getNumCallsOnHold/0"},
        {"?CiscoIntercomAddress"},
        {"CiscoTerminal", "getDNDStatus/0", "setDNDStatus/1", "getFilter/0", "setFilter/1", "?isRegistered/0", "?isRestricted/0", "?getType/0"},
        {"CiscoTermEvFilter", "setDNDChangedEvFilter/1"},
        {"CiscoCall", "getCallID/0", "getCurrentCallingAddress/0", "getCurrentCalledAddress/0", "getCurrentCallingAddressPI/0",
            "?getGlobalizedCallingParty/0", "?getCurrentCallingPartyDisplayName/0", "?getCurrentCallingDisplayNamePI/0"},
        {"CiscoCallID", "getCallManagerID/0", "getGlobalCallID/0"},
        {"CiscoConnection", "setRequestController/1", "redirect/String,int,int,int"},
        {"?CiscoHuntConnection"},
        {"CiscoJtapiException", "getErrorCode/0", "getErrorName/0", "getErrorDescription/0"},
        {"CiscoCallEv", "getCiscoCause/0", "getCiscoFeatureReason/0"},
        {"CiscoTransferStartEv", "getTransferredCall/0", "getFinalCall/0", "getTransferControllerAddress/0"},
        {"CiscoTransferEndEv", "getTransferredCall/0", "getFinalCall/0", "isSuccess/0"},
        {"CiscoConferenceStartEv", "getConferencedCall/0", "getFinalCall/0", "getConferenceControllerAddress/0"},
        {"CiscoConferenceEndEv", "getConferencedCall/0", "getFinalCall/0", "isSuccess/0"},
        {"CiscoCallChangedEv", "getOriginalCall/0", "getSurvivingCall/0"},
        {"?CiscoOutOfServiceEv"},
        {"CiscoAddrInServiceEv", "getTerminal/0"},
        {"CiscoAddrOutOfServiceEv", "getTerminal/0"},
        {"CiscoAddrCreatedEv", "getAddress/0"},
        {"CiscoAddrRemovedEv", "getAddress/0"},
        {"CiscoAddrAddedToTerminalEv", "getAddress/0"},
        {"CiscoAddrRemovedFromTerminalEv", "getAddress/0"},
        {"CiscoTermCreatedEv", "getTerminal/0"},
        {"CiscoTermRemovedEv", "getTerminal/0"},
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
            String name = name(members[0]);
            try {
                Class<?> type = Class.forName(PACKAGE + name, false, loader);
                types.put(name, type);
                for (int at = 1; at < members.length; at++) {
                    Method method = method(type, members[at].replace("?", ""));
                    if (method == null && !members[at].startsWith("?")) {
                        missing.add(name + "." + name(members[at]));
                    }
                    methods.put(name + "." + name(members[at]), method);
                }
            } catch (ClassNotFoundException | LinkageError why) {
                if (!members[0].startsWith("?")) {
                    missing.add(name);
                }
            }
        }
        return missing;
    }

    private static String name(String member) {
        return member.replaceAll("^\\?|/.*", "");
    }

    private static Method method(Class<?> type, String member) {
        for (Method method : type.getMethods()) {
            String types = Arrays.stream(method.getParameterTypes()).map(Class::getSimpleName).collect(Collectors.joining(","));
            if (member.equals(method.getName() + "/" + method.getParameterCount()) || member.equals(method.getName() + "/" + types)) {
                return method;
            }
        }
        return null;
    }

    static Class<?> type(String name) {
        return TYPES.get(name);
    }

    static boolean is(Object object, String type) {
        return TYPES.containsKey(type) && TYPES.get(type).isInstance(object);
    }

    /** A constant of a type that the library has; null if it lacks the constant. */
    static Object constant(String type, String name) {
        try {
            return TYPES.get(type).getField(name).get(null);
        } catch (ReflectiveOperationException why) {
            return null;
        }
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
