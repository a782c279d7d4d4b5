import java.util.*;
import java.util.concurrent.*;
import org.apache.dubbo.config.*;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/**
 * Each piece of work is a new service of the driver, which one of two relays must find and call. The driver keeps to one relay until
 * that fails, so the other then has to find all services.
 */
public class DubboProgram {
    public interface Service {
        String call(String argument);
    }

    static final Map<String, Service> references = new ConcurrentHashMap<>();
    static final Queue<String> written = new ConcurrentLinkedQueue<>();

    public static void main(String[] arguments) throws Exception {
        String name = arguments[1];
        DubboBootstrap bootstrap = DubboBootstrap.getInstance().application(name.split("-")[0]).registry(new RegistryConfig(arguments[0]))
            .protocol(new ProtocolConfig("dubbo", Integer.parseInt(arguments[2])));
        if (!name.equals("driver")) {
            bootstrap.service(service("relay", group -> group.isEmpty() ? name : find(group).call(""))).start();
            Thread.currentThread().join();
        }
        bootstrap.start();
        Service relay = find("relay");
        Driver.serve((command, argument) -> switch (command) {
            case "write" -> {
                service(argument, ignored -> argument).export();
                yield written.add(relay.call(argument));
            }
            case "read" -> written.stream().map(relay::call).toList();
            case "active" -> relay.call("");
            default -> throw new IllegalArgumentException(command);
        });
    }

    static ServiceConfig<Service> service(String group, Service implementation) {
        ServiceConfig<Service> service = new ServiceConfig<>();
        service.setInterface(Service.class);
        service.setGroup(group);
        service.setRef(implementation);
        return service;
    }

    static Service find(String group) {
        return references.computeIfAbsent(group, key -> {
            ReferenceConfig<Service> reference = new ReferenceConfig<>();
            reference.setInterface(Service.class);
            reference.setGroup(group);
            reference.setCheck(false);
            reference.setSticky(true);
            reference.setTimeout(10_000);
            return reference.get();
        });
    }
}
