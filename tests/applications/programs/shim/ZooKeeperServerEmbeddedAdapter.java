package org.apache.curator.test;

import java.util.Properties;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import shim.ExternalServer;

/** Shadows the class with which Curator's tests start a server. */
public class ZooKeeperServerEmbeddedAdapter implements ZooKeeperMainFace {
    private volatile ExternalServer server;
    private volatile int port;

    @Override
    public void start(QuorumPeerConfigBuilder builder) {
        try {
            Properties settings = builder.buildProperties();
            port = Integer.parseInt(settings.getProperty("clientPort"));
            if (port == 0) {
                port = InstanceSpec.getRandomPort();
            }
            settings.setProperty("clientPort", String.valueOf(port));
            settings.putIfAbsent("reconfigEnabled", String.valueOf(QuorumPeerConfig.isReconfigEnabled()));
            server = new ExternalServer(settings);
        } catch (Exception error) {
            throw new FailedServerStartException(error);
        }
    }

    @Override
    public int getClientPort() {
        return port;
    }

    @Override
    public void kill() {
        if (server != null) {
            server.kill();
        }
    }

    @Override
    public void close() {
        if (server != null) {
            server.stop();
        }
    }
}
