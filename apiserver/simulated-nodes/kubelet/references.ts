// Finds the Secrets and ConfigMaps that a Pod requires, and reports those that are missing.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.js';
import type { Pod } from '../../controllers/framework/reconcile/objects.js';
import { getObject } from '../../kinds/validation/field-accessors.js';
import { containersOf } from '../behaviors/plan.js';

export interface Reference {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly keys: readonly string[];
  /** The volume that needs the object. Otherwise `container` needs it for its environment. */
  readonly volume?: string;
  readonly container?: string;
}

interface Source {
  readonly name?: string | undefined;
  readonly secretName?: string | undefined;
  readonly optional?: boolean | undefined;
  readonly key?: string | undefined;
  readonly items?: readonly { readonly key: string }[] | undefined;
}

/** Every Pod mounts this ConfigMap, which is published a moment after its namespace is created. */
const rootCaConfigMap = 'kube-root-ca.crt';

export function requiredReferences(pod: Pod): Reference[] {
  const references: Reference[] = [];
  const add = (
    user: Pick<Reference, 'volume' | 'container'>,
    configMap?: Source,
    secret?: Source,
  ): void => {
    const source = configMap ?? secret;
    if (source === undefined || source.optional === true || source.name === rootCaConfigMap) return;
    const { name = source.secretName ?? '', key, items = [] } = source;
    const keys = key === undefined ? items.map((item) => item.key) : [key];
    references.push({ kind: configMap ? 'ConfigMap' : 'Secret', name, keys, ...user });
  };
  for (const volume of pod.spec.volumes ?? [])
    for (const { configMap, secret } of volume.projected?.sources ?? [volume])
      add({ volume: volume.name }, configMap, secret);
  for (const [{ name: container, envFrom = [], env = [] }] of containersOf(pod)) {
    for (const { configMapRef, secretRef } of envFrom) add({ container }, configMapRef, secretRef);
    for (const { valueFrom } of env)
      add({ container }, valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef);
  }
  return references;
}

export interface MissingReference extends Reference {
  /** The kubelet's message. */
  readonly message: string;
}

export function findMissingReferences(pod: Pod, cluster: ClusterView): MissingReference[] {
  return requiredReferences(pod).flatMap((reference) => {
    const problem = findProblem(reference, pod.metadata.namespace ?? '', cluster);
    if (problem === undefined) return [];
    const { volume } = reference;
    const prefix = volume === undefined ? '' : `MountVolume.SetUp failed for volume "${volume}" : `;
    return { ...reference, message: prefix + problem };
  });
}

function findProblem(
  { kind, name, keys, volume }: Reference,
  namespace: string,
  cluster: ClusterView,
): string | undefined {
  const object = cluster.get(kind, namespace, name);
  if (object === undefined) return `${kind.toLowerCase()} "${name}" not found`;
  const data = { ...object.data, ...getObject(object, 'binaryData') };
  const key = keys.find((required) => !Object.hasOwn(data, required));
  if (key === undefined) return undefined;
  if (volume === undefined) return `couldn't find key ${key} in ${kind} ${namespace}/${name}`;
  return kind === 'Secret'
    ? `references non-existent secret key: ${key}`
    : `configmap references non-existent config key: ${key}`;
}
