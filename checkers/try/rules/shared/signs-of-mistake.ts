// Tells a wrong reference from one to an object that the user's cluster already has. A Pod that
// needs the Secret `db-credentials` may expect the user to create it. One that needs the ConfigMap
// `setings`, beside the project's own `settings`, has a mistake.
import { stringifyJson } from '../../../../apiserver/apimachinery/json/json.ts';
import { requiredReferences } from '../../../../simulation/kubelet/references.ts';
import { generatedSuffix } from '../../../repository/flux/flux-references.ts';
import { correctTypo, findNameToSuggest, isCertainTypo } from '../../../suggest-name.ts';
import { podOf } from '../../snapshot/pods.ts';
import { isVisibleIn, type AnyObject, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { MissingObject } from './absence.ts';
import { findCreatingWorkloads, predictObjects, wouldProvideObject } from './creators.ts';
import { candidateNames, confusableKinds } from './explain-absence.ts';
import { listReferences } from './list-references.ts';
import { allowsVerb, rulesOf } from './permissions.ts';

/** Whether the project shows that it was meant to have the missing object itself. */
export const hasSignOfMistake = (absence: MissingObject): boolean =>
  [
    wasProvidedByProject,
    isInOtherNamespace,
    hasWrongKind,
    hasWrongName,
    leavesConfigMapUnused,
  ].some((isSign) => isSign(absence));

/** The object, or the input of its controller, was deleted or came too late. */
const wasProvidedByProject = ({ subject, target }: MissingObject): boolean =>
  subject.snapshot.entries.some(
    ({ isUserCreated, object }) =>
      isUserCreated && isVisibleIn(target.namespace, object) && wouldProvideObject(object, target),
  );

/** Every namespace has the ServiceAccount `default`, so that name shows nothing. */
const isInOtherNamespace = ({ subject, target: { kind, name } }: MissingObject): boolean =>
  name !== 'default' && subject.find(kind, undefined, name) !== undefined;

/** A chart often has a ConfigMap with the name of the Secret that it expects, and uses both. */
function hasWrongKind({ subject, target: { kind, name } }: MissingObject): boolean {
  const otherKind = confusableKinds[kind];
  if (otherKind === undefined) return false;
  const namespace = otherKind === 'ClusterRole' ? undefined : subject.namespace;
  if (subject.find(otherKind, namespace, name) === undefined) return false;
  return otherKind.endsWith('Role') || !isReferenced(subject, otherKind, name);
}

function hasWrongName({ subject, target }: MissingObject): boolean {
  const { kind, name } = target;
  const names = [
    ...candidateNames(subject, target),
    ...predictObjects(subject, target).map((it) => it.name),
    ...subject
      .customResources(target.namespace)
      .flatMap(({ object }) => (object.kind === kind ? object.metadata.name : [])),
  ];
  const createdNames = findCreatingWorkloads(subject, target).flatMap((it) => it.names);
  const stemOf = (it: string): string => it.replace(generatedSuffix, '');
  // The reference lacks the hash that kustomize has given the object.
  if (names.map(stemOf).includes(name)) return true;
  if ([...names.map(stemOf), ...createdNames].some((it) => isCertainTypo(name, it))) return true;

  // A looser likeness counts only if nothing uses the other object, because a project may well use
  // its own `app-secret` and the cluster's `api-secret`.
  const isUnused = (it: string): boolean => !isReferenced(subject, kind, it);
  const unusedStems = names.filter(isUnused).map(stemOf);
  // The reference lacks the prefix that kustomize or a chart has given the object.
  if (unusedStems.some((it) => it.endsWith(`-${name}`))) return true;
  if (correctTypo(name, [...unusedStems, ...createdNames.filter(isUnused)]) !== undefined)
    return true;
  return !kind.endsWith('Role') && findNameToSuggest(name, unusedStems) !== undefined;
}

/**
 * After a rename, a ConfigMap is left that no object mentions. One with a label that no workload has,
 * such as `grafana_dashboard`, does not count, because a program may find it by that label.
 */
function leavesConfigMapUnused({ subject, target }: MissingObject): boolean {
  if (target.kind !== 'ConfigMap') return false;
  const own = listOwnObjects(subject);
  const { snapshot, namespace = '' } = subject;
  const pods = own.flatMap((entry) => podOf(entry) ?? []);
  // A controller such as Argo Rollouts reads its ConfigMaps through the API, under fixed names.
  if (pods.some((pod) => allowsVerb(rulesOf(pod, namespace, snapshot), 'get', 'configmaps')))
    return false;
  const workloads = own.filter((entry) => podOf(entry) !== undefined).map(({ object }) => object);
  const workloadLabels = new Set([...workloads, ...pods].flatMap(listLabels));
  const isMentioned = (configMap: Entry): boolean =>
    own.some(
      (it) => it !== configMap && stringifyJson(it.object).includes(configMap.object.metadata.name),
    );
  return own
    .filter(({ type }) => type === 'ConfigMap')
    .filter(({ object }) => listLabels(object).every((it) => workloadLabels.has(it)))
    .some((it) => !isMentioned(it));
}

const listLabels = ({ metadata }: Pick<AnyObject, 'metadata'>): string[] =>
  Object.entries(metadata.labels ?? {}).map(([key, value]) => `${key}=${value}`);

/** Whether the project has a ServiceAccount without any binding, for which a wrong one may be meant. */
export function hasUnboundAccount({ snapshot }: Subject, namespace: string | undefined): boolean {
  const own = listProjectEntries(snapshot);
  const bound = own
    .filter(({ type }) => type.endsWith('RoleBinding'))
    .flatMap((entry) => [...listReferences(entry)])
    .flatMap(({ kind, name }) => (kind === 'ServiceAccount' ? [name] : []));
  return own
    .filter(
      ({ type, object }) => type === 'ServiceAccount' && object.metadata.namespace === namespace,
    )
    .some(({ object }) => !bound.includes(object.metadata.name));
}

/** A hook belongs to the project even after Helm has deleted it. */
const listProjectEntries = ({ entries }: Snapshot): Entry[] =>
  entries.filter(({ isUserCreated, isGone, isHook }) => isUserCreated && (!isGone || isHook));

const listOwnObjects = (subject: Subject): Entry[] =>
  listProjectEntries(subject.snapshot).filter(
    ({ object }) => object.metadata.namespace === subject.namespace,
  );

const isReferenced = (subject: Subject, kind: string, name: string): boolean =>
  listOwnObjects(subject).some((entry) => {
    const pod = podOf(entry);
    const ofPod = pod === undefined ? [] : requiredReferences(pod, { includesOptional: true });
    return [...listReferences(entry), ...ofPod].some((it) => it.kind === kind && it.name === name);
  });
