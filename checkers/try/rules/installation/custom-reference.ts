// A custom resource of a well-known project refers to an object that does not exist, as when a
// Certificate's `issuerRef` names no Issuer. checkers/known-projects.ts lists the fields that hold
// such references. Below, a `field` is an entry of that list, with a path and the target's default
// kind and group. A `reference` is the value that the user wrote at that path, such as `{ name:
// 'ca' }`.
import {
  getBool,
  getObjects,
  getOptionalString,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import {
  parseApiVersion,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import { objectsInSpec, type CustomReference } from '../../../live/known-projects.ts';
import { labelOf, type AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule, Target } from '../rule.ts';
import { absenceAssumptions, findFluxInstance, fluxKinds } from '../shared/absence-assumptions.ts';
import { unknownValue, type AbsenceFacts, type Diagnosis } from '../shared/absence.ts';
import { customReferencesOf } from '../shared/list-references.ts';
import { checkMonitor } from '../shared/monitors.ts';
import { checkKeys, checkTarget, resolveReferences } from '../shared/references.ts';
import { correctTypo, findNameToSuggest, suggest } from '../../../suggest-name.ts';

export const customReferenceRule: Rule<AbsenceFacts> = {
  name: 'custom-reference',
  severity: 'warning',
  summary: 'A well-known custom resource refers to something that does not exist.',
  example:
    "A ServiceMonitor selects the Pods' labels instead of the Service's. It covers Prometheus Operator, KEDA, VPA, cert-manager, Flux and Gateway API.",
  fix: 'Correct the selector, port or name.',
  checks: { object: checkCustomReferences },
  assumptions: absenceAssumptions,
  blindSpots: [
    { phrase: 'the ports that are not given by name in', appliesTo: monitorsUnnamedPort },
    { phrase: 'the references in', appliesTo: isUnfamiliarCustomResource },
  ],
};

function* checkCustomReferences(subject: Subject): Iterable<Problem<AbsenceFacts>> {
  for (const field of customReferencesOf(subject.entry.type)) {
    const references = objectsInSpec(subject.object, field.path);
    // A ServiceMonitor or a PodMonitor selects its targets by label. All others name them.
    const problems =
      field.usesSelector === true
        ? checkMonitor(subject, field, references)
        : references.flatMap((reference) => [...checkNamedTarget(subject, field, reference)]);
    yield* problems;
  }
}

/** A kind such as ClusterIssuer is taken to be cluster-scoped. A plain `Cluster` is not. */
const hasClusterPrefix = (kind: string): boolean => /^Cluster./.test(kind);

/** Returns the API group that the reference states, or else the field's default. */
function targetGroupOf(kind: string, field: CustomReference, reference: JsonObject): string {
  const defaultGroup = field.group ?? '';
  const apiVersion = getString(reference, 'apiVersion');
  const statedGroup =
    apiVersion === '' ? getOptionalString(reference, 'group') : parseApiVersion(apiVersion).group;
  if (statedGroup === undefined) return defaultGroup;
  // An empty group normally means the core group. But with the field's default kind, as in
  // `{ kind: Issuer, group: '' }`, it has merely been left blank.
  if (statedGroup === '' && kind === field.kind) return defaultGroup;
  return statedGroup;
}

/** Returns the type by which to look up the target: `Deployment`, or `Issuer.cert-manager.io`. */
function targetTypeOf(kind: string, field: CustomReference, reference: JsonObject): string {
  const group = targetGroupOf(kind, field, reference);
  // A route's `parentRefs` may name a Service without a group. The default would be the group of
  // the Gateway API, which has no such kind, so that Service is taken to be the built-in one.
  if (kind === 'Service' && group === field.group) return kind;
  // The group of a CRD must contain a dot, so one such as `apps` is built in.
  return group.includes('.') ? `${kind}.${group}` : kind;
}

/** Checks one reference, such as `{ name: 'ca' }` in the field `issuerRef`. */
function* checkNamedTarget(
  subject: Subject,
  field: CustomReference,
  reference: JsonObject,
): Iterable<Problem<AbsenceFacts>> {
  const kind = getString(reference, 'kind') || field.kind;
  const name = getString(reference, 'name') || getString(reference, 'secretName');
  if (name === '' || getBool(reference, 'optional')) return;
  const namespace = hasClusterPrefix(kind)
    ? undefined
    : getString(reference, 'namespace') || subject.namespace;
  if (kind === 'Secret') {
    const key = getString(reference, 'key');
    const keys = key === '' ? [] : [key];
    for (const it of resolveReferences(subject, [
      { kind, name, namespace, keys, from: field.path },
    ]))
      yield* [...checkTarget(it), ...checkKeys(it)];
    return;
  }
  const type = targetTypeOf(kind, field, reference);
  const target = { kind, namespace, name };
  const found = subject.find(type, namespace, name);
  if (found === undefined) {
    const message = `${kind} "${name}" not found (${field.path})`;
    // Flux stops reconciling an object whose source or dependency is gone.
    if (fluxKinds.includes(kind) && subject.snapshot.latest(type, namespace, name)?.isGone === true)
      yield { target, message, severity: 'error', advice: '; it has been deleted' };
    else yield { target, message, ...diagnoseAbsence(subject, field, type, target) };
  } else if (kind === 'Gateway') {
    for (const problem of checkListener(found, field, reference)) yield { target, ...problem };
  }
}

/** A route's reference to a Gateway may name one of its listeners in `sectionName`. */
function* checkListener(
  gateway: AnyObject,
  field: CustomReference,
  reference: JsonObject,
): Iterable<Problem<AbsenceFacts>> {
  const section = getString(reference, 'sectionName');
  const listeners = getObjects(gateway, 'spec', 'listeners').map((it) => getString(it, 'name'));
  if (section === '' || listeners.includes(section)) return;
  const message = `Gateway "${gateway.metadata.name}" has no listener "${section}" (${field.path})`;
  yield { message, advice: suggest(section, listeners, 'it has') };
}

/** Gives a warning with the advice "did you mean". */
const likelyTypoOf = (intendedName: string): Diagnosis => unknownValue(intendedName);

/** Gives only a note, which assumes that the user's cluster has the target. */
const mayExistInCluster = (): Diagnosis => unknownValue(undefined);

function diagnoseAbsence(
  subject: Subject,
  field: CustomReference,
  type: string,
  target: Target,
): Diagnosis {
  const isClusterScoped = hasClusterPrefix(target.kind);
  // Issuer and ClusterIssuer, for example, are easily confused.
  const typeOfOtherScope = isClusterScoped ? type.replace('Cluster', '') : `Cluster${type}`;
  const anyNamespace = undefined;
  const inOtherScope = subject.find(typeOfOtherScope, anyNamespace, target.name);
  if (inOtherScope !== undefined) return { advice: `; there is ${labelOf(inOtherScope)}` };
  if (field.isOftenElsewhere === true) return diagnoseExternalTarget(subject, type, target);
  const names = subject.names(type, target.namespace);
  // A shared object such as an Issuer may come with the user's cluster. But if the project has
  // objects of that kind in the namespace, it means one of those.
  const belongsToCluster = isClusterScoped || (field.isShared === true && names.length === 0);
  if (belongsToCluster) {
    const intended = findNameToSuggest(target.name, names);
    return intended === undefined ? mayExistInCluster() : likelyTypoOf(intended);
  }
  return {
    advice: suggest(target.name, names, 'there are'),
    absence: { type: 'missing-object', subject, target },
  };
}

/**
 * Diagnoses a target that is often defined outside the project, such as a Flux GitRepository. It is
 * a mistake if the project has an object with almost that name, or with that name in another
 * namespace.
 */
function diagnoseExternalTarget(subject: Subject, type: string, target: Target): Diagnosis {
  const others = subject
    .list(type)
    .map(({ metadata }) => metadata)
    .filter(({ uid }) => uid !== subject.object.metadata.uid);
  const names = others.filter((it) => it.namespace === target.namespace).map(({ name }) => name);
  const intended = correctTypo(target.name, names);
  if (intended !== undefined) return likelyTypoOf(intended);

  // Suppose that the reference states the namespace `flux-system`, and the object is in `default`.
  // Its manifest may just have no namespace, and a kustomize overlay that is not checked here may
  // move it to `flux-system`. So that does not count as misplaced.
  const statesOtherNamespace = target.namespace !== subject.namespace;
  const mayBeMoved = (namespace: string | undefined): boolean =>
    namespace === 'default' && statesOtherNamespace;
  const misplaced = others.find((it) => it.name === target.name && !mayBeMoved(it.namespace));
  if (misplaced === undefined) return diagnoseAbsentTarget(subject, type, target);
  return {
    advice: `; it is in namespace ${misplaced.namespace ?? ''}, not ${target.namespace ?? ''}`,
  };
}

/** A project with the Kustomization of `flux bootstrap`, or a FluxInstance, has all Flux objects of its cluster. */
function diagnoseAbsentTarget(subject: Subject, type: string, target: Target): Diagnosis {
  const root =
    subject.find('Kustomization.kustomize.toolkit.fluxcd.io', undefined, 'flux-system') ??
    findFluxInstance(subject);
  if (root === undefined || !fluxKinds.includes(target.kind)) return mayExistInCluster();
  return {
    advice: suggest(target.name, subject.names(type, target.namespace), 'there are'),
    absence: { type: 'missing-object', subject, target },
  };
}

/**
 * Whether an endpoint of a ServiceMonitor or a PodMonitor lacks `port`, which holds a port's name.
 */
function monitorsUnnamedPort({ entry, object }: Subject): boolean {
  return customReferencesOf(entry.type)
    .filter(({ usesSelector }) => usesSelector)
    .flatMap(({ path }) => objectsInSpec(object, path))
    .some((endpoint) => getString(endpoint, 'port') === '');
}

/** The fields that refer to other objects are known only for some kinds, such as a Certificate. */
function isUnfamiliarCustomResource({ entry }: Subject): boolean {
  return entry.resource?.isCustom === true && customReferencesOf(entry.type).length === 0;
}
