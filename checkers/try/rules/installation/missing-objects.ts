// The rules for an object that refers to another one which does not exist. prerequisites/ also
// reports a missing class or Namespace when it creates a stand-in, and side-installations/ reports
// the hard-coded address of a Service.
import {
  getObject,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { knownProjects } from '../../../live/known-projects.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { unknownValue, type AbsenceFacts } from '../shared/absence.ts';
import {
  absenceAssumptions,
  clusterProvides,
  objectAlreadyExists,
  originAssumptions,
  unrenderedSourceProvides,
} from '../shared/absence-assumptions.ts';
import { candidateNames } from '../shared/explain-absence.ts';
import { listReferences, type Reference } from '../shared/list-references.ts';
import { checkTarget, resolveReferences } from '../shared/references.ts';
import { isGoverningServiceUsed } from '../shared/signs-of-use.ts';
import { correctTypo, findNameToSuggest } from '../../../suggest-name.ts';

export const missingSecretRule: Rule<AbsenceFacts> = {
  name: 'missing-secret',
  severity: 'warning',
  summary: 'A Secret that an object needs does not exist.',
  example: '`secretRef: {name: db}`, and the Secret is `shop-db`. A pull Secret is `Opaque`.',
  fix: 'Correct the name or the type.',
  checks: { object: (subject) => checkTargets(subject, 'Secret') },
  assumptions: absenceAssumptions,
};

export const missingConfigMapRule: Rule<AbsenceFacts> = {
  name: 'missing-configmap',
  severity: 'warning',
  summary: 'A ConfigMap that a Pod needs does not exist.',
  example: 'A volume names a ConfigMap of another namespace.',
  fix: 'Create it beside the Pod.',
  checks: { object: (subject) => checkTargets(subject, 'ConfigMap') },
  assumptions: absenceAssumptions,
};

export const missingServiceAccountRule: Rule<AbsenceFacts> = {
  name: 'missing-service-account',
  severity: 'warning',
  summary: 'A ServiceAccount that an object names does not exist.',
  example: 'A Pod or a binding names an account that a value has switched off.',
  fix: 'Create it, or remove the reference.',
  checks: { object: (subject) => checkTargets(subject, 'ServiceAccount') },
  assumptions: [
    {
      name: 'component-is-optional',
      summary:
        "A binding in Flux's `gotk-components.yaml` names an optional controller that you do not use, such as `source-watcher`.",
      explain: ({ absence }) => {
        if (absence?.type !== 'missing-object') return undefined;
        const { subject, target } = absence;
        if (subject.entry.type !== 'ClusterRoleBinding') return undefined;
        const project = knownProjects.find((it) =>
          it.bindsOptionalAccount?.(subject.object, target.name),
        );
        return project && `you do not use this optional component of ${project.name}`;
      },
    },
    ...absenceAssumptions,
  ],
  blocksPods: true,
};

export const missingRoleRule: Rule<AbsenceFacts> = {
  name: 'missing-role',
  severity: 'warning',
  summary: 'A binding names a role that does not exist.',
  example: '`roleRef` has `kind: Role` for the ClusterRole `view`.',
  fix: 'Correct the kind or the name.',
  checks: { object: (subject) => checkTargets(subject, 'Role', 'ClusterRole') },
  assumptions: absenceAssumptions,
};

export const missingClaimRule: Rule<AbsenceFacts> = {
  name: 'missing-claim',
  severity: 'warning',
  summary: 'A Pod uses a PersistentVolumeClaim that does not exist.',
  example: '`claimName: data`, and there is no such claim.',
  fix: 'Create it.',
  checks: { object: (subject) => checkTargets(subject, 'PersistentVolumeClaim') },
  assumptions: absenceAssumptions,
  blocksPods: true,
};

export const missingClassRule: Rule<AbsenceFacts> = {
  name: 'missing-class',
  severity: 'warning',
  summary: 'A storage, Ingress, priority or runtime class does not exist.',
  example: '`storageClassName: standrad`, or a misspelled Ingress, priority or runtime class.',
  fix: 'Correct the name, or pass the class with `-f`.',
  checks: {
    object: (subject) =>
      checkTargets(subject, 'IngressClass', 'PriorityClass', 'RuntimeClass', 'StorageClass'),
  },
  assumptions: absenceAssumptions,
};

export const missingPolicyRule: Rule<AbsenceFacts> = {
  name: 'missing-policy',
  severity: 'warning',
  summary: 'A binding names an admission policy that does not exist.',
  example: "A binding's `policyName` is misspelled.",
  fix: 'Correct the name.',
  checks: {
    object: (subject) =>
      checkTargets(subject, 'MutatingAdmissionPolicy', 'ValidatingAdmissionPolicy'),
  },
  assumptions: absenceAssumptions,
};

export const missingVolumeRule: Rule<AbsenceFacts> = {
  name: 'missing-volume',
  severity: 'warning',
  summary: 'The volume or the data source of a claim does not exist.',
  example: "A claim's `volumeName` or `dataSource` is misspelled.",
  fix: 'Correct the name.',
  checks: {
    object: (subject) => [
      ...checkTargets(subject, 'PersistentVolume'),
      ...checkDataSources(subject),
    ],
  },
  assumptions: absenceAssumptions,
};

export const missingServiceRule: Rule<AbsenceFacts> = {
  name: 'missing-service',
  severity: 'warning',
  summary: 'A Service that an object names does not exist.',
  example: 'An Ingress, route, webhook or StatefulSet names `web`, and the Service is `shop-web`.',
  fix: 'Correct the name.',
  checks: {
    object: (subject) => [...checkTargets(subject, 'Service'), ...checkSubdomain(subject)],
  },
  assumptions: [
    ...originAssumptions,
    {
      name: 'pods-need-no-dns',
      summary:
        'A StatefulSet works without the Service of its `serviceName`. It stays a warning if the project has an address such as `db-0.db`, or a similar or headless Service.',
      explain: ({ absence }) => {
        if (absence?.type !== 'missing-object') return undefined;
        const { subject, target } = absence;
        return (
          subject.entry.type === 'StatefulSet' &&
          !isGoverningServiceUsed(subject, target.name) &&
          'its Pods need stable names, but no DNS records'
        );
      },
    },
    unrenderedSourceProvides,
    objectAlreadyExists,
  ],
};

export const missingNamespaceRule: Rule<AbsenceFacts> = {
  name: 'missing-namespace',
  severity: 'warning',
  summary: 'Objects are in a namespace that the project does not create.',
  example: 'An object is in `shpo`, and the project creates `shop`.',
  fix: 'Correct the namespace.',
  assumptions: [clusterProvides],
};

function* checkTargets(
  subject: Subject,
  ...kinds: Reference['kind'][]
): Iterable<Problem<AbsenceFacts>> {
  const references = [...listReferences(subject.entry)].filter(({ kind }) => kinds.includes(kind));
  for (const reference of resolveReferences(subject, references)) yield* checkTarget(reference);
}

/** A Pod gets a DNS name in its `subdomain` only if a Service has that name. */
function* checkSubdomain(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  const { pod, namespace } = subject;
  const name = pod?.spec.subdomain ?? '';
  if (name === '' || subject.find('Service', namespace, name) !== undefined) return;
  const target = { kind: 'Service', namespace, name } as const;
  const intended = findNameToSuggest(name, candidateNames(subject, target));
  const message = `service "${name}" not found (subdomain)`;
  yield { target, message, ...unknownValue(intended) };
}

/** Returns the subject if it is a claim, and the claim templates in it. */
const claimsOf = ({ entry, object, pod }: Subject): (JsonObject | undefined)[] => [
  ...(entry.type === 'PersistentVolumeClaim' ? [object] : []),
  ...getObjects(object, 'spec', 'volumeClaimTemplates'),
  ...(pod?.spec.volumes ?? []).map((each) => getObject(each, 'ephemeral', 'volumeClaimTemplate')),
];

/** Checks the claim or snapshot from which a claim is cloned or restored. */
function* checkDataSources(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  for (const claim of claimsOf(subject)) {
    const source =
      getObject(claim, 'spec', 'dataSourceRef') ?? getObject(claim, 'spec', 'dataSource');
    if (source === undefined) continue;
    const kind = getString(source, 'kind');
    const name = getString(source, 'name');
    const group = getString(source, 'apiGroup');
    const namespace = getString(source, 'namespace') || subject.namespace;
    const names = subject
      .list(group === '' ? kind : `${kind}.${group}`, namespace)
      .filter(({ metadata }) => metadata.uid !== subject.object.metadata.uid)
      .map(({ metadata }) => metadata.name);
    if (names.includes(name)) continue;
    const intended = correctTypo(name, names);
    const message = `${kind.toLowerCase()} "${name}" not found (dataSource)`;
    yield {
      target: { kind, namespace, name },
      message,
      ...unknownValue(intended),
    };
  }
}
