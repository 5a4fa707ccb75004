// Finds the likeliest reason why an object that a manifest refers to is missing. Each reason is a
// suffix for the finding's message, as in `secret "db" not found (volume config); it is in
// namespace default`.
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.ts';
import { closestTo } from '../../../../runtime/text/suggest.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Target } from '../rule.ts';
import { findCreatingWorkloads, predictObjects } from './creators.ts';
import { findNameToSuggest, findSimilarName, suggest } from '../../../suggest-name.ts';

/** Returns the first reason that fits, or an empty string if none does. */
export function explainAbsence(subject: Subject, target: Target): string {
  // These objects exist, or a well-known controller such as cert-manager would create them.
  const knownNames = [
    ...candidateNames(subject, target),
    ...predictObjects(subject, target).map(({ name }) => name),
  ];
  return (
    explainWrongTime(subject, target) ??
    explainWrongKind(subject, target) ??
    explainWrongNamespace(subject, target, knownNames) ??
    explainWrongName(subject, target, knownNames)
  );
}

/** Returns the names of the existing objects that the subject may have meant. */
export function candidateNames(subject: Subject, { kind, namespace }: Target): string[] {
  const { pod } = subject;
  if (kind !== 'Service' || pod === undefined) return subject.names(kind, namespace);
  // Only a Service that selects its Pods can be the one that a workload means.
  return subject
    .list(kind, namespace)
    .filter((service) => labelSelectorFrom(selectorOf(service)).matches(pod.metadata.labels))
    .map(({ metadata }) => metadata.name);
}

/**
 * Explains a target that has existed, but not while the subject needed it. The `snapshot` also has
 * the deleted objects.
 */
function explainWrongTime(
  { snapshot, entry: subjectEntry }: Subject,
  target: Target,
): string | undefined {
  const targetEntry = snapshot.latest(target.kind, target.namespace, target.name);
  if (targetEntry === undefined) return undefined;
  // A target that was created before the subject can be missing only because it was deleted.
  const isOlderThanSubject = targetEntry.createdAtMs < subjectEntry.createdAtMs;
  const isOutlivedBySubject = targetEntry.isGone && !subjectEntry.isGone;
  if (isOlderThanSubject || isOutlivedBySubject) return '; it was deleted';
  return subjectEntry.isHook
    ? '; it is created only after this hook, for which Helm waits'
    : `; it was created only after this ${subjectEntry.object.kind} was deleted`;
}

export const confusableKinds: Partial<Record<string, string>> = {
  Role: 'ClusterRole',
  ClusterRole: 'Role',
  Secret: 'ConfigMap',
  ConfigMap: 'Secret',
};

function explainWrongKind(subject: Subject, { kind, name }: Target): string | undefined {
  const otherKind = confusableKinds[kind];
  if (otherKind === undefined) return undefined;
  const namespace = otherKind === 'ClusterRole' ? undefined : subject.namespace;
  if (subject.find(otherKind, namespace, name) === undefined) return undefined;
  return `; there is a ${otherKind} of that name`;
}

function explainWrongNamespace(
  subject: Subject,
  { kind, namespace, name }: Target,
  knownNames: readonly string[],
): string | undefined {
  const anyNamespace = undefined;
  // If the reference states another namespace, the subject's own is the likeliest place.
  const inOtherNamespace =
    subject.find(kind, subject.namespace, name) ?? subject.find(kind, anyNamespace, name);
  // A similar name in the right namespace is a better hint than the same name in another one.
  const hasSimilarName = findSimilarName(name, knownNames) !== undefined;
  // The name `default` is no hint at all, because every namespace has such a ServiceAccount.
  if (inOtherNamespace !== undefined && !hasSimilarName && name !== 'default')
    return `; it is in namespace ${inOtherNamespace.metadata.namespace ?? ''}`;
  if (namespace !== undefined && subject.find('Namespace', anyNamespace, namespace) === undefined)
    return '; that namespace does not exist';
  return undefined;
}

function explainWrongName(subject: Subject, target: Target, knownNames: readonly string[]): string {
  const { kind, name } = target;
  // A cluster has few StorageClasses, IngressClasses and the like, so all of them are listed.
  if (kind.endsWith('Class') && knownNames.length > 0) {
    const suggestion =
      findSimilarName(name, knownNames) === undefined ? '' : suggest(name, knownNames);
    return `; the classes are ${knownNames.join(', ')}${suggestion}`;
  }
  if (findNameToSuggest(name, knownNames) !== undefined) return suggest(name, knownNames);
  return explainByCreators(subject, target);
}

/** Points to a workload, such as a Job, that may create the target or an object of a similar name. */
function explainByCreators(subject: Subject, target: Target): string {
  const creators = findCreatingWorkloads(subject, target);
  const createdNames = creators.flatMap((creator) => creator.names);
  const intended = closestTo(target.name, createdNames);
  if (intended !== undefined) return `; did you mean "${intended}"?`;
  const [creator] = creators;
  return creator === undefined ? '' : `; ${creator.label} may create it at run time`;
}
