// Defines a reconciler that maintains one object with a fixed name in every namespace. It reconciles
// whenever a namespace or that object changes.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { namespaceOf, type StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { InformerEvent } from '../../apiserver/storage/informer.ts';
import {
  readListed,
  type Listed,
  type ListerReconciler,
} from '../framework/reconcile/reconciler.ts';
import { create, type Write } from '../framework/reconcile/writes.ts';
import { anyVersion } from '../framework/controller-api.ts';

export interface PerNamespaceObject extends Pick<
  ListerReconciler,
  'kind' | 'identity' | 'subscribe'
> {
  readonly name: string;
  /** Limits the object to one namespace. */
  readonly onlyIn?: string;
  /** Returns the object to create if it is missing. */
  readonly build: (namespace: string) => KubeObject;
  /** Returns the write that corrects an existing object, if it needs one. */
  readonly correct?: (found: Listed) => Promise<Write | undefined> | Write | undefined;
}

export function ensurePerNamespace({
  kind,
  name,
  onlyIn,
  build,
  correct,
  ...options
}: PerNamespaceObject): ListerReconciler {
  const suffix = `/${name}`;
  const isActive = (entry: StoredEntry): boolean => entry.field('status.phase') !== 'Terminating';
  return {
    ...options,
    kind: 'Namespace',
    concurrency: 8,
    filter: (entry) => (onlyIn === undefined || entry.name === onlyIn) && isActive(entry),
    watches: {
      [kind]: ({ path }: InformerEvent) => (path.endsWith(suffix) ? [namespaceOf(path)] : []),
    },
    reconcile: async ({ metadata: { name: namespace } }, { cluster }) => {
      const found = await cluster(kind).get(namespace + suffix, anyVersion);
      return { writes: [found ? await correct?.(readListed(found)) : create(build(namespace))] };
    },
  };
}
