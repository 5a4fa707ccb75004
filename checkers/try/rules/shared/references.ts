// The `missing-*` rules of `frontdesk try`: an object refers to another object, a key or a Service
// port that does not exist, as in `secret "db" has no key "password" (environment of container
// web)`.
//
// The `subject` is the object with the reference, and the `target` is the object that it names. In
// a problem, `group` joins the reports of one mistake, and `cause` holds the facts from which
// ../assumptions.ts may reduce it to a note.
import {
  getInt,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import { keyFor } from '../../../../apiserver/kinds/objects.js';
import type { AnyObject } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleName } from '../all-rules.js';
import type { RuleProblem, Target } from '../rule.js';
import { dataKeysOf } from './config-uses.js';
import { predictKeys } from './creators.js';
import { explainAbsence } from './explain-absence.js';
import { listReferences, type Reference } from './list-references.js';
import { suggest } from './suggest.js';

/** For each kind that can be referenced, the rule that reports a missing object, and its scope. */
const targetKinds: Record<Reference['kind'], { rule: RuleName; isNamespaced: boolean }> = {
  Secret: { rule: 'missing-secret', isNamespaced: true },
  ConfigMap: { rule: 'missing-configmap', isNamespaced: true },
  ServiceAccount: { rule: 'missing-service-account', isNamespaced: true },
  Service: { rule: 'missing-service', isNamespaced: true },
  PersistentVolumeClaim: { rule: 'missing-claim', isNamespaced: true },
  PersistentVolume: { rule: 'missing-volume', isNamespaced: false },
  Role: { rule: 'missing-role', isNamespaced: true },
  ClusterRole: { rule: 'missing-role', isNamespaced: false },
  IngressClass: { rule: 'missing-class', isNamespaced: false },
  PriorityClass: { rule: 'missing-class', isNamespaced: false },
  RuntimeClass: { rule: 'missing-class', isNamespaced: false },
  StorageClass: { rule: 'missing-class', isNamespaced: false },
  ValidatingAdmissionPolicy: { rule: 'missing-policy', isNamespaced: false },
  MutatingAdmissionPolicy: { rule: 'missing-policy', isNamespaced: false },
};

/** See https://kubernetes.io/docs/concepts/configuration/secret/#docker-config-secrets. */
const pullSecretTypes = ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg'];

export function* checkReferences(subject: Subject): Iterable<RuleProblem> {
  for (const reference of listReferences(subject.entry)) yield* checkReference(subject, reference);
}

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

/** Checks that the target exists, and then that it has the type, keys and port that are needed. */
export function* checkReference(subject: Subject, reference: Reference): Iterable<RuleProblem> {
  // `from` says where the reference is, such as `environment of container web`.
  const { kind, name = '', from } = reference;
  if (name === '') return;
  const { rule, isNamespaced } = targetKinds[kind];
  const namespace = isNamespaced ? (reference.namespace ?? subject.namespace) : undefined;
  const target = { kind, namespace, name };
  const found = subject.find(kind, namespace, name);
  // cert-manager does not run here. In a real cluster, it writes keys such as `tls.crt` to the
  // Secret of a Certificate.
  const predictedKeys = predictKeys(subject, target);

  if (found !== undefined) {
    yield* checkPullSecretType(reference, target, getString(found, 'type'));
    yield* checkKeys(reference, target, [...dataKeysOf(found), ...predictedKeys]);
    yield* checkPort(subject, reference, target, found);
    return;
  }

  if (worksWithoutTarget(subject, target)) return;
  yield {
    rule,
    target,
    message: `${labelOf(target)} not found${mentionOtherNamespace(subject, target)} (${from})`,
    advice: explainAbsence(subject, target),
    cause: { type: 'missing-object', subject, target },
    group: `${fullNameOf(target)} is missing`,
  };
  // If cert-manager would create the missing Secret, its type and keys are known and can be checked.
  if (predictedKeys.length > 0) {
    yield* checkPullSecretType(reference, target, 'kubernetes.io/tls');
    yield* checkKeys(reference, target, predictedKeys);
  }
}

function* checkPullSecretType(
  { kind, from, isPullSecret }: Reference,
  target: Target,
  secretType: string,
): Iterable<RuleProblem> {
  if (isPullSecret !== true || pullSecretTypes.includes(secretType)) return;
  const message = `${labelOf(target)} has type ${secretType} (${from}), so the kubelet ignores it; use type kubernetes.io/dockerconfigjson`;
  yield { rule: targetKinds[kind].rule, target, message };
}

function* checkKeys(
  { from, keys = [] }: Reference,
  target: Target,
  presentKeys: readonly string[],
): Iterable<RuleProblem> {
  for (const key of keys.filter((it) => !presentKeys.includes(it))) {
    const message = `${labelOf(target)} has no key "${key}" (${from})${suggest(key, presentKeys, 'it has')}`;
    const group = `${fullNameOf(target)} lacks the key ${key}`;
    yield { rule: 'missing-key', target, message, group };
  }
}

function* checkPort(
  subject: Subject,
  { from, port }: Reference,
  target: Target,
  service: AnyObject,
): Iterable<RuleProblem> {
  if (port === undefined || acceptsPort(service, port)) return;
  const inNamespace = mentionOtherNamespace(subject, target);
  const message = `${labelOf(target)}${inNamespace} has no port ${JSON.stringify(port)} (${from})${suggestPort(service, port)}`;
  const group = `${fullNameOf(target)} lacks the port ${port}`;
  yield { rule: 'missing-port', target, message, group };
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
