import java.util.Arrays;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HAUtil;
import org.apache.hadoop.hdfs.HdfsConfiguration;

/** Each piece of work is a directory. A failover controller is named after the port of its NameNode. */
public class HdfsDriver {
    public static void main(String[] arguments) throws Exception {
        FileSystem files = FileSystem.get(new HdfsConfiguration());
        Driver.serve((command, argument) -> switch (command) {
            case "write" -> files.mkdirs(new Path("/work/" + argument));
            case "read" -> Arrays.stream(files.listStatus(new Path("/work"))).map(file -> file.getPath().getName()).toList();
            case "active" -> "controller-" + HAUtil.getAddressOfActive(files).getPort();
            default -> throw new IllegalArgumentException(command);
        });
    }
}
