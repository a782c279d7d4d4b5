import java.util.*;
import org.apache.helix.HelixAdmin;
import org.apache.helix.manager.zk.ZKHelixAdmin;
import org.apache.helix.manager.zk.ZKHelixDataAccessor;
import org.apache.helix.manager.zk.ZkBaseDataAccessor;
import org.apache.helix.model.*;

/** Each piece of work is a resource. It counts while the external view has exactly one master for it, on a live participant. */
public class HelixDriver {
    static final String CLUSTER = "work";
    static HelixAdmin admin;
    static ZKHelixDataAccessor data;

    public static void main(String[] arguments) throws Exception {
        admin = new ZKHelixAdmin(arguments[0]);
        data = new ZKHelixDataAccessor(CLUSTER, new ZkBaseDataAccessor<>(arguments[0]));
        Driver.serve((command, argument) -> switch (command) {
            case "create" -> create(argument.split(","));
            case "write" -> write(argument);
            case "read" -> admin.getResourcesInCluster(CLUSTER).stream().filter(HelixDriver::hasOneMaster).toList();
            case "active" -> data.<LiveInstance>getProperty(data.keyBuilder().controllerLeader()).getInstanceName();
            default -> throw new IllegalArgumentException(command);
        });
    }

    static Object create(String[] participants) {
        admin.addCluster(CLUSTER);
        admin.addStateModelDef(CLUSTER, "MasterSlave", MasterSlaveSMD.build());
        for (String participant : participants) {
            admin.addInstance(CLUSTER, InstanceConfig.toInstanceConfig(participant));
        }
        return null;
    }

    static Object write(String resource) throws Exception {
        admin.addResource(CLUSTER, resource, 1, "MasterSlave", "SEMI_AUTO");
        admin.rebalance(CLUSTER, resource, 2);
        for (int attempt = 0; attempt < 100; attempt++) {
            if (hasOneMaster(resource)) {
                return null;
            }
            Thread.sleep(300);
        }
        throw new IllegalStateException("the resource has no master");
    }

    static boolean hasOneMaster(String resource) {
        ExternalView view = admin.getResourceExternalView(CLUSTER, resource);
        Map<String, String> states = view == null ? null : view.getStateMap(resource + "_0");
        return states != null && Collections.frequency(states.values(), "MASTER") == 1
            && data.getChildNames(data.keyBuilder().liveInstances()).containsAll(states.keySet());
    }
}
