import java.util.*;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.util.Bytes;

/** Each piece of work is a row that is written through a new connection, which finds the cluster through the znodes. */
public class HBaseDriver {
    static final TableName TABLE = TableName.valueOf("work");
    static final byte[] FAMILY = Bytes.toBytes("f");

    public static void main(String[] arguments) throws Exception {
        var configuration = HBaseConfiguration.create();
        Driver.serve((command, argument) -> {
            try (Connection connection = ConnectionFactory.createConnection(configuration);
                 Admin admin = connection.getAdmin();
                 Table table = connection.getTable(TABLE)) {
                return switch (command) {
                    case "create" -> create(admin);
                    case "write" -> write(table, argument);
                    case "read" -> read(table);
                    case "active" -> "master-" + admin.getMaster().getPort();
                    case "holder" -> "regionserver-" + connection.getRegionLocator(TABLE).getRegionLocation(FAMILY).getPort();
                    default -> throw new IllegalArgumentException(command);
                };
            }
        });
    }

    static boolean create(Admin admin) throws Exception {
        if (!admin.tableExists(TABLE)) {
            admin.createTable(TableDescriptorBuilder.newBuilder(TABLE).setColumnFamily(ColumnFamilyDescriptorBuilder.of(FAMILY)).build());
        }
        return true;
    }

    static Object write(Table table, String number) throws Exception {
        table.put(new Put(Bytes.toBytes(number)).addColumn(FAMILY, FAMILY, FAMILY));
        return null;
    }

    static List<String> read(Table table) throws Exception {
        List<String> numbers = new ArrayList<>();
        table.getScanner(FAMILY).forEach(row -> numbers.add(Bytes.toString(row.getRow())));
        return numbers;
    }
}
