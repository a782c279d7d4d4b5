package shim;

import java.io.FileOutputStream;
import java.io.PrintStream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Arguments: a file, and JUnit's unique ids. Writes a line "STATUS ID MESSAGE" for each test to the file, separated by tabs. */
public class RunTests {
    public static void main(String[] arguments) throws Exception {
        PrintStream results = new PrintStream(new FileOutputStream(arguments[0]), true);
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        for (int i = 1; i < arguments.length; i++) {
            request.selectors(DiscoverySelectors.selectUniqueId(arguments[i]));
        }
        LauncherFactory.create().execute(request.build(), new TestExecutionListener() {
            @Override
            public void executionStarted(TestIdentifier test) {
                System.err.println("==== " + test.getUniqueId());
            }

            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                result.getThrowable().ifPresent(Throwable::printStackTrace);
                if (test.isTest() || result.getThrowable().isPresent()) {
                    String message = result.getThrowable().map(Throwable::toString).orElse("").replaceAll("\\s+", " ");
                    results.println(result.getStatus() + "\t" + test.getUniqueId() + "\t" + message);
                }
            }
        });
        Runtime.getRuntime().halt(0);
    }
}
