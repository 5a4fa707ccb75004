// The `missing-*` rules of `frontdesk try`: an object refers to another object, a key or a Service
// port that does not exist, as in `secret "db" has no key "password" (environment of container
// web)`.
//
// The `subject` is the object with the reference, and the `target` is the object that it names. In
// a problem, `group` joins the reports of one mistake, and `cause` holds the facts from which
// ../assumptions.ts may reduce it to a note.
import { getInt, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { keyFor } from '../../../apiserver/kinds/objects.js';
import type { AnyObject } from '../history.js';
import type { Target, TryProblem } from '../problem.js';
import type { RuleName } from '../rules.js';
import { dataKeysOf } from './config-uses.js';
import { predictKeys } from './creators.js';
import { explainAbsence } from './explain-absence.js';
import { listReferences, type Reference } from './list-references.js';
import type { Subject } from './subject.js';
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

export function* checkReferences(subject: Subject): Iterable<TryProblem> {
  for (const reference of listReferences(subject.entry)) yield* checkReference(subject, reference);
}

/** For example, `secret "db"`. */
const labelOf = ({ kind, name }: Target): string => `${kind.toLowerCase()} "${name}"`;

/** For example, `Secret shop/db`. */
const fullNameOf = ({ kind, namespace, name }: Target): string =>
  `${kind} ${keyFor(namespace, name)}`;

/** Checks that the target exists, and then that it has the type, keys and port that are needed. */
export function* checkReference(subject: Subject, reference: Reference): Iterable<TryProblem> {
  // `from` says where the reference is, such as `environment of container web`.
  const { kind, name = '', from, keys = [], port } = reference;
  if (name === '') return;
  const { rule, isNamespaced } = targetKinds[kind];
  const namespace = isNamespaced ? (reference.namespace ?? subject.namespace) : undefined;
  const target = { kind, namespace, name };
  const found = subject.find(kind, namespace, name);

  const label = labelOf(target);
  const fullName = fullNameOf(target);
  const isElsewhere = namespace !== undefined && namespace !== subject.namespace;
  const inNamespace = isElsewhere ? ` in namespace ${namespace}` : '';

  // A controller that does not run here may add keys, as cert-manager adds `tls.crt`.
  const predictedKeys = predictKeys(subject, target);
  if (found === undefined) {
    if (worksWithoutTarget(subject, target)) return;
    const message = `${label} not found${inNamespace} (${from})`;
    const cause = { type: 'missing-object', subject, target } as const;
    const advice = explainAbsence(subject, target);
    yield { rule, target, message, advice, cause, group: `${fullName} is missing` };
    // The keys can still be checked if it is known which ones a controller would write.
    if (predictedKeys.length === 0) return;
  }

  // A missing target gets this far only if cert-manager would create it, as a TLS Secret.
  const secretType = found === undefined ? 'kubernetes.io/tls' : getString(found, 'type');
  if (reference.isPullSecret === true && !pullSecretTypes.includes(secretType)) {
    const message = `${label} has type ${secretType} (${from}), so the kubelet ignores it; use type kubernetes.io/dockerconfigjson`;
    yield { rule, target, message };
  }

  const presentKeys = [...dataKeysOf(found), ...predictedKeys];
  for (const key of keys.filter((it) => !presentKeys.includes(it))) {
    const message = `${label} has no key "${key}" (${from})${suggest(key, presentKeys, 'it has')}`;
    yield { rule: 'missing-key', target, message, group: `${fullName} lacks the key ${key}` };
  }

  if (port !== undefined && !acceptsPort(found, port)) {
    const message = `${label}${inNamespace} has no port ${JSON.stringify(port)} (${from})${suggestPort(found, port)}`;
    yield { rule: 'missing-port', target, message, group: `${fullName} lacks the port ${port}` };
  }
}

function acceptsPort(service: AnyObject | undefined, wanted: string | number): boolean {
  // An ExternalName Service is only a DNS alias, so it need not declare ports.
  if (getString(service, 'spec', 'type') === 'ExternalName') return true;
  const ports = getObjects(service, 'spec', 'ports');
  return ports.some(({ name, port }) => wanted === name || wanted === port);
}

/** Returns a message suffix with the Service's port numbers, or with its port names. */
function suggestPort(service: AnyObject | undefined, wanted: string | number): string {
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
  // while the hook runs.
  const isNamedByBinding = kind === 'ServiceAccount' && subject.pod === undefined;
  return (
    isNamedByBinding && subject.history.named(kind, namespace, name).some(({ isHook }) => isHook)
  );
}
