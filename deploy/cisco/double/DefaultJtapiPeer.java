import com.cisco.jtapi.extensions.CiscoJtapiPeer;
import com.cisco.jtapi.extensions.CiscoJtapiProperties;
import javax.telephony.Provider;
import lyncpin.cucm.DoubleProvider;

/** Where JTAPI looks for a provider when none is named. */
public final class DefaultJtapiPeer implements CiscoJtapiPeer {
    private Properties inUse = new Properties();

    /** A copy: it counts when it is set. */
    public static final class Properties implements CiscoJtapiProperties {
        private int openWithinS = 200;
        private int effectWithinS = 15;
        private boolean hasHuntLists;

        @Override public void setProviderOpenRequestTimeout(int seconds) { openWithinS = seconds; }
        @Override public void setJavaSocketConnectTimeout(int seconds) { }
        @Override public void setDesiredServerHeartbeatInterval(int seconds) { }
        @Override public void setCtiRequestTimeout(int seconds) { }
        @Override public void setJtapiPostConditionTimeout(int seconds) { effectWithinS = seconds; }
        @Override public void setHuntListEnabled(boolean on) { hasHuntLists = on; }
        @Override public void setUseFileTrace(boolean on) { }
    }

    @Override
    public CiscoJtapiProperties getJtapiProperties() {
        return new Properties();
    }

    @Override
    public void setJtapiProperties(CiscoJtapiProperties properties) {
        inUse = (Properties) properties;
    }

    @Override
    public Provider getProvider(String text) {
        return DoubleProvider.open(text, inUse.openWithinS, inUse.effectWithinS, inUse.hasHuntLists);
    }
}
