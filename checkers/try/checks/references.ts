// Finds references to objects, keys and Service ports that do not exist.
import { parseApiVersion, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { selectorOf } from '../../../controllers/framework/reconcile/object-cache.js';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.js';
import {
  getObject,
  getObjects,
  getOptionalInt,
  getOptionalString,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { closestTo } from '../../../runtime/suggest.js';
import { requiredReferences } from '../../../simulation/kubelet/references.js';
import type { AnyObject } from '../history.js';
import type { TryProblem, Target } from '../problem.js';
import type { RuleName } from '../rules.js';
import { certificateKeys, findControllerInputs, findCreators } from './run-time.js';
import type { Subject } from './subject.js';
import { findSimilarName, suggest } from './suggest.js';

interface Reference {
  readonly kind: keyof typeof targetKinds;
  /** An empty or undefined name refers to nothing. */
  readonly name: string | undefined;
  /** The default is the subject's namespace. */
  readonly namespace?: string | undefined;
  /** The part of the subject that holds the reference. */
  readonly from: string;
  readonly keys?: readonly string[];
  readonly port?: string | number | undefined;
}

const namespaced = (rule: RuleName) => ({ rule, isNamespaced: true });
const clusterScoped = (rule: RuleName) => ({ rule, isNamespaced: false });

/** For each kind that can be referenced, the rule that reports a missing object, and its scope. */
const targetKinds = {
  Secret: namespaced('missing-secret'),
  ConfigMap: namespaced('missing-configmap'),
  ServiceAccount: namespaced('missing-service-account'),
  Service: namespaced('missing-service'),
  PersistentVolumeClaim: namespaced('missing-claim'),
  PersistentVolume: clusterScoped('missing-volume'),
  Role: namespaced('missing-role'),
  ClusterRole: clusterScoped('missing-role'),
  IngressClass: clusterScoped('missing-class'),
  PriorityClass: clusterScoped('missing-class'),
  RuntimeClass: clusterScoped('missing-class'),
  StorageClass: clusterScoped('missing-class'),
  ValidatingAdmissionPolicy: clusterScoped('missing-policy'),
  MutatingAdmissionPolicy: clusterScoped('missing-policy'),
};

function* fromPod(pod: Pod, { object }: Subject): Iterable<Reference> {
  const { spec } = pod;
  const templates = getObjects(object, 'spec', 'volumeClaimTemplates');
  const claimed = templates.map((each) => getString(each, 'metadata', 'name'));
  // A StatefulSet's claim template replaces the volume of the same name.
  const volumes = (spec.volumes ?? []).filter(({ name }) => !claimed.includes(name));
  for (const { volume, container = '', ...reference } of requiredReferences({
    ...pod,
    spec: { ...spec, volumes },
  })) {
    const from = volume ? `volume ${volume}` : `environment of container ${container}`;
    yield { ...reference, from };
  }
  for (const { name, ephemeral, csi } of volumes) {
    const from = `volume ${name}`;
    yield {
      kind: 'StorageClass',
      name: ephemeral?.volumeClaimTemplate?.spec.storageClassName,
      from,
    };
    yield { kind: 'Secret', name: csi?.nodePublishSecretRef?.name, from };
  }
  for (const template of templates) {
    const from = `claim template ${getString(template, 'metadata', 'name')}`;
    yield { kind: 'StorageClass', name: getString(template, 'spec', 'storageClassName'), from };
  }
  yield* fromPullSecrets(spec);
  if (spec.serviceAccountName !== 'default')
    yield { kind: 'ServiceAccount', name: spec.serviceAccountName, from: 'serviceAccountName' };
  yield { kind: 'PriorityClass', name: spec.priorityClassName, from: 'priorityClassName' };
  yield { kind: 'RuntimeClass', name: spec.runtimeClassName, from: 'runtimeClassName' };
}

const pullSecretTypes = ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg'];

const fromPullSecrets = (parent: JsonObject): Reference[] =>
  getObjects(parent, 'imagePullSecrets').map((secret) => ({
    kind: 'Secret',
    name: getString(secret, 'name'),
    from: 'imagePullSecrets',
  }));

function* fromIngress(ingress: AnyObject): Iterable<Reference> {
  const paths = getObjects(ingress, 'spec', 'rules').flatMap((rule) =>
    getObjects(rule, 'http', 'paths').map((path) => ({
      from: `backend of ${getString(rule, 'host')}${getString(path, 'path') || '/'}`,
      service: getObject(path, 'backend', 'service'),
    })),
  );
  const service = getObject(ingress, 'spec', 'defaultBackend', 'service');
  for (const backend of [{ from: 'defaultBackend', service }, ...paths]) {
    const { from } = backend;
    const port =
      getOptionalString(backend.service, 'port', 'name') ??
      getOptionalInt(backend.service, 'port', 'number');
    // With this port name, the AWS Load Balancer Controller reads the backend from an annotation.
    if (port !== 'use-annotation')
      yield { kind: 'Service', name: getString(backend.service, 'name'), port, from };
  }
  for (const tls of getObjects(ingress, 'spec', 'tls'))
    yield {
      kind: 'Secret',
      name: getString(tls, 'secretName'),
      keys: ['tls.crt', 'tls.key'],
      from: 'tls',
    };
  const name = getString(ingress, 'spec', 'ingressClassName');
  yield { kind: 'IngressClass', name, from: 'ingressClassName' };
}

function* fromRoute(route: AnyObject): Iterable<Reference> {
  for (const rule of getObjects(route, 'spec', 'rules'))
    for (const backend of getObjects(rule, 'backendRefs'))
      if ((backend['kind'] ?? 'Service') === 'Service' && getString(backend, 'group') === '')
        yield fromServiceReference(backend, 'backendRefs');
}

function* fromBinding(binding: AnyObject): Iterable<Reference> {
  const kind = getString(binding, 'roleRef', 'kind') === 'Role' ? 'Role' : 'ClusterRole';
  yield { kind, name: getString(binding, 'roleRef', 'name'), from: 'roleRef' };
  for (const subject of getObjects(binding, 'subjects')) {
    const [name, namespace] = [getString(subject, 'name'), getString(subject, 'namespace')];
    if (subject['kind'] === 'ServiceAccount')
      yield { kind: 'ServiceAccount', name, namespace: namespace || undefined, from: 'subjects' };
  }
}

const fromServiceReference = (service: JsonObject | undefined, from: string): Reference => ({
  kind: 'Service',
  name: getString(service, 'name'),
  namespace: getOptionalString(service, 'namespace'),
  port: getOptionalInt(service, 'port'),
  from,
});

const fromWebhooks = (configuration: AnyObject): Reference[] =>
  getObjects(configuration, 'webhooks').map((webhook) =>
    fromServiceReference(
      getObject(webhook, 'clientConfig', 'service'),
      `webhook ${getString(webhook, 'name')}`,
    ),
  );

const fromField = (object: AnyObject, kind: Reference['kind'], from: string): Reference => ({
  kind,
  name: getString(object, 'spec', from),
  from,
});

function* fromClaim(claim: AnyObject): Iterable<Reference> {
  if (getString(claim, 'status', 'phase') === 'Bound') return;
  yield fromField(claim, 'StorageClass', 'storageClassName');
  yield fromField(claim, 'PersistentVolume', 'volumeName');
}

function* fromExternalName(service: AnyObject): Iterable<Reference> {
  const host = getString(service, 'spec', 'externalName');
  const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc\.cluster\.local\.?$/.exec(host) ?? [];
  yield { kind: 'Service', name, namespace, from: 'externalName' };
}

function* fromTokenSecret({ type, metadata }: AnyObject): Iterable<Reference> {
  const from = 'kubernetes.io/service-account.name';
  if (type === 'kubernetes.io/service-account-token')
    yield { kind: 'ServiceAccount', name: metadata.annotations?.[from], from };
}

const referencesByType: Readonly<Record<string, (object: AnyObject) => Iterable<Reference>>> = {
  APIService: (object) => [fromServiceReference(getObject(object, 'spec', 'service'), 'service')],
  ClusterRoleBinding: fromBinding,
  CustomResourceDefinition: (crd) => [
    fromServiceReference(
      getObject(crd, 'spec', 'conversion', 'webhook', 'clientConfig', 'service'),
      'conversion webhook',
    ),
  ],
  'GRPCRoute.gateway.networking.k8s.io': fromRoute,
  'HTTPRoute.gateway.networking.k8s.io': fromRoute,
  Ingress: fromIngress,
  MutatingAdmissionPolicyBinding: (it) => [fromField(it, 'MutatingAdmissionPolicy', 'policyName')],
  MutatingWebhookConfiguration: fromWebhooks,
  PersistentVolumeClaim: fromClaim,
  RoleBinding: fromBinding,
  Secret: fromTokenSecret,
  Service: fromExternalName,
  ServiceAccount: fromPullSecrets,
  StatefulSet: (set) => [fromField(set, 'Service', 'serviceName')],
  ValidatingAdmissionPolicyBinding: (it) => [
    fromField(it, 'ValidatingAdmissionPolicy', 'policyName'),
  ],
  ValidatingWebhookConfiguration: fromWebhooks,
};

export const dataKeysOf = (object: AnyObject | undefined): string[] =>
  Object.keys({ ...getObject(object, 'data'), ...getObject(object, 'binaryData') });

export function* checkReferences(subject: Subject): Iterable<TryProblem> {
  const { entry, object, pod } = subject;
  const references = [
    ...(pod === undefined ? [] : fromPod(pod, subject)),
    ...(referencesByType[entry.type]?.(object) ?? []),
  ];
  for (const reference of references) yield* checkReference(subject, reference);
}

/** Checks that the target exists, and then that it has the type, keys and port that are needed. */
export function* checkReference(subject: Subject, reference: Reference): Iterable<TryProblem> {
  const { kind, name = '', from, keys = [], port } = reference;
  if (name === '') return;
  const { rule, isNamespaced } = targetKinds[kind];
  const namespace = isNamespaced ? (reference.namespace ?? subject.namespace) : undefined;
  const target = { kind, namespace, name };
  const found = subject.find(kind, namespace, name);
  const namespaceSuffix =
    namespace === undefined || namespace === subject.namespace ? '' : ` in namespace ${namespace}`;
  const label = `${kind.toLowerCase()} "${name}"`;
  // The keys of a Secret that cert-manager would issue are known, and so are checked.
  const issuedKeys = kind === 'Secret' ? certificateKeys(subject, namespace, name) : [];
  if (found === undefined) {
    if (isNotNeeded(subject, target)) return;
    const message = `${label} not found${namespaceSuffix} (${from})`;
    const cause = { type: 'missing-object', subject, target } as const;
    yield { rule, target, message, advice: explainAbsence(subject, target), cause };
    if (issuedKeys.length === 0) return;
  }

  if (from === 'imagePullSecrets' && !pullSecretTypes.includes(getString(found, 'type'))) {
    const advice = `so the kubelet ignores it; use type kubernetes.io/dockerconfigjson`;
    const message = `${label} has type ${getString(found, 'type')} (${from}), ${advice}`;
    yield { rule, target, message };
  }

  const presentKeys = [...dataKeysOf(found), ...issuedKeys];
  for (const key of keys.filter((each) => !presentKeys.includes(each))) {
    const message = `${label} has no key "${key}" (${from})${suggest(key, presentKeys, 'it has')}`;
    yield { rule: 'missing-key', target, message };
  }

  const advice = port === undefined ? undefined : explainMissingPort(found, port);
  if (advice === undefined) return;
  const message = `${label}${namespaceSuffix} has no port ${JSON.stringify(port)} (${from})${advice}`;
  yield { rule: 'missing-port', target, message };
}

/** Returns a message suffix, or undefined if the Service accepts this port name or number. */
function explainMissingPort(
  service: AnyObject | undefined,
  port: string | number,
): string | undefined {
  // An ExternalName Service is only a DNS alias, so it need not declare ports.
  if (getString(service, 'spec', 'type') === 'ExternalName') return undefined;
  const ports = getObjects(service, 'spec', 'ports')
    .map((each) =>
      typeof port === 'string' ? getString(each, 'name') : getOptionalInt(each, 'port'),
    )
    .filter((each) => each !== '');
  if (ports.includes(port)) return undefined;
  return typeof port === 'string'
    ? suggest(port, ports.map(String), 'it has') || '; its ports have no names'
    : `; it has ${ports.join(', ') || 'none'}`;
}

export const namesIn = (subject: Subject, { kind, namespace }: Target): string[] =>
  subject
    .list(kind, namespace)
    // Only a Service that selects its Pods can be the one that a StatefulSet means.
    .filter(
      (it) =>
        kind !== 'Service' ||
        subject.pod === undefined ||
        labelSelectorFrom(selectorOf(it)).matches(subject.pod.metadata.labels),
    )
    .map(({ metadata }) => metadata.name);

/** Whether the reference works although its target does not exist. */
function isNotNeeded(subject: Subject, { kind, namespace, name }: Target): boolean {
  // Static volumes bind by the name of a class that need not exist.
  if (kind === 'StorageClass')
    return subject
      .list('PersistentVolume')
      .some((volume) => getString(volume, 'spec', 'storageClassName') === name);
  // A binding takes effect again whenever Helm creates the hook's account.
  const isBinding = kind === 'ServiceAccount' && subject.pod === undefined;
  return isBinding && subject.history.named(kind, namespace, name).some(({ isHook }) => isHook);
}

const confusableKinds: Partial<Record<string, string>> = {
  Role: 'ClusterRole',
  ClusterRole: 'Role',
  Secret: 'ConfigMap',
  ConfigMap: 'Secret',
};

/**
 * Returns a message suffix with the likeliest reason why the target is missing, or an empty string.
 * It tries a wrong time, a wrong kind, a wrong namespace and a wrong name, in this order.
 */
function explainAbsence(subject: Subject, target: Target): string {
  const { kind, namespace, name } = target;
  const { history, entry } = subject;
  // The history also has the objects that existed only while the subject could not use them.
  const unusable = history.named(kind, namespace, name).at(-1);
  if (unusable !== undefined) {
    if (unusable.createdAtMs < entry.createdAtMs || (!entry.isGone && unusable.isGone))
      return '; it was deleted';
    return entry.isHook
      ? '; it is created only after this hook, for which Helm waits'
      : `; it was created only after this ${entry.object.kind} was deleted`;
  }

  const otherKind = confusableKinds[kind];
  const otherKindNamespace = otherKind === 'ClusterRole' ? undefined : subject.namespace;
  if (otherKind && subject.find(otherKind, otherKindNamespace, name))
    return `; there is a ${otherKind} of that name`;

  const names = [
    ...namesIn(subject, target),
    ...findControllerInputs(subject, target).map((input) => input.name),
  ];
  // A close name in the right namespace is a better hint than the same name in another one.
  // The name `default` is no hint at all, because every namespace has such a ServiceAccount.
  const isTypo = findSimilarName(name, names) !== undefined;
  const inOtherNamespace =
    name === 'default' || isTypo
      ? undefined
      : (subject.find(kind, subject.namespace, name) ?? subject.find(kind, undefined, name));
  if (inOtherNamespace !== undefined)
    return `; it is in namespace ${inOtherNamespace.metadata.namespace ?? ''}`;
  if (namespace !== undefined && subject.find('Namespace', undefined, namespace) === undefined)
    return '; that namespace does not exist';

  if (kind.endsWith('Class')) {
    const advice = isTypo ? suggest(name, names) : '';
    return names.length === 0 ? '' : `; the classes are ${names.join(', ')}${advice}`;
  }
  const advice = suggest(name, names);
  return advice === '' ? explainRunTimeCreation(subject, target) : advice;
}

/** Returns a message suffix if a workload may create this Secret or ConfigMap, or a similar one. */
function explainRunTimeCreation(subject: Subject, target: Target): string {
  const creators = findCreators(subject, target);
  const intended = closestTo(
    target.name,
    creators.flatMap(({ words }) => words),
  );
  if (intended !== undefined) return `; did you mean "${intended}"?`;
  const [creator] = creators;
  return creator ? `; ${creator.label} may create it at run time` : '';
}

/** The API group of each built-in kind that has a scale subresource. */
const scalableKinds: Readonly<Record<string, string>> = {
  Deployment: 'apps',
  ReplicaSet: 'apps',
  ReplicationController: '',
  StatefulSet: 'apps',
};

function* checkMetricContainers(
  autoscaler: Objects['HorizontalPodAutoscaler'],
  target: AnyObject,
): Iterable<TryProblem> {
  const names = ['containers', 'initContainers']
    .flatMap((list) => getObjects(target, 'spec', 'template', 'spec', list))
    .map((container) => getString(container, 'name'));
  for (const { containerResource } of autoscaler.spec.metrics ?? []) {
    const name = containerResource?.container;
    if (name === undefined || names.length === 0 || names.includes(name)) continue;
    const label = `${target.kind} "${target.metadata.name}"`;
    const message = `${label} has no container "${name}" (metrics)${suggest(name, names, 'it has')}`;
    yield { rule: 'missing-scale-target', message };
  }
}

/** Returns the type and the object of what an autoscaler scales. */
export function scaleTargetOf(subject: Subject, reference: JsonObject | undefined) {
  const [kind, name] = [getString(reference, 'kind'), getString(reference, 'name')];
  const { group } = parseApiVersion(getString(reference, 'apiVersion'));
  const isBuiltIn = scalableKinds[kind] === group;
  const type = isBuiltIn ? kind : `${kind}.${group}`;
  return { type, isBuiltIn, found: subject.find(type, subject.namespace, name) };
}

/** Whether an autoscaler measures utilization for a container that requests none of the resource. */
export function lacksRequests(subject: Subject): boolean {
  const { spec } = subject.as('HorizontalPodAutoscaler') ?? {};
  const { found } = scaleTargetOf(subject, spec?.scaleTargetRef);
  const containers = ['containers', 'initContainers'].flatMap((list) =>
    getObjects(found, 'spec', 'template', 'spec', list).filter(
      ({ restartPolicy }) => list === 'containers' || restartPolicy === 'Always',
    ),
  );
  return (spec?.metrics ?? []).some(({ resource, containerResource }) => {
    const { name = '', target } = resource ?? containerResource ?? {};
    const amounts = containers
      .filter((it) => containerResource === undefined || it['name'] === containerResource.container)
      .map((it) => getString(it, 'resources', 'requests', name));
    return target?.type === 'Utilization' && amounts.some((it) => it === '' || it === '0');
  });
}

export function* checkScaleTarget(subject: Subject): Iterable<TryProblem> {
  const autoscaler = subject.as('HorizontalPodAutoscaler');
  if (autoscaler === undefined) return;
  const { namespace } = subject;
  const { apiVersion = '', kind, name } = autoscaler.spec.scaleTargetRef;
  const { type, isBuiltIn, found } = scaleTargetOf(subject, autoscaler.spec.scaleTargetRef);
  if (found !== undefined) {
    yield* checkMetricContainers(autoscaler, found);
    return;
  }
  const names = subject.list(type, namespace).map(({ metadata }) => metadata.name);
  const alternativeKind = Object.keys(scalableKinds).find((other) =>
    subject.find(other, namespace, name),
  );
  let advice = suggest(name, names);
  if (alternativeKind !== undefined)
    advice = `; did you mean kind ${alternativeKind} with apiVersion ${scalableKinds[alternativeKind] ? 'apps/v1' : 'v1'}?`;
  else if (kind === 'DaemonSet') advice = '; a DaemonSet cannot be scaled';
  const label = `${kind} "${name}"${isBuiltIn ? '' : ` with apiVersion "${apiVersion}"`}`;
  const message = `no scalable ${label} (scaleTargetRef)${advice}`;
  yield { rule: 'missing-scale-target', target: { kind, namespace, name }, message };
}
