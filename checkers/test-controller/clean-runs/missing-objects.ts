// Finds the objects that the controller needs, and that nothing has created. Many controllers also
// look for optional objects, so a 404 alone is no sign: the scenario must refer to the object, or
// the controller must report an error that names it.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import { formatKey } from '../model/object-key.ts';
import {
  hasSucceeded,
  keepsFailing,
  listFailingStatuses,
  listRepeatedErrors,
  listWarnings,
} from './reported-errors.ts';
import { findRepeatedReads, wordsOf, type Sign, type StepEnd } from './sign.ts';

interface Lookup {
  /** As the evidence spells it, such as `Secret` or `secrets`. */
  readonly kind: string;
  readonly name: string;
  /** The text for the user, which has the namespace if the evidence has it. */
  readonly object: string;
  readonly evidence: string;
}

export function findMissingObjects(end: StepEnd): Sign[] {
  const hasNeverExisted = ({ kind, name }: Lookup): boolean =>
    !end.snapshot.histories.some(
      (it) => it.latest.metadata.name === name && kind.toLowerCase().startsWith(stemOf(it.kind)),
    );
  const required = findRequiredObjects(end);
  const lookups = [...required, ...findPossiblyRequiredObjects(end)].filter(hasNeverExisted);
  return uniqueBy(lookups, ({ name }) => name).map((lookup) => {
    const { object, evidence } = lookup;
    if (required.includes(lookup)) {
      const reason = `the controller needs ${object}, which does not exist`;
      return { type: 'blocked', reason, evidence, advice: adviseToAdd(object) };
    }
    return {
      type: 'possible-cause',
      reason: `the controller may need ${object}, which does not exist`,
      evidence,
      advice: `${adviseToAdd(object)} If it is optional, pass --accept clean-runs-stuck.`,
    };
  });
}

/** Returns the objects that a repeated error or a failing status names. */
function findRequiredObjects(end: StepEnd): Lookup[] {
  const errors = [
    ...listRepeatedErrors(end),
    ...listFailingStatuses(end.snapshot).map(({ message }) => message),
  ];
  return [
    ...listRepeatedLookups(end).filter((lookup) => isNamedIn(errors, lookup)),
    // A controller that reads from its cache sends no request, so its error is the only evidence.
    ...errors.flatMap(parseNotFound),
  ];
}

/**
 * Returns the objects that a sample or a Warning Event names. A controller that requeues without an
 * error sends the same requests as one that uses defaults, unless the latter then creates something.
 */
function findPossiblyRequiredObjects(end: StepEnd): Lookup[] {
  if (hasSucceeded(end)) return [];
  // The Events of built-in objects, such as a Pending Pod, have their own signs.
  const warnings = listWarnings(end)
    .filter(({ history }) => history.hasOwnStatus)
    .map(({ event }) => getString(event, 'message'));
  const references = listReferences(end);
  const isMentioned = (lookup: Lookup): boolean =>
    references.some(({ value }) => value === lookup.name) || isNamedIn(warnings, lookup);
  const isReferencedWithKind = ({ kind, name }: Lookup): boolean =>
    references.some(({ value, context }) => value === name && context.includes(stemOf(kind)));
  const singleReads = end.requests.filter(isFailedGet);
  const lookups = [
    ...listRepeatedLookups(end).filter(isMentioned),
    ...warnings.flatMap(parseNotFound),
    // A controller that requeues after a long time looks only once during the step.
    ...[...lookupsOf(singleReads, 'asks for'), ...end.stepLog.flatMap(parseNotFound)].filter(
      isReferencedWithKind,
    ),
  ];
  return keepsFailing(end) ? lookups : lookups.filter((it) => !isFollowedByCreation(it, end));
}

const isFailedGet = ({ verb, code }: RequestRecord): boolean => verb === 'get' && code === 404;

function isFollowedByCreation({ name }: Lookup, { requests }: StepEnd): boolean {
  const index = requests.findIndex((record) => isFailedGet(record) && record.name === name);
  return index >= 0 && requests.slice(index).some(({ code }) => code === 201);
}

const isNamedIn = (texts: readonly string[], { name }: Lookup): boolean =>
  texts.some((text) => wordsOf(text).includes(name));

const listRepeatedLookups = (end: StepEnd): Lookup[] =>
  lookupsOf(findRepeatedReads(end, 404), 'keeps asking for').filter(
    (it) => !lacksNamespace(it, end),
  );

/** If the controller's own creation of the object gets 404, what it needs is the namespace. */
const lacksNamespace = ({ kind, name }: Lookup, { requests }: StepEnd): boolean =>
  requests.some(
    (it) => it.verb === 'create' && it.code === 404 && it.kind === kind && it.name === name,
  );

const adviseToAdd = (object: string): string => `Add a manifest of ${object} with -f.`;

/** Returns the advice for an error that names a missing object, as an admission error may. */
export const adviseOnNotFound = (message: string): string | undefined =>
  parseNotFound(message).map(({ object }) => adviseToAdd(object))[0];

/** Whether an error says that an object was not found, and the step has deleted that object. */
export const namesDeletedSample = (line: string, { step: { action } }: StepEnd): boolean =>
  action.type === 'delete' &&
  parseNotFound(line).some(({ kind, name }) =>
    action.manifests.some(
      ({ object }) => object.metadata.name === name && stemOf(object.kind) === stemOf(kind),
    ),
  );

const lookupsOf = (requests: StepEnd['requests'], action: string): Lookup[] =>
  requests
    .filter(({ kind }) => kind !== '')
    .map(({ kind, namespace, name }) => {
      const object = formatKey(kind, namespace, name);
      return { kind, name, object, evidence: `the controller ${action} ${object}, and gets 404` };
    });

/** Reads `Secret "db" not found` or `secrets "db" not found`, also inside a JSON string. */
function parseNotFound(text: string): Lookup[] {
  const [, kind, name] = /([\w.]+) \\*"([\w.-]+)\\*" not found/.exec(text) ?? [];
  if (kind === undefined || name === undefined) return [];
  const evidence = `the controller reports ${kind} "${name}" not found`;
  return [{ kind, name, object: `${kind} ${name}`, evidence }];
}

/** Returns `networkpolic` for both `NetworkPolicy` and `networkpolicies.networking.k8s.io`. */
const stemOf = (kind: string): string => kind.toLowerCase().replace(/(?:ies|y|e?s)?(?:\..*)?$/, '');

/** A string in a manifest, which may be the name of another object. */
interface Reference {
  readonly value: string;
  /** The text that may name that object's kind, in lower case, such as `secretname`. */
  readonly context: string;
}

/** Covers the manifests so far, without their metadata, which names the object itself. */
const listReferences = ({ scenario, step }: StepEnd): Reference[] =>
  scenario.steps
    .filter(({ number }) => number <= step.number)
    .flatMap(({ action }) => ('manifests' in action ? action.manifests : []))
    .flatMap(({ object }) => referencesIn({ ...object, metadata: {} }, ''));

function referencesIn(node: Json | undefined, parentKey: string): Reference[] {
  if (Array.isArray(node)) return node.flatMap((item) => referencesIn(item, parentKey));
  if (typeof node === 'string') return [{ value: node, context: parentKey.toLowerCase() }];
  if (!isJsonObject(node)) return [];
  // The field `name` says nothing of the kind. That is in `secretRef`, or in a field `kind`.
  return Object.entries(node).flatMap(([key, value]) =>
    referencesIn(value, key === 'name' ? `${parentKey} ${getString(node, 'kind')}` : key),
  );
}
