// Predicts what running containers and operators would add to a real cluster. No container runs
// here, so the assumptions rely on these predictions.
import { readRules, ruleAllows } from '../../../apiserver/auth/authorization/rbac/policy-rule.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { Container } from '../../../simulation/behaviors/container-plan.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import { requiredReferences } from '../../../simulation/kubelet/references.js';
import type { AnyObject, Entry } from '../history.js';
import type { Target } from '../problem.js';
import { labelOf, podOf, type Subject } from './subject.js';

/** Whether a role that the user has bound allows the Pod's ServiceAccount a verb on core objects. */
function isPodAuthorized(
  { history }: Subject,
  { metadata, spec }: Pod,
  request: { readonly verb: string; readonly resource: string; readonly namespace: string },
): boolean {
  const { verb, resource, namespace } = request;
  const target = {
    group: '',
    version: 'v1',
    plural: resource,
    subresource: '',
    namespace,
    name: '',
  };
  const bindings = [
    ...history.list('RoleBinding', namespace),
    ...history.list('ClusterRoleBinding'),
  ];
  return bindings
    .map(({ object }) => object)
    .filter((binding) =>
      getObjects(binding, 'subjects').some(
        (subject) =>
          subject['kind'] === 'ServiceAccount' &&
          subject['name'] === (spec.serviceAccountName ?? 'default') &&
          (subject['namespace'] ?? binding.metadata.namespace) === metadata.namespace,
      ),
    )
    .flatMap((binding) => {
      const kind = getString(binding, 'roleRef', 'kind');
      const scope = kind === 'Role' ? namespace : undefined;
      return history.named(kind, scope, getString(binding, 'roleRef', 'name'));
    })
    .flatMap(({ object }) => readRules(object))
    .some((rule) => ruleAllows(rule, { verb, resource: target, path: '' }));
}

/** Returns the label of a workload whose Pod passes `test`, and may use one of the verbs on Pods. */
export function findPodWithPermission(
  subject: Subject,
  verbs: readonly string[],
  test: (pod: Pod) => boolean,
): string | undefined {
  const { history, namespace = '' } = subject;
  const mayAct = (pod: Pod): boolean =>
    verbs.some((verb) => isPodAuthorized(subject, pod, { verb, resource: 'pods', namespace }));
  const pod = subject.pods(subject.namespace).find((each) => test(each) && mayAct(each));
  const owner = history.rootOf(history.get(pod?.metadata.uid));
  return owner && labelOf(owner.object);
}

interface Creator {
  readonly label: string;
  /** The words in the commands, arguments and literal variables of its containers. */
  readonly words: readonly string[];
}

/** Returns the user's workloads that may create a Secret or ConfigMap in the subject's namespace. */
export function findCreators(subject: Subject, target: Target): Creator[] {
  const { history, namespace = '' } = subject;
  if (target.kind !== 'Secret' && target.kind !== 'ConfigMap') return [];
  const request = { verb: 'create', resource: `${target.kind.toLowerCase()}s`, namespace };
  return ['Job', 'Deployment', 'StatefulSet', 'DaemonSet']
    .flatMap((type) => history.list(type, namespace))
    .flatMap((entry) => {
      const pod = podOf(entry);
      // A post-install hook can create what the release's workloads wait for, but not the reverse.
      const isEligible =
        entry.isUserCreated &&
        (!subject.entry.isHook || entry.createdAtMs <= subject.entry.createdAtMs);
      if (pod === undefined || !isEligible || !isPodAuthorized(subject, pod, request)) return [];
      const containers = containersStartingWithout(pod, target);
      const words = containers
        .flatMap(({ command = [], args = [], env = [] }) => [
          ...command,
          ...args,
          ...env.map(({ value = '' }) => value),
        ])
        .flatMap((text) => text.split(/[^\w.-]+/));
      return containers.length > 0 ? { label: `${entry.type} ${pod.metadata.name}`, words } : [];
    });
}

/** A container that waits for an object cannot create it. A missing volume blocks the whole Pod. */
function containersStartingWithout(pod: Pod, target: Target): Container[] {
  const uses = requiredReferences(pod).filter(
    ({ kind, name }) => kind === target.kind && name === target.name,
  );
  return containersOf(pod)
    .map(([container]) => container)
    .filter(({ name }) => uses.every((use) => use.volume === undefined && use.container !== name));
}

const annotationsOf = (object: AnyObject) => getStringMap(object, 'metadata', 'annotations');

/** Whether an annotation asks cert-manager for the certificates of an Ingress or a Gateway. */
const hasIssuer = (object: AnyObject): boolean =>
  annotationsOf(object)['kubernetes.io/tls-acme'] === 'true' ||
  Object.keys(annotationsOf(object)).some((key) =>
    /^cert-manager\.io\/(cluster-)?issuer$/.test(key),
  );

const vaultDestination = (object: AnyObject) => [getString(object, 'spec', 'destination', 'name')];

