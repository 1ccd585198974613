package lyncpin.cisco;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.telephony.JtapiPeer;
import javax.telephony.JtapiPeerFactory;
import javax.telephony.Provider;

/**
 * A log-in at CUCM. That of the link outlasts connections of the gateway, so that their number does not decide how often CUCM is asked. After
 * a failure the process rests, then exits, and the next process tries again.
 */
final class Login {
    /** Why a log-in has failed, with the longest rest after it. */
    enum Fault {
        /** CUCM has not judged the account. The rest ends as soon as the gateway has the reason. */
        UNREACHABLE(15),
        /** The password was not the reason. */
        REFUSED(60),
        /** CUCM counts wrong passwords and locks the account. The rest is longer than the usual time after which it resets the count. */
        PASSWORD(3_600);

        final long restS;

        Fault(long restS) {
            this.restS = restS;
        }
    }

    /** The message is the operator's sentence. */
    static final class Failed extends Exception {
        private static final long serialVersionUID = 1;
        final Fault fault;

        Failed(Fault fault, String message) {
            super(message);
            this.fault = fault;
        }
    }

    private static final long POLL_MS = 500;

    private final Settings settings;
    private final CompletableFuture<Provider> provider = new CompletableFuture<>();
    private volatile boolean isExplained;

    Login(Settings settings) {
        this.settings = settings;
    }

    /** Logs in. After a failure it returns false, when the rest is over. */
    boolean run() throws InterruptedException {
        List<Long> changedAt = settings.changedAt();
        Fault fault;
        try {
            JtapiPeer peer = JtapiPeerFactory.getJtapiPeer(null);
            tune(peer);
            provider.complete(peer.getProvider(settings.ctimanager() + ";login=" + settings.user() + ";passwd=" + settings.password()
                + ";appinfo=lyncpin"));
            return true;
        } catch (Exception why) {
            Failed failed = Failures.login(settings, why);
            fault = failed.fault;
            Log.error(failed.getMessage());
            if (fault != Fault.UNREACHABLE) {
                Log.info("the next log-in is tried in " + fault.restS / 60 + " min" + (fault == Fault.PASSWORD ? ", so that CUCM does not lock the account" : "")
                    + "; at once if you save " + settings.passwordFile() + " or restart this service");
            }
            provider.completeExceptionally(failed);
        }
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(fault.restS);
        while (until - System.nanoTime() > 0 && settings.changedAt().equals(changedAt)) {
            Thread.sleep(POLL_MS);
        }
        return false;
    }

    /** CUCM's answer; null if there is none within this time. */
    Provider await(long ms) throws Failed, InterruptedException {
        try {
            return provider.get(ms, TimeUnit.MILLISECONDS);
        } catch (TimeoutException later) {
            return null;
        } catch (ExecutionException why) {
            throw (Failed) why.getCause();
        }
    }

    /** Null unless CUCM has accepted the log-in. */
    Provider provider() {
        return provider.isCompletedExceptionally() ? null : provider.getNow(null);
    }

    void logOut() {
        try {
            if (provider() != null) {
                provider().shutdown();
            }
        } catch (RuntimeException why) {
            Log.warn("a log-in cannot be ended: " + why);
        }
    }

    /** The gateway has been sent the reason of the failure. */
    void explained() {
        isExplained = true;
    }

    /** Whether the gateway's next connection needs a new process. Waits this long for CUCM's answer. */
    boolean isUsedUp(long ms) throws InterruptedException {
        try {
            return await(ms) != null;
        } catch (Failed failed) {
            return failed.fault == Fault.UNREACHABLE && isExplained;
        }
    }

    /**
     * CUCM may wait 15 s for further digits before it places a call. The library's traces hold numbers. Without hunt lists, Cisco does not
     * support observing their members. The limit for the log-in stays at the library's 200 s, because it includes listing all phones.
     */
    private static void tune(JtapiPeer peer) {
        try {
            Object properties = Cisco.call(peer, "CiscoJtapiPeer.getJtapiProperties");
            Map<String, Object> wanted = Map.of("setJavaSocketConnectTimeout", 5, "setDesiredServerHeartbeatInterval", 5, "setCtiRequestTimeout", 20,
                "setJtapiPostConditionTimeout", 20, "setUseFileTrace", false, "setHuntListEnabled", true);
            for (Method method : Cisco.type("CiscoJtapiProperties").getMethods()) {
                if (method.getParameterCount() == 1 && wanted.containsKey(method.getName())) {
                    method.invoke(properties, wanted.get(method.getName()));
                }
            }
            Cisco.call(peer, "CiscoJtapiPeer.setJtapiProperties", properties);
        } catch (Exception why) {
            Log.warn("the library keeps its own settings: " + why);
        }
    }
}
