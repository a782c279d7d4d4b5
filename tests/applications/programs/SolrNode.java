import java.util.Properties;
import org.apache.solr.embedded.JettyConfig;
import org.apache.solr.embedded.JettySolrRunner;

/** Maven Central has Solr's jars but not its start script, so Solr's own runner starts Jetty. Arguments: Solr's home and the port. */
public class SolrNode {
    public static void main(String[] arguments) throws Exception {
        JettyConfig jetty = JettyConfig.builder().setPort(Integer.parseInt(arguments[1])).build();
        new JettySolrRunner(arguments[0], new Properties(), jetty).start();
        Thread.currentThread().join();
    }
}
