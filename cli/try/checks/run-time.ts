// Predicts what running containers and operators would add to a real cluster. No container runs
// here, so without these rules their results would be reported as missing.
import { readRules, ruleAllows } from '../../../apiserver/auth/authorization/rbac/policy-rule.js';
import type { Pod } from '../../../apiserver/controllers/framework/reconcile/objects.js';
import {
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/kinds/validation/field-accessors.js';
import { containersOf } from '../../../apiserver/simulated-nodes/behaviors/plan.js';
import type { AnyObject } from '../history.js';
import { podOf, type Subject } from './subject.js';

/** Whether a role that the user has bound allows the Pod's ServiceAccount a verb on core objects. */
export function mayDo(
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

/** Returns the user's workloads that may create objects of a kind in the subject's namespace. */
export function findCreators(subject: Subject, kind: 'Secret' | 'ConfigMap') {
  const { history, namespace = '' } = subject;
  const request = { verb: 'create', resource: `${kind.toLowerCase()}s`, namespace };
  return ['Job', 'Deployment', 'StatefulSet', 'DaemonSet']
    .flatMap((type) => history.list(type, namespace))
    .flatMap((entry) => {
      const pod = podOf(entry);
      // A post-install hook can create what the release's workloads wait for, but not the reverse.
      const isEligible =
        entry.isOwn && (!subject.entry.isHook || entry.createdAtMs <= subject.entry.createdAtMs);
      return pod && isEligible && mayDo(subject, pod, request) ? [{ kind: entry.type, pod }] : [];
    });
}

/** Whether the name is a word in a container's command, arguments or literal variables. */
export const mentions = (pod: Pod, name: string): boolean =>
  containersOf(pod)
    .flatMap(([{ command = [], args = [], env = [] }]) => [
      ...command,
      ...args,
      ...env.map(({ value = '' }) => value),
    ])
    .some((text) => text.split(/[^\w.-]+/).includes(name));

const annotationsOf = (object: AnyObject) => getStringMap(object, 'metadata', 'annotations');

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
    'VaultStaticSecret.secrets.hashicorp.com': (object) => [
      getString(object, 'spec', 'destination', 'name'),
    ],
    Ingress: (object) => {
      const annotations = annotationsOf(object);
      const isManaged =
        annotations['kubernetes.io/tls-acme'] === 'true' ||
        Object.keys(annotations).some((key) => /^cert-manager\.io\/(cluster-)?issuer$/.test(key));
      const entries = isManaged ? getObjects(object, 'spec', 'tls') : [];
      return entries.map((each) => getString(each, 'secretName'));
    },
    Service: (object) => [
      annotationsOf(object)['service.beta.openshift.io/serving-cert-secret-name'] ?? '',
    ],
  },
  ConfigMap: { 'Bundle.trust.cert-manager.io': ({ metadata }) => [metadata.name] },
};

/** Returns the names of the objects of a kind that well-known controllers would create. */
export const producedNames = (subject: Subject, kind: string, namespace?: string): string[] =>
  Object.entries(producers[kind] ?? {}).flatMap(([type, namesOf]) =>
    subject
      .list(type)
      .filter(({ metadata }) => (metadata.namespace ?? namespace) === namespace)
      .flatMap(namesOf),
  );

/** Custom resources of these kinds only configure something, and get no objects of their own. */
const configurationKinds =
  /(Monitor|Route|Rule|Policy|Certificate|Issuer|Secret|Store|Class|ScaledObject|Autoscaler|VirtualService|Middleware|Rollout)$/;

/** Operators name what they create after their custom resource, as in `db-app` for `db`. */
export const isNamedAfterCustomResource = (
  subject: Subject,
  namespace: string | undefined,
  name: string,
): boolean =>
  subject
    .customResources(namespace)
    .some(
      ({ object: { kind, metadata } }) =>
        !configurationKinds.test(kind) && `-${name}-`.includes(`-${metadata.name}-`),
    );
