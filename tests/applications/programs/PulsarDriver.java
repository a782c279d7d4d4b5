import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;

/** Each piece of work is a message. The argument is the brokers' URL. */
public class PulsarDriver {
    static PulsarClient client;

    public static void main(String[] arguments) throws Exception {
        client = PulsarClient.builder().serviceUrl(arguments[0]).maxBackoffInterval(2, TimeUnit.SECONDS).build();
        Driver.serve((command, argument) -> command.equals("write") ? write(argument) : read());
    }

    static Object write(String number) throws Exception {
        try (Producer<String> producer = client.newProducer(Schema.STRING).topic("work").enableBatching(false).create()) {
            return producer.send(number);
        }
    }

    static List<String> read() throws Exception {
        List<String> numbers = new ArrayList<>();
        try (Reader<String> reader = client.newReader(Schema.STRING).topic("work").startMessageId(MessageId.earliest).create()) {
            while (reader.hasMessageAvailable()) {
                numbers.add(reader.readNext().getValue());
            }
        }
        return numbers;
    }
}
