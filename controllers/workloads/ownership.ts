// Adoption and release: a workload controls the objects that its selector matches, unless another
// controller has them already.
import { keyFor, keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { compareAscending } from '../../runtime/collections/compare.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { getStringMap } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  compileSelector,
  selectorOf,
  type ClusterView,
  type Index,
} from '../framework/reconcile/object-cache.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  type Kind,
  type Objects,
  type Observed,
} from '../../apiserver/kinds/objects.ts';
import { watchChanges, type Watch } from '../framework/reconcile/reconciler.ts';
import { patch, type Write } from '../framework/reconcile/writes.ts';

export interface Dependents<T> {
  readonly owned: T[];
  /** Adoptions and releases. Each triggers another pass, so the caller can stop after them. */
  readonly transfers: Write[];
}

/** `isMember` is a condition that a dependent must meet in addition to the selector. */
export function findDependents<K extends Kind>(
  cluster: ClusterView,
  owner: Observed,
  kind: K,
  isMember: (object: Objects[K]) => boolean = () => true,
): Dependents<Objects[K]> {
  const selector = compileSelector(selectorOf(owner));
  const matches = (object: Objects[K]): boolean =>
    selector.matches(labelsOf(object)) && isMember(object);
  const owned: Objects[K][] = [];
  const mismatched: Objects[K][] = [];
  for (const object of cluster.ownedBy(kind, owner))
    (matches(object) ? owned : mismatched).push(object);
  if (isTerminating(owner)) return { owned, transfers: [] };
  const orphans = findOrphans(cluster, owner, kind).filter(
    (object) => !isTerminating(object) && matches(object),
  );
  const release = { $patch: 'delete', uid: owner.metadata.uid };
  const transfers = [
    ...mismatched.map((object) => patchOwner(object, release)),
    ...orphans.map((object) => patchOwner(object, controllerReference(owner))),
  ];
  return { owned, transfers };
}

const labelsOf = ({ metadata }: Observed): Record<string, string> | undefined => metadata.labels;

/** Reads the orphans by label, so that unrelated ones in the namespace cost nothing. */
function findOrphans<K extends Kind>(cluster: ClusterView, owner: Observed, kind: K): Objects[K][] {
  const { namespace } = owner.metadata;
  const [first] = Object.entries(getStringMap(selectorOf(owner), 'matchLabels'));
  if (first === undefined) return cluster.orphans(kind, namespace);
  return cluster.byIndex(kind, orphansByLabel, keyFor(namespace, first.join('=')), namespace);
}

const orphansByLabel: Index<Observed> = (object) => {
  if (controllerOf(object) !== undefined) return [];
  const { namespace, labels = {} } = object.metadata;
  return Object.entries(labels).map((label) => keyFor(namespace, label.join('=')));
};

/** The resourceVersion lets only one of several workloads with overlapping selectors adopt. */
const patchOwner = (object: Observed, reference: JsonObject): Write =>
  patch(object, {
    metadata: { resourceVersion: object.metadata.resourceVersion, ownerReferences: [reference] },
  });

/** Reconciles each workload of `ownerKind` that could adopt a changed object of `kind`. */
export const watchOrphans = (kind: Kind, ownerKind: Kind): Watch =>
  watchChanges(kind, (_, object, cluster) =>
    object === undefined || controllerOf(object) !== undefined
      ? []
      : cluster.selecting(ownerKind, object).map(keyOf),
  );

/** Orders objects from oldest to newest. Timestamps have whole seconds, so names break ties. */
export const byAge = ({ metadata: a }: Observed, { metadata: b }: Observed): number =>
  compareAscending(a.creationTimestamp, b.creationTimestamp) || compareAscending(a.name, b.name);
