package example;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs an in-memory Kubernetes API server on a free port for a test class. Copy this file into your
 * tests.
 */
public class Cluster implements BeforeAllCallback, AfterAllCallback {
  private Process server;
  private Config config;

  /** Returns a client with administrator permissions. */
  public KubernetesClient admin() {
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  /** Returns a client that impersonates the user and has only that user's RBAC permissions. */
  public KubernetesClient as(String user, String... groups) {
    var impersonating = new ConfigBuilder(config).withImpersonateUsername(user).withImpersonateGroups(groups).build();
    return new KubernetesClientBuilder().withConfig(impersonating).build();
  }

  /** Posts a JSON body to one of the server's test controls, such as "reset", and returns the response. */
  public Map<?, ?> control(String route, String body) {
    try (var client = admin()) {
      return Serialization.unmarshal(client.raw("/test-controls/v1/" + route, "POST", body), Map.class);
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    Path folder = Files.createTempDirectory("frontdesk");
    server = new ProcessBuilder("frontdesk", "serve", "--in-memory", "--secure-port=0", "--data-dir=" + folder,
        "--ready-format=json", "--exit-with-stdin", "--enable-test-controls")
        .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String ready = server.inputReader().readLine();
    if (ready == null) throw new IOException("frontdesk has not started; standard error says why");
    var kubeconfig = (String) Serialization.unmarshal(ready, Map.class).get("kubeconfig");
    config = Config.fromKubeconfig(Files.readString(Path.of(kubeconfig)));
  }

  /**
   * The server exits when its standard input closes, either here or when the test run is killed.
   */
  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (server != null) server.getOutputStream().close();
  }
}
