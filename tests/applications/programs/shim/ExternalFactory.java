package shim;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Properties;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** ZooKeeper's tests start their server through the class in zookeeper.serverCnxnFactory. This one starts a process instead. */
public class ExternalFactory extends NIOServerCnxnFactory {
    private final Properties settings = new Properties();
    private ExternalServer server;

    @Override
    public void configure(InetSocketAddress address, int maxClientConnections, int backlog, boolean secure) {
        settings.setProperty("clientPort", String.valueOf(address.getPort()));
        settings.setProperty("maxClientCnxns", String.valueOf(maxClientConnections));
    }

    @Override
    public void startup(ZooKeeperServer embedded, boolean start) throws IOException, InterruptedException {
        settings.setProperty("dataDir", new File(embedded.getTxnLogFactory().getSnapDir().getParentFile(), "external").getPath());
        settings.setProperty("tickTime", String.valueOf(embedded.getTickTime()));
        server = new ExternalServer(settings);
    }

    @Override
    public void shutdown() {
        if (server != null) {
            server.stop();
        }
    }
}