/** For each kind of object, the names of the objects that a well-known controller makes from it. */
const producers: Readonly<Record<string, Record<string, (object: AnyObject) => string[]>>> = {
  Secret: {
    'Certificate.cert-manager.io': (object) => [getString(object, 'spec', 'secretName')],
    'ExternalSecret.external-secrets.io': (object) => [
      getString(object, 'spec', 'target', 'name') || object.metadata.name,
    ],
    'SealedSecret.bitnami.com': ({ metadata }) => [metadata.name],
    'SecretProviderClass.secrets-store.csi.x-k8s.io': (object) =>
      getObjects(object, 'spec', 'secretObjects').map((each) => getString(each, 'secretName')),
    'VaultDynamicSecret.secrets.hashicorp.com': vaultDestination,
    'VaultPKISecret.secrets.hashicorp.com': vaultDestination,
    'VaultStaticSecret.secrets.hashicorp.com': vaultDestination,
    Ingress: (object) =>
      (hasIssuer(object) ? getObjects(object, 'spec', 'tls') : []).map((it) =>
        getString(it, 'secretName'),
      ),
    'Gateway.gateway.networking.k8s.io': (object) =>
      (hasIssuer(object) ? getObjects(object, 'spec', 'listeners') : [])
        .flatMap((listener) => getObjects(listener, 'tls', 'certificateRefs'))
        .map((reference) => getString(reference, 'name')),
    Service: (object) => [
      annotationsOf(object)['service.beta.openshift.io/serving-cert-secret-name'] ?? '',
    ],
  },
  ConfigMap: { 'Bundle.trust.cert-manager.io': ({ metadata }) => [metadata.name] },
};

/** Returns the objects of the target's kind that well-known controllers would create, by name. */
export const findControllerInputs = (
  subject: Subject,
  { kind, namespace }: Target,
): { readonly name: string; readonly object: AnyObject }[] =>
  Object.entries(producers[kind] ?? {}).flatMap(([type, namesOf]) =>
    subject
      .list(type)
      .filter(({ metadata }) => (metadata.namespace ?? namespace) === namespace)
      .flatMap((object) => namesOf(object).map((name) => ({ name, object }))),
  );

/** Returns the keys that cert-manager may write to a Secret, or none if it does not manage it. */
export function certificateKeys(
  subject: Subject,
  namespace: string | undefined,
  name: string,
): string[] {
  return ['Certificate.cert-manager.io', 'Ingress'].flatMap((type) =>
    subject
      .list(type, namespace)
      .filter((owner) => producers['Secret']?.[type]?.(owner).includes(name))
      .flatMap((owner) => [
        'tls.crt',
        'tls.key',
        'ca.crt',
        ...(getObject(owner, 'spec', 'keystores', 'jks') ? ['keystore.jks', 'truststore.jks'] : []),
        ...(getObject(owner, 'spec', 'keystores', 'pkcs12')
          ? ['keystore.p12', 'truststore.p12']
          : []),
        ...getObjects(owner, 'spec', 'additionalOutputFormats').map(({ type: format }) =>
          format === 'DER' ? 'key.der' : 'tls-combined.pem',
        ),
      ]),
  );
}

/** A custom resource of such a kind stands for servers that its operator runs. */
const serverKind =
  /(Cluster|Database|DB|Instance|Server|Tenant|Alertmanager|Elasticsearch|Grafana|Kafka|Keycloak|Kibana|Postgres|Prometheus|Redis|sql)$/i;
/** So does one whose spec has such a field, unless it is a workload with a Pod template. */
const serverFields = ['image', 'instances', 'replicas', 'storage'];
/** A custom resource of such a kind stands for credentials. */
const credentialKind = /(Bucket|BucketClaim|Credentials?|Password|(?<!Push)Secret|User)$/;

function isLikelyCreator({ type, object }: Entry, createdKind: string): boolean {
  // These controllers create exactly the objects that `producers` names.
  if (Object.hasOwn(producers[createdKind] ?? {}, type)) return false;
  const spec = getObject(object, 'spec') ?? {};
  const isWorkload = getObjects(spec, 'template', 'spec', 'containers').length > 0;
  const isServer =
    serverKind.test(object.kind) || (!isWorkload && serverFields.some((field) => field in spec));
  if (createdKind === 'Secret' || createdKind === 'ConfigMap')
    return isServer || credentialKind.test(object.kind);
  // A Gateway can get a proxy, but nothing that the user's Pods would read.
  return (
    ['Deployment', 'Pod', 'Service', 'StatefulSet'].includes(createdKind) &&
    (isServer || object.kind === 'Gateway')
  );
}

/**
 * Returns the custom resource for which an operator probably creates the target. Operators name what
 * they create after their custom resource, as in `db-app` for `db`.
 */
export function findOperatorInput(
  subject: Subject,
  { kind, namespace, name }: Target,
): AnyObject | undefined {
  const delimit = (text: string): string => `-${text.replaceAll('.', '-')}-`;
  return subject
    .customResources(namespace)
    .filter(({ object }) => delimit(name).includes(delimit(object.metadata.name)))
    .find((entry) => isLikelyCreator(entry, kind))?.object;
}
