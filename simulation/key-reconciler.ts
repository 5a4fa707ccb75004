// Turns a simulated reconciler, which takes objects, into what a Runner needs, which takes keys.
import { keyFor, keyOf } from '../apiserver/apimachinery/object-key.ts';
import { controllerOf, type Kind, type Observed } from '../apiserver/kinds/objects.ts';
import type { ClusterView } from '../controllers/framework/reconcile/object-cache.ts';
import {
  watch,
  type KeyReconciler,
  type Reconciler,
  type Watch,
} from '../controllers/framework/reconcile/reconciler.ts';

export function toKeyReconciler<K extends Kind>(
  reconciler: Reconciler<K>,
): KeyReconciler<ClusterView> & { readonly watches: readonly Watch[] } {
  const { kind, owns = [], watches = [], filter = () => true, reconcileMissing } = reconciler;
  const ownerKeys = (object: Observed): string[] => {
    const owner = controllerOf(object);
    return owner?.kind === kind ? [keyFor(object.metadata.namespace, owner.name)] : [];
  };
  return {
    ...reconciler,
    watches: [
      watch(kind, (object) => (filter(object) ? [keyOf(object)] : [])),
      ...owns.map((owned) => watch(owned, ownerKeys)),
      ...watches,
    ],
    reconcile: (key, context) => {
      const slash = key.indexOf('/');
      const namespace = slash < 0 ? undefined : key.slice(0, slash);
      const name = key.slice(slash + 1);
      const object = context.cluster.get(kind, namespace, name);
      if (object === undefined) return reconcileMissing?.({ namespace, name }, context) ?? {};
      return filter(object) ? reconciler.reconcile(object, context) : {};
    },
  };
}
