package lyncpin.cisco;

import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;

/** The customer's jtapi.jar: judged before anything of it is loaded. */
final class Library {
    private static final String DOWNLOAD = "download the plug-in \"Cisco JTAPI Client for Linux\" in CUCM under Application > Plugins, unpack "
        + "it, and copy its jtapi.jar there";

    private Library() {}

    /** A loader of this program together with that library. */
    static ClassLoader load(Path jar) throws Unusable {
        if (!Files.exists(jar)) {
            throw new Unusable("Cisco's library is missing: " + jar + " does not exist; " + DOWNLOAD);
        }
        if (!Files.isReadable(jar)) {
            throw new Unusable(jar + " cannot be read: the user lyncpin needs read access");
        }
        String title = title(jar);
        try {
            URL own = Library.class.getProtectionDomain().getCodeSource().getLocation();
            ClassLoader loader = new URLClassLoader(new URL[] {own, jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
            List<String> missing = Cisco.missing(loader);
            if (!missing.isEmpty()) {
                throw new Unusable(jar + " (" + title + ") is too old: it lacks " + missing.get(0) + (missing.size() > 1 ? " and "
                    + (missing.size() - 1) + " more" : "") + "; " + DOWNLOAD);
            }
            return loader;
        } catch (MalformedURLException why) {
            throw new Unusable(jar + " cannot be loaded: " + why.getMessage());
        }
    }

    private static String title(Path path) throws Unusable {
        try (JarFile jar = new JarFile(path.toFile())) {
            if (jar.getEntry("javax/telephony/JtapiPeerFactory.class") == null) {
                throw new Unusable(path + " is not Cisco's library: it holds no JTAPI; " + DOWNLOAD);
            }
            if (jar.getEntry("com/cisco/jtapi/extensions/CiscoProvider.class") == null) {
                throw new Unusable(path + " is the JTAPI library of another maker; " + DOWNLOAD);
            }
            Manifest manifest = jar.getManifest();
            Attributes attributes = manifest == null ? new Attributes() : manifest.getMainAttributes();
            return attributes.getValue("Implementation-Title") + " " + attributes.getValue("Implementation-Version");
        } catch (IOException why) {
            throw new Unusable(path + " is damaged (" + why.getMessage() + "); " + DOWNLOAD);
        }
    }
}
