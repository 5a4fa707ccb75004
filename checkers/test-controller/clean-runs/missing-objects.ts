// Finds the objects that the controller needs, and that nothing has created. Many controllers also
// look for optional objects, so a 404 alone is no sign: the scenario must refer to the object, or
// the controller must complain about it.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { groupBy } from '../../append.js';
import { formatKey } from '../model/object-key.js';
import { listFailingStatuses, listRepeatedErrors, listWarnings } from './complaints.js';
import { findRepeatedReads, wordsOf, type Sign, type StepEnd } from './sign.js';

interface Lookup {
  /** As the evidence spells it, such as `Secret` or `secrets`. */
  readonly kind: string;
  readonly name: string;
  /** The text for the user, which has the namespace if the evidence has it. */
  readonly object: string;
  readonly evidence: string;
}

export function findMissingObjects(end: StepEnd): Sign[] {
  const complaints = [
    ...listRepeatedErrors(end),
    ...listFailingStatuses(end.snapshot).map(({ message }) => message),
    // The Events of built-in objects, such as a Pending Pod, have their own signs.
    ...listWarnings(end)
      .filter(({ history }) => history.hasOwnStatus)
      .map(({ event }) => getString(event, 'message')),
  ];
  const references = listReferences(end);
  const isMentioned = ({ name }: Lookup): boolean =>
    references.some(({ value }) => value === name) ||
    complaints.some((text) => wordsOf(text).includes(name));
  const isReferencedWithKind = ({ kind, name }: Lookup): boolean =>
    references.some(({ value, context }) => value === name && context.includes(stemOf(kind)));
  const hasNeverExisted = ({ kind, name }: Lookup): boolean =>
    !end.snapshot.histories.some(
      (it) => it.latest.metadata.name === name && kind.toLowerCase().startsWith(stemOf(it.kind)),
    );

  const singleReads = end.requests.filter(({ verb, code }) => verb === 'get' && code === 404);
  const lookups = [
    ...lookupsOf(findRepeatedReads(end, 404), 'it keeps asking for').filter(isMentioned),
    // A controller that reads from its cache sends no request, so its words are the only evidence.
    ...complaints.flatMap(parseNotFound),
    // A controller that requeues after a long time looks only once during the step.
    ...[...lookupsOf(singleReads, 'it asks for'), ...end.stepLog.flatMap(parseNotFound)].filter(
      isReferencedWithKind,
    ),
  ].filter(hasNeverExisted);
  return [...groupBy(lookups, ({ name }) => name).values()]
    .flatMap((same) => same.slice(0, 1))
    .map(({ object, evidence }) => ({
      type: 'blocked',
      reason: `the controller needs ${object}, which does not exist`,
      evidence,
      advice: adviseToAdd(object),
    }));
}

const adviseToAdd = (object: string): string => `Add a manifest of ${object} with -f.`;

/** Returns the advice for an error that names a missing object, as an admission error may. */
export const adviseOnNotFound = (message: string): string | undefined =>
  parseNotFound(message).map(({ object }) => adviseToAdd(object))[0];

const lookupsOf = (requests: StepEnd['requests'], action: string): Lookup[] =>
  requests
    .filter(({ kind }) => kind !== '')
    .map(({ kind, namespace, name }) => {
      const object = formatKey(kind, namespace, name);
      return { kind, name, object, evidence: `${action} ${object}, and gets 404` };
    });

/** Reads `Secret "db" not found` or `secrets "db" not found`, also inside a JSON string. */
function parseNotFound(text: string): Lookup[] {
  const [, kind, name] = /([\w.]+) \\*"([\w.-]+)\\*" not found/.exec(text) ?? [];
  if (kind === undefined || name === undefined) return [];
  const evidence = `it reports ${kind} "${name}" not found`;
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
