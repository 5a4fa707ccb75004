package example;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;

/** Grants the "edit" role in a namespace to the group that its "team" label names. */
public class TeamAccess implements ResourceEventHandler<Namespace>, AutoCloseable {
  private final KubernetesClient client;
  private final SharedIndexInformer<Namespace> informer;

  public TeamAccess(KubernetesClient client) {
    this.client = client;
    informer = client.namespaces().withLabel("team").inform(this);
  }

  @Override
  public void onAdd(Namespace namespace) {
    String team = namespace.getMetadata().getLabels().get("team");
    var binding = new RoleBindingBuilder()
        .withNewMetadata().withName("team").withNamespace(namespace.getMetadata().getName()).endMetadata()
        .withNewRoleRef("rbac.authorization.k8s.io", "ClusterRole", "edit")
        .addNewSubject("rbac.authorization.k8s.io", "Group", team, null)
        .build();
    client.resource(binding).forceConflicts().serverSideApply();
  }

  @Override
  public void onUpdate(Namespace before, Namespace now) {
    onAdd(now);
  }

  /** This is also called when the label is removed from an existing namespace. */
  @Override
  public void onDelete(Namespace namespace, boolean isStateUnknown) {
    client.rbac().roleBindings().inNamespace(namespace.getMetadata().getName()).withName("team").delete();
  }

  @Override
  public void close() {
    informer.close();
  }
}
