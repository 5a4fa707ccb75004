// Lists the objects that one of the user's objects refers to by name, such as the Secrets of a Pod
// or the Services of an Ingress. Each `from…` function reads one kind of object or field. A field
// that is not set gives a reference without a name. references.ts skips those, and checks that each
// named object exists.
import {
  getObject,
  getObjects,
  getOptionalInt,
  getOptionalString,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { requiredReferences } from '../../../../simulation/kubelet/references.ts';
import {
  knownProjects,
  objectsInSpec,
  type CustomReference,
} from '../../../live/known-projects.ts';
import { podOf } from '../../snapshot/pods.ts';
import type { AnyObject, Entry } from '../../snapshot/snapshot.ts';

export interface Reference {
  readonly kind:
    | 'ClusterRole'
    | 'ConfigMap'
    | 'IngressClass'
    | 'MutatingAdmissionPolicy'
    | 'PersistentVolume'
    | 'PersistentVolumeClaim'
    | 'PriorityClass'
    | 'Role'
    | 'RuntimeClass'
    | 'Secret'
    | 'Service'
    | 'ServiceAccount'
    | 'StorageClass'
    | 'ValidatingAdmissionPolicy';
  /** An empty or undefined name refers to nothing. */
  readonly name: string | undefined;
  /** The default is the namespace of the object that has the reference. */
  readonly namespace?: string | undefined;
  /** Where the reference is, for messages, such as `volume config`. */
  readonly from: string;
  /** The keys that a ConfigMap or Secret must have. */
  readonly keys?: readonly string[];
  /** The name or number of a port that a Service must have. */
  readonly port?: string | number | undefined;
  readonly isPullSecret?: boolean;
}

/** `workload` is the Pod itself, or the object that has its template. */
function* fromPod(pod: Pod, workload: AnyObject): Iterable<Reference> {
  const { spec } = pod;
  const claimTemplates = getObjects(workload, 'spec', 'volumeClaimTemplates');
  const claimedNames = claimTemplates.map((template) => getString(template, 'metadata', 'name'));
  // A StatefulSet's claim template replaces the volume of the same name.
  const volumes = (spec.volumes ?? []).filter(({ name }) => !claimedNames.includes(name));
  const required = requiredReferences({ ...pod, spec: { ...spec, volumes } });
  for (const { kind, name, keys, volume, container = '' } of required) {
    const from = volume ? `volume ${volume}` : `environment of container ${container}`;
    yield { kind, name, keys, from };
  }
  for (const { name, ephemeral, csi } of volumes) {
    const from = `volume ${name}`;
    const className = ephemeral?.volumeClaimTemplate?.spec.storageClassName;
    yield { kind: 'StorageClass', name: className, from };
    yield { kind: 'Secret', name: csi?.nodePublishSecretRef?.name, from };
  }
  for (const template of claimTemplates) {
    const from = `claim template ${getString(template, 'metadata', 'name')}`;
    yield { kind: 'StorageClass', name: getString(template, 'spec', 'storageClassName'), from };
  }
  yield* fromPullSecrets(spec);
  // Every namespace gets the ServiceAccount `default`.
  if (spec.serviceAccountName !== 'default')
    yield { kind: 'ServiceAccount', name: spec.serviceAccountName, from: 'serviceAccountName' };
  yield { kind: 'PriorityClass', name: spec.priorityClassName, from: 'priorityClassName' };
  yield { kind: 'RuntimeClass', name: spec.runtimeClassName, from: 'runtimeClassName' };
}

const fromPullSecrets = (parent: JsonObject): Reference[] =>
  getObjects(parent, 'imagePullSecrets').map((secret) => ({
    kind: 'Secret',
    name: getString(secret, 'name'),
    from: 'imagePullSecrets',
    isPullSecret: true,
  }));

function* fromIngressBackend(backend: JsonObject | undefined, from: string): Iterable<Reference> {
  const service = getObject(backend, 'service');
  const portName = getOptionalString(service, 'port', 'name');
  // For some Ingress controllers, a port name such as `use-annotation` means that there is no
  // Service.
  const isPlaceholder =
    portName !== undefined && knownProjects.some((it) => it.placeholderPort === portName);
  if (isPlaceholder) return;
  const port = portName ?? getOptionalInt(service, 'port', 'number');
  yield { kind: 'Service', name: getString(service, 'name'), port, from };
}

function* fromIngress(ingress: AnyObject): Iterable<Reference> {
  yield* fromIngressBackend(getObject(ingress, 'spec', 'defaultBackend'), 'defaultBackend');
  for (const rule of getObjects(ingress, 'spec', 'rules'))
    for (const path of getObjects(rule, 'http', 'paths')) {
      const url = `${getString(rule, 'host')}${getString(path, 'path') || '/'}`;
      yield* fromIngressBackend(getObject(path, 'backend'), `backend of ${url}`);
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
  for (const backend of objectsInSpec(route, 'rules.backendRefs')) {
    const { kind = 'Service', group = '' } = backend;
    if (kind === 'Service' && group === '') yield fromServiceReference(backend, 'backendRefs');
  }
}

function* fromBinding(binding: AnyObject): Iterable<Reference> {
  const kind = getString(binding, 'roleRef', 'kind') === 'Role' ? 'Role' : 'ClusterRole';
  yield { kind, name: getString(binding, 'roleRef', 'name'), from: 'roleRef' };
  for (const subject of getObjects(binding, 'subjects')) {
    // Users and groups are not objects.
    if (subject['kind'] !== 'ServiceAccount') continue;
    const namespace = getString(subject, 'namespace') || undefined;
    yield { kind: 'ServiceAccount', name: getString(subject, 'name'), namespace, from: 'subjects' };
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

const fromSpecField = (object: AnyObject, kind: Reference['kind'], field: string): Reference => ({
  kind,
  name: getString(object, 'spec', field),
  from: field,
});

function* fromClaim(claim: AnyObject): Iterable<Reference> {
  // A claim that is bound has found what it names.
  if (getString(claim, 'status', 'phase') === 'Bound') return;
  yield fromSpecField(claim, 'StorageClass', 'storageClassName');
  yield fromSpecField(claim, 'PersistentVolume', 'volumeName');
}

/** Only a name in the cluster's own domain, such as `db.shop.svc.cluster.local`, can be checked. */
function* fromExternalName(service: AnyObject): Iterable<Reference> {
  const host = getString(service, 'spec', 'externalName');
  const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc\.cluster\.local\.?$/.exec(host) ?? [];
  yield { kind: 'Service', name, namespace, from: 'externalName' };
}

function* fromTokenSecret({ type, metadata }: AnyObject): Iterable<Reference> {
  const annotation = 'kubernetes.io/service-account.name';
  if (type === 'kubernetes.io/service-account-token')
    yield { kind: 'ServiceAccount', name: metadata.annotations?.[annotation], from: annotation };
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
  Ingress: fromIngress,
  MutatingAdmissionPolicyBinding: (it) => [
    fromSpecField(it, 'MutatingAdmissionPolicy', 'policyName'),
  ],
  MutatingWebhookConfiguration: fromWebhooks,
  PersistentVolumeClaim: fromClaim,
  RoleBinding: fromBinding,
  Secret: fromTokenSecret,
  Service: fromExternalName,
  ServiceAccount: fromPullSecrets,
  StatefulSet: (set) => [fromSpecField(set, 'Service', 'serviceName')],
  ValidatingAdmissionPolicyBinding: (it) => [
    fromSpecField(it, 'ValidatingAdmissionPolicy', 'policyName'),
  ],
  ValidatingWebhookConfiguration: fromWebhooks,
};

/** The Gateway API's routes, such as `HTTPRoute.gateway.networking.k8s.io`. */
const routeTypes = knownProjects.flatMap((project) => project.routeTypes ?? []);

export function* listReferences(entry: Entry): Iterable<Reference> {
  const { type, object } = entry;
  const pod = podOf(entry);
  if (pod !== undefined) yield* fromPod(pod, object);
  if (routeTypes.includes(type)) yield* fromRoute(object);
  yield* referencesByType[type]?.(object) ?? [];
}

/**
 * Returns the reference fields of a type such as `Certificate.cert-manager.io`, if it is well
 * known.
 */
export const customReferencesOf = (type: string): CustomReference[] =>
  knownProjects.flatMap(({ references }) => references?.[type] ?? []);
