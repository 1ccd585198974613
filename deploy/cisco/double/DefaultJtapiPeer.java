import com.cisco.jtapi.extensions.CiscoJtapiPeer;
import com.cisco.jtapi.extensions.CiscoJtapiProperties;
import javax.telephony.Provider;
import lyncpin.cucm.DoubleProvider;

/** Where JTAPI looks for a provider when none is named. */
public final class DefaultJtapiPeer implements CiscoJtapiPeer {
    private int openWithinS = 200;

    /** A copy: it counts when it is set. Only the limit for opening the provider has an effect. */
    public static final class Properties implements CiscoJtapiProperties {
        private int openWithinS = 200;

        @Override public void setProviderOpenRequestTimeout(int seconds) { openWithinS = seconds; }
        @Override public void setJavaSocketConnectTimeout(int seconds) { }
        @Override public void setDesiredServerHeartbeatInterval(int seconds) { }
        @Override public void setCtiRequestTimeout(int seconds) { }
        @Override public void setJtapiPostConditionTimeout(int seconds) { }
        @Override public void setUseFileTrace(boolean on) { }
    }

    @Override
    public CiscoJtapiProperties getJtapiProperties() {
        return new Properties();
    }

    @Override
    public void setJtapiProperties(CiscoJtapiProperties properties) {
        openWithinS = ((Properties) properties).openWithinS;
    }

    @Override
    public Provider getProvider(String text) {
        return DoubleProvider.open(text, openWithinS);
    }
}
