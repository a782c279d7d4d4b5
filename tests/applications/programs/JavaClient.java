import java.util.*;
import java.util.concurrent.*;
import org.apache.zookeeper.*;

/** The program that rig/client_library.py describes, with only the calls that ZooKeeper 3.4 has. */
public class JavaClient {
    static final ConcurrentMap<String, CompletableFuture<Void>> reported = new ConcurrentHashMap<>();
    static ZooKeeper client;

    public static void main(String[] arguments) throws Exception {
        CountDownLatch connected = new CountDownLatch(1);
        client = new ZooKeeper(arguments[0], 20_000, event -> {
            if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                connected.countDown();
            }
            if (event.getState() == Watcher.Event.KeeperState.Expired) {
                Runtime.getRuntime().halt(3);
            }
        });
        // On a busy machine, the first TLS handshake of a new JVM can outlast the timeout of one attempt to connect.
        connected.await();
        if (!arguments[1].equals("driver")) {
            lock();
            announce(arguments[1]);
            Thread.currentThread().join();
        }
        watch();
        Driver.serve((command, argument) -> switch (command) {
            case "write" -> write(argument);
            case "read" -> client.getChildren("/work", false);
            case "active" -> new String(client.getData("/holder", false, null));
            case "burst" -> burst(Integer.parseInt(argument));
            default -> throw new IllegalArgumentException(command);
        });
    }

    static void lock() throws Exception {
        String own = client.create("/lock/", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
        Semaphore changes = new Semaphore(0);
        Watcher watcher = event -> changes.release(event.getType() == Watcher.Event.EventType.None ? 0 : 1);
        while (true) {
            try {
                if (own.endsWith(Collections.min(client.getChildren("/lock", watcher)))) {
                    return;
                }
                changes.acquire();
            } catch (KeeperException.ConnectionLossException error) {
                error.printStackTrace();
            }
        }
    }

    static void announce(String name) throws Exception {
        while (true) {
            try {
                client.create("/holder", name.getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                return;
            } catch (KeeperException.ConnectionLossException error) {
                error.printStackTrace();
            } catch (KeeperException.NodeExistsException error) {
                if (client.exists("/holder", false).getEphemeralOwner() == client.getSessionId()) {
                    return;
                }
                throw error;
            }
        }
    }

    /** Only the watch's own event renews it, so a watch that is lost in a failover stays lost. */
    static void watch() {
        Watcher watcher = event -> {
            if (event.getType() != Watcher.Event.EventType.None) {
                watch();
            }
        };
        client.getChildren("/work", watcher, (AsyncCallback.ChildrenCallback) (code, path, context, children) -> {
            if (code == KeeperException.Code.CONNECTIONLOSS.intValue()) {
                watch();
            } else if (code == 0) {
                children.forEach(child -> report(child).complete(null));
            }
        }, null);
    }

    static CompletableFuture<Void> report(String child) {
        return reported.computeIfAbsent(child, key -> new CompletableFuture<>());
    }

    static Object write(String number) throws Exception {
        client.create("/work/" + number, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        return report(number).get(30, TimeUnit.SECONDS);
    }

    static Object burst(int count) throws Exception {
        BlockingQueue<Integer> codes = new LinkedBlockingQueue<>();
        for (int i = 0; i < count; i++) {
            client.getData("/slow", false, (code, path, context, data, stat) -> codes.add(code), null);
        }
        for (int i = 0; i < count; i++) {
            int code = codes.take();
            if (code != 0) {
                throw KeeperException.create(KeeperException.Code.get(code));
            }
        }
        return null;
    }
}
