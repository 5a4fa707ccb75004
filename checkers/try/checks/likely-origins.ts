// Decides whether something that is missing in the cluster of `frontdesk try` is likely to exist in
// a real one, where system components, operators and the project's own containers run. For example,
// a Service that selects `cnpg.io/cluster=db` will get its Pods from an operator. ../assumptions.ts
// then reduces the finding to a note, so these functions must not accept a mere typing mistake.
//
// In their arguments, `subject` is the object with the reference or selector, `target` is the
// missing object, `wanted` are the selector's labels, and `isTypo` says that a Pod has almost those
// labels.
import { getObjects } from '../../../apiserver/apimachinery/field-accessors.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import { knownProjects } from '../../known-projects.js';
import type { CauseOf } from '../problem.js';
import { findOperatorInput } from './creators.js';
import { candidateNames } from './explain-absence.js';
import { compareLabels, type Labels } from './labels.js';
import { findWorkloadThatManagesPods } from './permissions.js';
import { correctTypo, findSimilarName } from './suggest.js';

type MissingObject = CauseOf<'missing-object'>;
type MissingPods = CauseOf<'no-matching-pod'>;

const systemObjects = knownProjects.flatMap((project) => project.systemObjects ?? []);
const systemPods = knownProjects.flatMap((project) => project.systemPods ?? []);
const systemRolePrefixes = knownProjects.flatMap((project) => project.clusterRolePrefix ?? []);

/** Whether a real cluster comes with the target, as with the Service kube-system/kube-dns. */
export function isSystemObject({ subject, target }: MissingObject): boolean {
  const { kind, namespace, name } = target;
  if (namespace === 'kube-system' && systemObjects.includes(name)) return kind !== 'Secret';
  if (kind === 'ClusterRole') return systemRolePrefixes.some((prefix) => name.startsWith(prefix));
  // The built-in bindings name the accounts of a real cluster's controllers.
  return subject.history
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
  // A cluster has further add-ons, so any other name counts, unless it resembles a known one.
  const isMisspelled = correctTypo(component, systemPods) !== undefined;
  return !isMisspelled && subject.pods(undefined).every((pod) => hasNoneOf(wanted, pod));
}

/** Returns the custom resource whose operator probably creates the missing object. */
export function findOperatorInputForObject({ subject, target }: MissingObject) {
  const { kind, namespace, name } = target;
  const isProjectsOwn = subject.history.named(kind, namespace, name).length > 0;
  const isTypo = findSimilarName(name, candidateNames(subject, target)) !== undefined;
  return isProjectsOwn || isTypo ? undefined : findOperatorInput(subject, target);
}

/** Returns the custom resource that a wanted label names, as `cnpg.io/cluster=db` does. */
export function findOperatorInputForPods({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  const { namespace } = subject;
  const pods = subject.pods(namespace);
  for (const [key, value] of Object.entries(wanted)) {
    // Only a label that no Pod has can be one that an operator adds. A release name is on every Pod.
    if (pods.some(({ metadata }) => metadata.name === value || metadata.labels?.[key] === value))
      continue;
    const input = findOperatorInput(subject, { kind: 'Pod', namespace, name: value });
    if (input !== undefined) return input;
  }
  return undefined;
}

/**
 * Matches the labels that controllers add to the Pods of a template, such as
 * `statefulset.kubernetes.io/pod-name`, `job-name` and `pod-template-hash`.
 */
const generatedLabel =
  /^(statefulset\.kubernetes\.io\/|apps\.kubernetes\.io\/|batch\.kubernetes\.io\/|job-name$)|-hash$/;

/** Returns the wanted keys that the Pod lacks, or none if it also has a label that contradicts one. */
function keysToAdd(wanted: Labels, { metadata }: Pod): readonly string[] {
  const { actual, absent } = compareLabels(wanted, metadata.labels);
  return Object.keys(actual).length === 0 ? absent : [];
}

/** Returns a template without Pods that lacks only the labels that its controller would add. */
export function findTemplateOfFuturePods({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return subject.pods(subject.namespace).find((pod) => {
    const keys = keysToAdd(wanted, pod);
    const lacksOnlyGenerated = keys.length > 0 && keys.every((key) => generatedLabel.test(key));
    const isTemplate = pod.status.phase === undefined;
    return lacksOnlyGenerated && isTemplate && !subject.hasPods(pod.metadata.uid);
  });
}

/** Returns a workload whose Pods have some of the wanted labels, and may add the others. */
export function findSelfLabelingWorkload({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return findWorkloadThatManagesPods(subject, ['patch', 'update'], (pod) => {
    const missingCount = keysToAdd(wanted, pod).length;
    return missingCount > 0 && missingCount < Object.keys(wanted).length;
  });
}

/** Returns a workload that may create Pods, and that the selector is clearly not meant for. */
export function findPodCreatingWorkload({ subject, wanted, isTypo }: MissingPods) {
  if (isTypo) return undefined;
  return findWorkloadThatManagesPods(subject, ['create'], (pod) => hasNoneOf(wanted, pod));
}

/** Whether the Pod has nothing that resembles one of the wanted labels. */
function hasNoneOf(wanted: Labels, pod: Pod): boolean {
  const missingCount = keysToAdd(wanted, pod).length;
  return missingCount > 0 && missingCount === Object.keys(wanted).length;
}
