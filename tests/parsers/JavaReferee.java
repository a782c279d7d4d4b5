import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.HexFormat;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;

/**
 * Reads each file of a folder with the reader of Java or ZooKeeper that its suffix names. It writes the result to FILE.java-result:
 * "refused", or one line KEY=VALUE for each entry, both in hexadecimal.
 */
public final class JavaReferee {
    private static Map<String, String> readJaas(Path file) throws Exception {
        var result = new TreeMap<String, String>();
        var modules = Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri())).getAppConfigurationEntry("Server");
        if (modules != null) {
            for (var module : modules) {
                module.getOptions().forEach((key, value) -> result.put(key, value.toString()));
            }
        }
        return result;
    }

    private static Map<String, String> readProperties(Path file) throws Exception {
        var properties = new Properties();
        try (var in = Files.newInputStream(file)) {
            properties.load(in);
        }
        var result = new TreeMap<String, String>();
        // ZooKeeper trims both.
        properties.forEach((key, value) -> result.put(key.toString().trim(), value.toString().trim()));
        return result;
    }

    private static Map<String, String> readZooCfg(Path file) throws Exception {
        var config = new QuorumPeerConfig();
        config.parse(file.toString());
        var result = new TreeMap<String, String>();
        result.put("port", String.valueOf(config.getClientPortAddress().getPort()));
        result.put("tick", String.valueOf(config.getTickTime()));
        if (config.isDistributed()) {
            config.getServers().forEach((id, server) -> {
                var address = server.addr.getOne();
                result.put("server." + id, address.getHostString() + ":" + address.getPort() + " " + server.type);
            });
        }
        return result;
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String resultOf(Path file) {
        try {
            var name = file.toString();
            var entries = name.endsWith(".jaas") ? readJaas(file) : name.endsWith(".cfg") ? readZooCfg(file) : readProperties(file);
            var lines = new TreeMap<String, String>();
            entries.forEach((key, value) -> lines.put(hex(key), hex(value)));
            var text = new StringBuilder();
            lines.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
            return text.toString();
        } catch (Exception refusal) {
            return "refused";
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (var files = Files.list(Path.of(arguments[0]))) {
            for (var file : files.toList()) {
                Files.writeString(Path.of(file + ".java-result"), resultOf(file));
            }
        }
    }
}
