package example;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Grants the "edit" role in a namespace to the group that its "team" label names. */
public class TeamAccess implements ResourceEventHandler<Namespace>, AutoCloseable {
  private final KubernetesClient client;
  private final SharedIndexInformer<Namespace> informer;
  /** One thread does all the work, so that a retry cannot overtake a later change. */
  private final ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();

  public TeamAccess(KubernetesClient client) {
    this.client = client;
    // It watches every namespace, to find a label that was removed while it was not running.
    informer = client.namespaces().runnableInformer(0);
    informer.addEventHandler(this).run();
  }

  @Override
  public void onAdd(Namespace namespace) {
    worker.execute(() -> reconcileWithRetry(namespace.getMetadata().getName()));
  }

  @Override
  public void onUpdate(Namespace before, Namespace now) {
    onAdd(now);
  }

  /** The RoleBinding is deleted with its namespace. */
  @Override
  public void onDelete(Namespace namespace, boolean isStateUnknown) {}

  private void reconcileWithRetry(String name) {
    try {
      reconcile(name);
    } catch (KubernetesClientException error) {
      System.err.println(name + ": " + error.getMessage() + "; trying again");
      worker.schedule(() -> reconcileWithRetry(name), 1, TimeUnit.SECONDS);
    }
  }

  private void reconcile(String name) {
    Namespace namespace = informer.getStore().getByKey(name);
    if (namespace == null || namespace.isMarkedForDeletion()) return;
    String team = namespace.getMetadata().getLabels().get("team");
    if (team == null) {
      client.rbac().roleBindings().inNamespace(name).withLabel("managed-by", "team-access").delete();
      return;
    }
    var binding = new RoleBindingBuilder()
        .withNewMetadata().withName("team").withNamespace(name).addToLabels("managed-by", "team-access").endMetadata()
        .withNewRoleRef("rbac.authorization.k8s.io", "ClusterRole", "edit")
        .addNewSubject("rbac.authorization.k8s.io", "Group", team, null)
        .build();
    client.resource(binding).forceConflicts().serverSideApply();
  }

  @Override
  public void close() {
    informer.close();
    worker.shutdownNow();
  }
}
