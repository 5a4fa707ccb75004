// Looks up the objects that a subject refers to, and checks that each exists and has the keys and
// the port that are needed, as in `secret "db" has no key "password" (environment of container
// web)`.
import {
  getInt,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import { keyFor } from '../../../../apiserver/apimachinery/object-key.ts';
import { isDeletedByHookPolicy } from '../../snapshot/helm.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Target } from '../rule.ts';
import type { AbsenceFacts } from './absence.ts';
import { dataKeysOf } from './config-uses.ts';
import { predictKeys } from './creators.ts';
import { explainAbsence } from './explain-absence.ts';
import { listReferences, type Reference } from './list-references.ts';
import { suggest } from '../../../suggest-name.ts';

const namespacedKinds: readonly Reference['kind'][] = [
  'ConfigMap',
  'PersistentVolumeClaim',
  'Role',
  'Secret',
  'Service',
  'ServiceAccount',
];

/** See https://kubernetes.io/docs/concepts/configuration/secret/#docker-config-secrets. */
const pullSecretTypes = ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg'];

/** For example, `secret "db"`. */
const labelOf = ({ kind, name }: Target): string => `${kind.toLowerCase()} "${name}"`;

/** For example, `Secret shop/db`. */
const fullNameOf = ({ kind, namespace, name }: Target): string =>
  `${kind} ${keyFor(namespace, name)}`;

/** Returns a message part such as ` in namespace shop`, unless that is the subject's own. */
function mentionOtherNamespace(subject: Subject, { namespace }: Target): string {
  const isElsewhere = namespace !== undefined && namespace !== subject.namespace;
  return isElsewhere ? ` in namespace ${namespace}` : '';
}

/** A reference that has a name, with the result of looking it up. */
export interface ResolvedReference extends Reference {
  readonly subject: Subject;
  readonly target: Target;
  /** Undefined if the target is missing. */
  readonly found: AnyObject | undefined;
}

export function resolveReferences(
  subject: Subject,
  references: Iterable<Reference> = listReferences(subject.entry),
): ResolvedReference[] {
  return [...references].flatMap((reference) => {
    const { kind, name = '' } = reference;
    if (name === '') return [];
    const namespace = namespacedKinds.includes(kind)
      ? (reference.namespace ?? subject.namespace)
      : undefined;
    const target = { kind, namespace, name };
    return { ...reference, subject, target, found: subject.find(kind, namespace, name) };
  });
}

/** Checks that the target exists, and that a pull Secret has a type that the kubelet reads. */
export function* checkTarget(reference: ResolvedReference): Iterable<Problem<AbsenceFacts>> {
  const { subject, target, found, from, isPullSecret } = reference;
  if (found === undefined && !worksWithoutTarget(subject, target))
    yield {
      target,
      message: `${labelOf(target)} not found${mentionOtherNamespace(subject, target)} (${from})`,
      ...(isLostToHookPolicy(reference)
        ? {
            severity: 'error',
            advice:
              '; it is a hook, which its helm.sh/hook-delete-policy has deleted, so no Pod can start',
          }
        : { advice: explainAbsence(subject, target) }),
      absence: { type: 'missing-object', subject, target },
      group: `${fullNameOf(target)} is missing`,
    };
  const type = isPullSecret === true ? secretTypeOf(reference) : undefined;
  if (type === undefined || pullSecretTypes.includes(type)) return;
  const message = `${labelOf(target)} has type ${type} (${from}), so the kubelet ignores it; use type kubernetes.io/dockerconfigjson`;
  yield { target, message };
}

/** Whether a Pod cannot start without the target. It can without a pull Secret, if its image is public. */
export const isNeededByPod = ({ subject, kind, isPullSecret }: ResolvedReference): boolean =>
  subject.pod !== undefined &&
  isPullSecret !== true &&
  ['ConfigMap', 'PersistentVolumeClaim', 'Secret', 'ServiceAccount'].includes(kind);

/** Whether the chart itself deletes what its workload needs, so that no cluster can have it. */
function isLostToHookPolicy(reference: ResolvedReference): boolean {
  const { subject, target } = reference;
  const latest = subject.snapshot.latest(target.kind, target.namespace, target.name);
  return isNeededByPod(reference) && !subject.entry.isHook && isDeletedByHookPolicy(latest);
}

/** The type of a missing Secret is known only if cert-manager would create it. */
function secretTypeOf({ subject, target, found }: ResolvedReference): string | undefined {
  if (found !== undefined) return getString(found, 'type');
  return predictKeys(subject, target).length > 0 ? 'kubernetes.io/tls' : undefined;
}

export function* checkKeys({
  subject,
  target,
  found,
  from,
  keys = [],
}: ResolvedReference): Iterable<Problem> {
  // cert-manager does not run here. In a real cluster, it writes keys such as `tls.crt` to the
  // Secret of a Certificate, so those are known even if the Secret is missing.
  const predictedKeys = predictKeys(subject, target);
  if (found === undefined && predictedKeys.length === 0) return;
  const presentKeys = [...dataKeysOf(found), ...predictedKeys];
  for (const key of keys.filter((it) => !presentKeys.includes(it))) {
    const message = `${labelOf(target)} has no key "${key}" (${from})${suggest(key, presentKeys, 'it has')}`;
    yield { target, message, group: `${fullNameOf(target)} lacks the key ${key}` };
  }
}

export function* checkServicePort({
  subject,
  target,
  found,
  from,
  port,
}: ResolvedReference): Iterable<Problem> {
  if (found === undefined || port === undefined || acceptsPort(found, port)) return;
  const inNamespace = mentionOtherNamespace(subject, target);
  const message = `${labelOf(target)}${inNamespace} has no port ${JSON.stringify(port)} (${from})${suggestPort(found, port)}`;
  yield { target, message, group: `${fullNameOf(target)} lacks the port ${port}` };
}

function acceptsPort(service: AnyObject, wanted: string | number): boolean {
  // An ExternalName Service is only a DNS alias, so it need not declare ports.
  if (getString(service, 'spec', 'type') === 'ExternalName') return true;
  const ports = getObjects(service, 'spec', 'ports');
  return ports.some(({ name, port }) => wanted === name || wanted === port);
}

/** Returns a message suffix with the Service's port numbers, or with its port names. */
function suggestPort(service: AnyObject, wanted: string | number): string {
  const ports = getObjects(service, 'spec', 'ports');
  if (typeof wanted === 'number')
    return `; it has ${ports.map((port) => getInt(port, 'port')).join(', ') || 'none'}`;
  const names = ports.map((port) => getString(port, 'name')).filter((name) => name !== '');
  return names.length === 0 ? '; its ports have no names' : suggest(wanted, names, 'it has');
}

function worksWithoutTarget(subject: Subject, { kind, namespace, name }: Target): boolean {
  // A claim binds to a PersistentVolume with the same class name, even if no such class exists.
  if (kind === 'StorageClass')
    return subject
      .list('PersistentVolume')
      .some((volume) => getString(volume, 'spec', 'storageClassName') === name);
  // A RoleBinding, unlike a Pod, may name the ServiceAccount of a Helm hook, which exists only
  // while the hook runs. Of the two, only the binding has no `subject.pod`.
  const isNamedByBinding = kind === 'ServiceAccount' && subject.pod === undefined;
  return (
    isNamedByBinding && subject.snapshot.named(kind, namespace, name).some(({ isHook }) => isHook)
  );
}
