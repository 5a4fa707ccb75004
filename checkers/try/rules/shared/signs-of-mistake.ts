// Tells a wrong reference from one to an object that the user's cluster already has. A Pod that
// needs the Secret `db-credentials` may expect the user to create it. One that needs the ConfigMap
// `setings`, beside the project's own `settings`, has a mistake.
import { stringifyJson } from '../../../../apiserver/apimachinery/json/json.js';
import { generatedSuffix } from '../../../repository/flux/flux-references.js';
import { correctTypo, findNameToSuggest } from '../../../suggest-name.js';
import { isVisibleIn, type Entry, type Snapshot } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { MissingObject } from './absence.js';
import { findCreatingWorkloads, predictObjects, wouldProvideObject } from './creators.js';
import { candidateNames, confusableKinds } from './explain-absence.js';
import { listReferences } from './list-references.js';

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
  const stems = names.map((it) => it.replace(generatedSuffix, ''));
  // The reference lacks the hash or the prefix that kustomize or a chart has given the object.
  if (stems.some((it) => it === name || it.endsWith(`-${name}`))) return true;
  const createdNames = findCreatingWorkloads(subject, target).flatMap((it) => it.names);
  if (correctTypo(name, [...stems, ...createdNames]) !== undefined) return true;
  // A looser likeness, as of `shop-tls` and `shop`, counts only if nothing uses the other object.
  const similar = findNameToSuggest(
    name,
    names.filter((it) => !isReferenced(subject, kind, it)),
  );
  return similar !== undefined && !kind.endsWith('Role');
}

/**
 * After a rename, a ConfigMap is left that no object mentions. One with labels does not count,
 * because a program may find it by those.
 */
function leavesConfigMapUnused({ subject, target }: MissingObject): boolean {
  if (target.kind !== 'ConfigMap') return false;
  const own = listOwnObjects(subject);
  const isMentioned = (configMap: Entry): boolean =>
    own.some(
      (it) => it !== configMap && stringifyJson(it.object).includes(configMap.object.metadata.name),
    );
  return own
    .filter(({ type, object }) => type === 'ConfigMap' && object.metadata.labels === undefined)
    .some((it) => !isMentioned(it));
}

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
  listOwnObjects(subject).some((entry) =>
    [...listReferences(entry)].some((it) => it.kind === kind && it.name === name),
  );
