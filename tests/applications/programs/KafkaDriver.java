import java.io.FileReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;

/** Each piece of work is a new topic with one record. Arguments: the clients' properties, and whether to add an ACL for each topic. */
public class KafkaDriver {
    static final Properties settings = new Properties();
    static Admin admin;
    static Producer<String, String> producer;
    static boolean withAcls;

    public static void main(String[] arguments) throws Exception {
        settings.load(new FileReader(arguments[0]));
        withAcls = Boolean.parseBoolean(arguments[1]);
        admin = Admin.create(settings);
        producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        Driver.serve((command, argument) -> switch (command) {
            case "write" -> write(argument);
            case "read" -> read();
            case "active" -> "broker-" + admin.describeCluster().controller().get().id();
            case "brokers" -> admin.describeCluster().nodes().get().size();
            case "in-sync" -> isInSync();
            case "reassign" -> reassign(new TopicPartition("work-" + argument, 0));
            default -> throw new IllegalArgumentException(command);
        });
    }

    static Object write(String number) throws Exception {
        String topic = "work-" + number;
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 2))).all().get();
        if (withAcls) {
            admin.createAcls(List.of(new AclBinding(new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:reader", "*", AclOperation.READ, AclPermissionType.ALLOW)))).all().get();
        }
        return producer.send(new ProducerRecord<>(topic, number)).get();
    }

    static List<String> read() throws Exception {
        Set<String> topics = new HashSet<>(admin.listTopics().names().get());
        topics.removeAll(lostTopics(topics));
        if (withAcls) {
            topics.retainAll(admin.describeAcls(AclBindingFilter.ANY).values().get().stream().map(acl -> acl.pattern().name()).toList());
        }
        List<TopicPartition> partitions = new ArrayList<>();
        // A topic whose creation was not acknowledged may have no leader.
        for (TopicDescription topic : admin.describeTopics(topics).allTopicNames().get().values()) {
            if (topic.partitions().get(0).leader() != null) {
                partitions.add(new TopicPartition(topic.name(), 0));
            }
        }
        List<String> numbers = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> numbers.add(record.value()));
            }
        }
        return numbers;
    }

    /** The brokers list topics from caches that outlast a controller. A dry run of adding a partition reads the topic's znode. */
    static Set<String> lostTopics(Set<String> topics) throws Exception {
        Map<String, NewPartitions> requests = new HashMap<>();
        topics.forEach(topic -> requests.put(topic, NewPartitions.increaseTo(2)));
        Set<String> lost = new HashSet<>();
        for (var result : admin.createPartitions(requests, new CreatePartitionsOptions().validateOnly(true)).values().entrySet()) {
            try {
                result.getValue().get();
            } catch (ExecutionException error) {
                if (error.getCause() instanceof UnknownTopicOrPartitionException) {
                    lost.add(result.getKey());
                } else if (!(error.getCause() instanceof InvalidReplicationFactorException)) {  // The topic exists, but a broker is down.
                    throw error;
                }
            }
        }
        return lost;
    }

    static boolean isInSync() throws Exception {
        return admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get().values().stream()
            .map(topic -> topic.partitions().get(0))
            .allMatch(partition -> partition.leader() == null || partition.isr().size() == partition.replicas().size());
    }

    /** Returns whether the partition is in sync on all three brokers. */
    static boolean reassign(TopicPartition partition) throws Exception {
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(3, 2, 1))))).all().get();
        var topic = admin.describeTopics(List.of(partition.topic())).allTopicNames().get().get(partition.topic());
        return topic.partitions().get(0).isr().size() == 3;
    }
}
