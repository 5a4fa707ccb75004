// Finds the Secrets, ConfigMaps and claims that a Pod requires, and reports those that are missing.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import { warningEvent } from '../../controllers/framework/reconcile/reconciler.ts';
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { containersOf } from '../behaviors/plan.ts';
import { mountedVolumes, mountFailure } from '../behaviors/spec-rules.ts';
import { rememberIfChanged, type SyncContext } from './sync-context.ts';

export interface Reference {
  readonly kind: 'ConfigMap' | 'PersistentVolumeClaim' | 'Secret';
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

export function requiredReferences(pod: Pod, { includesOptional = false } = {}): Reference[] {
  const references: Reference[] = [];
  const add = (
    user: Pick<Reference, 'volume' | 'container'>,
    configMap?: Source,
    secret?: Source,
  ): void => {
    const source = configMap ?? secret;
    if (source === undefined || source.name === rootCaConfigMap) return;
    if (source.optional === true && !includesOptional) return;
    const { name = source.secretName ?? '', key, items = [] } = source;
    const keys = key === undefined ? items.map((item) => item.key) : [key];
    references.push({ kind: configMap ? 'ConfigMap' : 'Secret', name, keys, ...user });
  };
  for (const volume of mountedVolumes(pod)) {
    const name = volume.persistentVolumeClaim?.claimName;
    if (name !== undefined)
      references.push({ kind: 'PersistentVolumeClaim', name, keys: [], volume: volume.name });
    for (const { configMap, secret } of volume.projected?.sources ?? [volume])
      add({ volume: volume.name }, configMap, secret);
  }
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

/** Records Events, and returns the references that block the Pod. Only strict mode has any. */
export function checkReferences(
  sync: SyncContext,
  isStrict: boolean,
  cluster: ClusterView,
): MissingReference[] {
  const { pod, events } = sync;
  const { namespace = '' } = pod.metadata;
  const isNew = pod.status.startTime === undefined;
  if (isNew) checkPullSecrets(sync, cluster);
  // In strict mode a Pod is checked while it is pending. Otherwise it gets one warning when new.
  if (isStrict ? pod.status.phase !== 'Pending' : !isNew) return [];
  const missing = requiredReferences(pod).flatMap((reference) => {
    const message = findProblem(reference, namespace, cluster, isStrict);
    return message === undefined ? [] : { ...reference, message };
  });
  for (const { volume, message } of missing) {
    if (!isStrict) {
      const note = 'The simulated Pod starts anyway; with --simulation-strict it would wait.';
      events.push(warningEvent(pod, 'MissingReference', `${message}. ${note}`));
    } else if (volume !== undefined && rememberIfChanged(sync, `/${message}`, 1))
      events.push(warningEvent(pod, 'FailedMount', message));
  }
  return isStrict ? missing : [];
}

function checkPullSecrets({ pod, events }: SyncContext, cluster: ClusterView): void {
  const names = (pod.spec.imagePullSecrets ?? [])
    .map(({ name = '' }) => name)
    .filter((name) => name !== '' && !cluster.get('Secret', pod.metadata.namespace, name));
  if (names.length === 0) return;
  const message = `Unable to retrieve some image pull secrets (${names.join(', ')}); attempting to pull the image may not succeed.`;
  events.push(warningEvent(pod, 'FailedToRetrieveImagePullSecret', message));
}

function findProblem(
  { kind, name, keys, volume }: Reference,
  namespace: string,
  cluster: ClusterView,
  isStrict: boolean,
): string | undefined {
  if (kind === 'PersistentVolumeClaim') {
    const claim = cluster.get(kind, namespace, name);
    // Most claims are bound a moment later, so only a Pod that waits reports an unbound one.
    if (claim !== undefined && (claim.status.phase === 'Bound' || !isStrict)) return undefined;
    const cause = claim
      ? 'PVC is not bound'
      : `failed to fetch PVC from API server: persistentvolumeclaims "${name}" not found`;
    const volumes = `[${volume ?? ''}]`;
    return `Unable to attach or mount volumes: unmounted volumes=${volumes}, unattached volumes=[], failed to process volumes=${volumes}: error processing PVC ${namespace}/${name}: ${cause}`;
  }
  const object = cluster.get(kind, namespace, name);
  const data = { ...object?.data, ...getObject(object, 'binaryData') };
  const key = keys.find((required) => !Object.hasOwn(data, required));
  if (object === undefined) {
    const problem = `${kind.toLowerCase()} "${name}" not found`;
    return volume === undefined ? problem : mountFailure(volume, problem);
  }
  if (key === undefined) return undefined;
  if (volume === undefined) return `couldn't find key ${key} in ${kind} ${namespace}/${name}`;
  const problem =
    kind === 'Secret'
      ? `references non-existent secret key: ${key}`
      : `configmap references non-existent config key: ${key}`;
  return mountFailure(volume, problem);
}
