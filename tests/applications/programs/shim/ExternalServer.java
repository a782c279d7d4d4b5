package shim;

import java.io.File;
import java.io.FileWriter;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** A server process in place of the one that a test would embed. SERVER_COMMAND has one word a line; {} stands for the zoo.cfg. */
public final class ExternalServer {
    private static final String SERVER_PROPERTIES = "(zookeeper|znode|jute|readonlymode|java.security.auth)\\..*";
    // No external server can load these.
    private static final String CLASSES_OF_TESTS = "(shim|org.apache.zookeeper.test)\\..*";
    private final Process process;

    /** An ensemble's member may lack its quorum, so only a standalone server must serve before this returns. */
    public ExternalServer(Properties settings) throws IOException, InterruptedException {
        File directory = new File(settings.getProperty("dataDir"));
        File zooCfg = new File(directory, "zoo.cfg");
        directory.mkdirs();
        try (FileWriter file = new FileWriter(zooCfg)) {
            file.write("admin.enableServer=false\n");
            for (var setting : settings.entrySet()) {
                file.write(setting.getKey() + "=" + setting.getValue() + "\n");
            }
        }
        List<String> command = new ArrayList<>(System.getenv("SERVER_COMMAND").replace("{}", zooCfg.getPath()).lines().toList());
        for (String key : System.getProperties().stringPropertyNames()) {
            if (key.matches(SERVER_PROPERTIES) && !System.getProperty(key).matches(CLASSES_OF_TESTS)) {
                command.add(command.get(0).equals("java") ? 1 : command.size(), "-D" + key + "=" + System.getProperty(key));
            }
        }
        process = new ProcessBuilder(command).inheritIO().start();
        boolean standalone = settings.stringPropertyNames().stream().noneMatch(key -> key.startsWith("server."));
        while (!answers(Integer.parseInt(settings.getProperty("clientPort")), standalone)) {
            if (!process.isAlive()) {
                throw new IOException("the server has exited with code " + process.exitValue());
            }
            Thread.sleep(20);
        }
    }

    private static boolean answers(int port, boolean mustServe) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(5000);
            socket.getOutputStream().write("srvr".getBytes());
            return !mustServe || new String(socket.getInputStream().readAllBytes()).contains("Mode: ");
        } catch (IOException error) {
            return false;
        }
    }

    public void stop() {
        process.destroy();
        process.onExit().join();
    }

    public void kill() {
        process.destroyForcibly().onExit().join();
    }
}
