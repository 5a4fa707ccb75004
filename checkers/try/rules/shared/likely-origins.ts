// Decides whether something that is missing here is likely to exist in a real cluster, where system
// components, operators and the project's own containers run. For example, a Service that selects
// `cnpg.io/cluster=db` will get its Pods from an operator. Each exported function tests one
// possible origin for absence-assumptions.ts, so it must not accept a mere typing mistake.
import { getObjects } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { knownProjects } from '../../../live/known-projects.ts';
import type { MissingObject, MissingPods } from './absence.ts';
import { findOperatorInput } from './creators.ts';
import { candidateNames } from './explain-absence.ts';
import { compareLabels, type Labels } from './labels.ts';
import { findWorkloadThatManagesPods } from './permissions.ts';
import { correctTypo, findSimilarName } from '../../../suggest-name.ts';

const systemObjects = knownProjects.flatMap((project) => project.systemObjects ?? []);
const systemPods = knownProjects.flatMap((project) => project.systemPods ?? []);
const systemRolePrefixes = knownProjects.flatMap((project) => project.clusterRolePrefix ?? []);

/** Whether a real cluster comes with the target, as with the Service kube-system/kube-dns. */
export function isSystemObject({ subject, target }: MissingObject): boolean {
  const { kind, namespace, name } = target;
  // A component such as CoreDNS has objects of several kinds under its name, but no Secret.
  if (namespace === 'kube-system' && systemObjects.includes(name)) return kind !== 'Secret';
  if (kind === 'ClusterRole') return systemRolePrefixes.some((prefix) => name.startsWith(prefix));
  // A real cluster has a ServiceAccount for each built-in controller. The built-in bindings name
  // those accounts, so a target that one of them names would exist there.
  return subject.snapshot
    .list('ClusterRoleBinding')
    .filter(({ isUserCreated }) => !isUserCreated)
    .flatMap(({ object }) => getObjects(object, 'subjects'))
    .some((it) => it['kind'] === kind && it['name'] === name && it['namespace'] === namespace);
}

/** Whether the selector is meant for a component of the cluster, and not for the project's own Pods. */
export function selectsSystemPods({ subject, wanted, isTypo }: MissingPods): boolean {
  const component = wanted['k8s-app'] ?? wanted['component'];
  if (subject.namespace !== 'kube-system' || component === undefined) return false;
  if (systemPods.includes(component)) return !isTypo;
  // Any other name may be an add-on that `systemPods` lacks. That is accepted unless it resembles a
  // known name, or a Pod here has labels like the wanted ones.
  const isMisspelled = correctTypo(component, systemPods) !== undefined;
  return !isMisspelled && subject.podsInAllNamespaces().every((pod) => hasNoneOf(wanted, pod));
}

/**
 * Returns the operator's input, a custom resource, from which it probably creates the missing object.
 * For a missing Secret `db-app`, that may be the Postgres cluster `db`.
 */
export function findOperatorInputForObject({ subject, target }: MissingObject) {
  const { kind, namespace, name } = target;
  // If the object has ever existed, the project itself has deleted it or has created it too late.
  const isProjectsOwn = subject.snapshot.named(kind, namespace, name).length > 0;
  const isTypo = findSimilarName(name, candidateNames(subject, target)) !== undefined;
  return isProjectsOwn || isTypo ? undefined : findOperatorInput(subject, target);
}

/** Returns the custom resource that a wanted label names, as `cnpg.io/cluster=db` does. */
export function findOperatorInputForPods({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  const { namespace } = subject;
  const pods = subject.pods(namespace);
  for (const [key, value] of Object.entries(wanted)) {
    // A value that an existing Pod has, such as the name of the Helm release, points to no operator.
    const describesExistingPod = pods.some(
      ({ metadata }) => metadata.name === value || metadata.labels?.[key] === value,
    );
    if (describesExistingPod) continue;
    const input = findOperatorInput(subject, { kind: 'Pod', namespace, name: value });
    if (input !== undefined) return input;
  }
  return undefined;
}

const generatedLabelPrefixes = [
  'statefulset.kubernetes.io/',
  'apps.kubernetes.io/',
  'batch.kubernetes.io/',
];

/** Whether a workload's controller adds the label to its Pods, as it does `pod-template-hash`. */
const isGeneratedLabel = (key: string): boolean =>
  key === 'job-name' ||
  key.endsWith('-hash') ||
  generatedLabelPrefixes.some((prefix) => key.startsWith(prefix));

/**
 * Returns the Pod template of a workload that has no Pods yet, but whose Pods could match. For
 * example, the Pods of a CronJob will get the label `job-name`, which its template lacks.
 */
export function findTemplateOfFuturePods({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return subject.pods(subject.namespace).find((pod) => {
    const { hasConflict, missingKeys } = compareWithPod(wanted, pod);
    if (hasConflict) return false;
    const lacksOnlyGenerated = missingKeys.length > 0 && missingKeys.every(isGeneratedLabel);
    // `subject.pods` also lists the template of each workload, as a Pod that has no phase.
    const isTemplate = pod.status.phase === undefined;
    return lacksOnlyGenerated && isTemplate && !subject.hasPods(pod.metadata.uid);
  });
}

/**
 * Returns a workload whose Pods have some of the wanted labels, and the permission to add the
 * others. For example, the elected leader of a database labels itself `role=primary`.
 */
export function findSelfLabelingWorkload({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return findWorkloadThatManagesPods(subject, ['patch', 'update'], (pod) => {
    const { hasConflict, missingKeys } = compareWithPod(wanted, pod);
    const lacksSome = missingKeys.length > 0;
    const hasSome = missingKeys.length < Object.keys(wanted).length;
    return !hasConflict && hasSome && lacksSome;
  });
}

/**
 * Returns a workload that may create the wanted Pods, as a CI runner does. Its own Pods must have
 * none of the wanted labels. Otherwise the selector is probably meant for them, and has a mistake.
 */
export function findPodCreatingWorkload({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return findWorkloadThatManagesPods(subject, ['create'], (pod) => hasNoneOf(wanted, pod));
}

/** Whether the Pod has nothing that resembles one of the wanted labels. */
function hasNoneOf(wanted: Labels, pod: Pod): boolean {
  const wantedCount = Object.keys(wanted).length;
  if (wantedCount === 0) return false;
  const { hasConflict, missingKeys } = compareWithPod(wanted, pod);
  return !hasConflict && missingKeys.length === wantedCount;
}

/**
 * Tells why a Pod does not match. A conflict is a label that it has in place of a wanted one. For
 * the selector `app=db,role=primary`, a Pod with `app=db` is only missing the key `role`. One with
 * `app=web` (another value) or `name=db` (another key) also has a conflict.
 */
function compareWithPod(wanted: Labels, { metadata }: Pod) {
  const { actual: conflicting, absent: missingKeys } = compareLabels(wanted, metadata.labels);
  return { hasConflict: Object.keys(conflicting).length > 0, missingKeys };
}
