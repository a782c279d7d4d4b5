import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Collection;
import java.util.stream.Collectors;

/** The line protocol of the class Driver in rig/application.py. Each command has its own thread, so one that hangs delays no other. */
final class Driver {
    interface Commands {
        /** The result is a collection, a single value, or null. */
        Object run(String command, String argument) throws Exception;
    }

    static void serve(Commands commands) throws Exception {
        PrintStream replies = System.out;
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ");
            new Thread(() -> replies.println(words[0] + " " + reply(commands, words[1], words[2]))).start();
        }
        Runtime.getRuntime().halt(0);
    }

    private static String reply(Commands commands, String command, String argument) {
        try {
            Object result = commands.run(command, argument);
            if (result instanceof Collection<?> values) {
                return "ok " + values.stream().map(String::valueOf).collect(Collectors.joining(" "));
            }
            return "ok " + (result == null ? "" : result);
        } catch (Throwable error) {
            error.printStackTrace();
            return "error " + error.toString().replace('\n', ' ');
        }
    }
}
