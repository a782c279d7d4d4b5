import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.pulsar.metadata.api.*;

/** Reads 63 MB in one batch through Pulsar's metadata store. The argument is the connect string. */
public class PulsarLargeBatch {
    static final int READS = 700;
    static final byte[] VALUE = new byte[90_000];

    public static void main(String[] arguments) throws Exception {
        // The batch is sent when it is complete, and not by the timer.
        MetadataStoreConfig config = MetadataStoreConfig.builder().batchingMaxOperations(READS).batchingMaxDelayMillis(3000).build();
        try (MetadataStore store = MetadataStoreFactory.create("zk:" + arguments[0], config)) {
            store.put("/large", VALUE, Optional.empty()).get();
            List<CompletableFuture<Optional<GetResult>>> reads = new ArrayList<>();
            for (int number = 0; number < READS; number++) {
                reads.add(store.get("/large"));
            }
            for (CompletableFuture<Optional<GetResult>> read : reads) {
                if (!Arrays.equals(read.get().orElseThrow().getValue(), VALUE)) {
                    throw new AssertionError("a read of the batch has a wrong value");
                }
            }
        }
    }
}
