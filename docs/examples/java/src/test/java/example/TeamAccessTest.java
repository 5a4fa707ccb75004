package example;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TeamAccessTest {
  @RegisterExtension
  static final Cluster cluster = new Cluster();

  KubernetesClient admin;
  TeamAccess controller;

  @BeforeEach
  void start() {
    cluster.control("reset", "{}");
    admin = cluster.admin();
    controller = new TeamAccess(admin);
  }

  @AfterEach
  void stop() {
    controller.close();
    admin.close();
  }

  @Test
  void theTeamMayEditItsNamespaceAndNobodyElse() {
    admin.resource(namespace("shop", "sellers")).create();
    waitForBinding("shop", true);
    ConfigMap settings =
        new ConfigMapBuilder().withNewMetadata().withName("settings").withNamespace("shop").endMetadata().build();

    try (var alice = cluster.as("alice", "sellers"); var bob = cluster.as("bob", "buyers")) {
      alice.resource(settings).create();
      var refused = assertThrows(KubernetesClientException.class, () -> bob.resource(settings).delete());
      assertEquals(403, refused.getCode());
    }
  }

  @Test
  void theRightGoesWithTheLabel() {
    admin.resource(namespace("archive", "sellers")).create();
    waitForBinding("archive", true);
    admin.resource(namespace("archive", null)).update();
    waitForBinding("archive", false);
  }

  @Test
  void theControllerRecoversFromAnExpiredWatch() {
    var fault = cluster.control("faults", """
        {"match": {"resource": "namespaces"}, "action": {"type": "watch-expiry"}}""");
    cluster.control("faults/" + fault.get("id") + "/applied", "{}");
    admin.resource(namespace("shop", "sellers")).create();
    waitForBinding("shop", true);
    cluster.control("settled", "{}"); // This fails if the controller keeps writing.
  }

  static Namespace namespace(String name, String team) {
    var namespace = new NamespaceBuilder().withNewMetadata().withName(name).endMetadata();
    return (team == null ? namespace : namespace.editMetadata().addToLabels("team", team).endMetadata()).build();
  }

  void waitForBinding(String namespace, boolean isThere) {
    admin.rbac().roleBindings().inNamespace(namespace).withName("team")
        .waitUntilCondition(found -> (found != null) == isThere, 10, SECONDS);
  }
}
