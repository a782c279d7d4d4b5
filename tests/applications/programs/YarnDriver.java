import java.util.List;
import org.apache.hadoop.yarn.api.records.*;
import org.apache.hadoop.yarn.client.api.YarnClient;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.util.RMHAUtils;

/** Each piece of work is a submitted application. It stays in its queue, because there is no NodeManager. */
public class YarnDriver {
    public static void main(String[] arguments) throws Exception {
        YarnConfiguration configuration = new YarnConfiguration();
        YarnClient client = YarnClient.createYarnClient();
        client.init(configuration);
        client.start();
        Driver.serve((command, argument) -> switch (command) {
            case "write" -> submit(client, argument);
            case "read" -> client.getApplications().stream().map(ApplicationReport::getName).toList();
            case "active" -> RMHAUtils.findActiveRMHAId(configuration);
            default -> throw new IllegalArgumentException(command);
        });
    }

    /** Returns once the ResourceManager has stored the application. */
    static Object submit(YarnClient client, String number) throws Exception {
        ApplicationSubmissionContext application = client.createApplication().getApplicationSubmissionContext();
        application.setApplicationName(number);
        application.setResource(Resource.newInstance(1024, 1));
        application.setAMContainerSpec(ContainerLaunchContext.newInstance(null, null, List.of("true"), null, null, null));
        return client.submitApplication(application);
    }
}
