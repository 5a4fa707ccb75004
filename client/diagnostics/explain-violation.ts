// Puts a violation into the words of a manifest's author. A hint for one rule comes with its error.
import { isZero } from '../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import { stringOrEmpty, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { memberAt, parentOf, setTo, type Change, type FieldPath, type Problem } from './problem.ts';
import { findUnmatchedLabel, findVolumesOf, type Violation } from './violation.ts';
import {
  abbreviate,
  findMisspelled,
  listWords,
  quote,
  templateHint,
  type Subject,
} from './wording.ts';

const maxDetailLength = 400;
const maxOfferedChoices = 4;

/** Makes a sentence of the field's name and the rule's words. */
function describe({ error, isAtKey }: Violation, field: string, verdict: string): string {
  // The predicate of a format would only repeat that this is a name or a key.
  if (isAtKey && error.predicate !== undefined) return `${field} is not valid`;
  const [firstLine = ''] = (error.predicate ?? error.detail).split('\n', 1);
  const words = abbreviate(firstLine, maxDetailLength);
  // Most of upstream's details are predicates too.
  const isPredicate =
    error.predicate !== undefined || /^(?:must|may|cannot|can only|should) /.test(words);
  return isPredicate ? `${field} ${words}` : `${field} ${verdict}${words && `: ${words}`}`;
}

/** @param object The object that the paths of the violation refer to. */
export function explainViolation(violation: Violation, object: Json, subject: Subject): Problem {
  const { error, path, isAtKey, value } = violation;
  const field = isAtKey
    ? `the key ${quote(subject.key(String(path.at(-1))))} in ${subject.field(parentOf(path))}`
    : subject.field(path);
  const problem: Problem = {
    code: 'invalid-value',
    path,
    isAtKey,
    message: describe(violation, field, 'is invalid'),
    ...adviseValue(violation, subject),
  };
  if (error.celRule !== undefined) {
    const detail = abbreviate(error.detail.split('\n', 1).join(), maxDetailLength);
    const message = `${field} breaks a rule of its CRD${detail && `: ${detail}`}`;
    return { code: 'cel-rule', path, message };
  }
  if (error.origin === 'selector') return { ...problem, ...explainSelector(path, object, subject) };
  if (error.reason === 'FieldValueNotSupported')
    return { ...problem, ...explainChoices(violation, field, subject) };
  const isReportedAsZero = error.value === 0 || error.value === '' || error.value === null;
  if (error.reason === 'FieldValueRequired' || (value === undefined && isReportedAsZero))
    return { ...problem, ...explainMissing(violation, field, object) };
  if (error.reason === 'FieldValueForbidden') {
    const message = describe(violation, field, 'is not allowed');
    return { code: 'forbidden-field', path, isAtKey: true, message, hint: error.hint };
  }
  if (error.reason === 'FieldValueDuplicate' || error.origin === 'unique')
    return explainDuplicate(violation, field, object, subject);
  if (error.reason === 'FieldValueNotFound')
    return { ...problem, ...explainReference(violation, field, object) };
  return problem;
}

/** Returns the rule's own advice, unless the value shows a more basic mistake. */
function adviseValue(
  { error, path, value, isAtKey }: Violation,
  subject: Subject,
): Partial<Problem> {
  const { hint, corrections = [] } = error;
  // A correction is made from the value, and the hint may name it.
  if (!subject.mayShow(path) && !isAtKey) return corrections.length > 0 ? {} : { hint };
  const text = isAtKey ? '' : stringOrEmpty(value);
  const template = templateHint(text);
  if (template !== undefined) return { hint: template };
  if (/^[\u2018\u201c]/.test(text))
    return {
      hint: 'it has typographic quotes; use " instead',
      changes: [setTo(text.replaceAll(/[\u2018\u2019\u201c\u201d]/g, ''))],
    };
  if (!isAtKey) return { hint, changes: corrections.map(setTo) };
  const renames = corrections.map((key): Change => ({ type: 'rename', key: String(key) }));
  return { hint, changes: subject.mayShow(path) ? renames : [] };
}

function explainMissing(violation: Violation, field: string, object: Json): Partial<Problem> {
  const { error, path, value } = violation;
  const code = 'missing-field';
  if (typeof value === 'object' && error.detail !== '')
    return { code, message: describe(violation, field, 'is incomplete') };
  if (value === 0) return { message: `${field} must be greater than 0` };
  if (typeof value !== 'object' && !isZero(value)) return {};
  const state = memberAt(object, path) === undefined ? 'is required' : 'must not be empty';
  const { predicate, detail } = error;
  // Many details, such as "name is required", only repeat the message.
  const addsNothing = /^$|^[\w ]+ (?:is required|must be specified)$/.test(detail);
  const hasHint = error.reason === 'FieldValueRequired' && !addsNothing;
  return { code, message: `${field} ${state}`, hint: hasHint ? (predicate ?? detail) : undefined };
}

function explainDuplicate(
  { error: { value }, path }: Violation,
  field: string,
  object: Json,
  subject: Subject,
): Problem {
  const isShown = subject.mayShow(path) && (typeof value === 'string' || typeof value === 'number');
  return {
    code: 'duplicate-value',
    path,
    message: `${field} repeats ${isShown ? quote(value) : 'an earlier item'}`,
    hint: 'it must be unique',
    related: findFirstUse(path, object),
  };
}

function explainChoices(
  { error: { supported = [] }, path, value, isAtKey }: Violation,
  field: string,
  subject: Subject,
): Partial<Problem> {
  const choices = supported.filter((choice) => choice !== '');
  if (choices.length === 0)
    return supported.length === 0
      ? {}
      : { message: `${field} must be empty`, changes: [setTo('')] };
  const expected = listWords(choices.map(quote), 'or');
  const words = choices.filter((choice) => typeof choice === 'string');
  // An editor shows one line for each fix, so only a short list is offered whole.
  const all = words.length <= maxOfferedChoices && !isAtKey ? words.map(setTo) : [];
  if (value === undefined)
    return { code: 'missing-field', message: `${field} must be set to ${expected}`, changes: all };
  const message = `${field} must be ${expected}`;
  const text = subject.mayShow(path) ? stringOrEmpty(value) : '';
  if (templateHint(text) !== undefined) return { message };
  const guess = text === '' || isAtKey ? undefined : findMisspelled(text, words);
  if (guess === undefined) return { message, changes: all };
  const hint = choices.length === 1 ? undefined : `did you mean ${quote(guess)}?`;
  return { message, hint, changes: [setTo(guess)] };
}

function explainSelector(labels: FieldPath, object: Json, subject: Subject): Partial<Problem> {
  const message = `the selector of ${subject.label} does not match the labels of its Pod template`;
  const label = findUnmatchedLabel(object, labels);
  if (label === undefined) {
    const selector = [...labels.slice(0, -3), 'selector'];
    if (memberAt(object, selector) !== undefined) return { message };
    return {
      code: 'missing-field',
      path: selector,
      message: `${subject.field(selector)} is required`,
    };
  }
  const wanted = stringOrEmpty(memberAt(object, label.inSelector));
  const isSet = memberAt(object, label.inTemplate) !== undefined;
  return {
    message,
    path: label.inTemplate,
    hint: isSet
      ? `expected ${quote(wanted)}`
      : `add the label ${String(label.inSelector.at(-1))}: ${quote(wanted)}`,
    changes: [setTo(wanted)],
    related: { path: label.inSelector, label: 'the selector requires this' },
  };
}

function explainReference(violation: Violation, field: string, object: Json): Partial<Problem> {
  const { error, value } = violation;
  const quoted = quote(error.value ?? '');
  const path = findVolumesOf(violation);
  if (path === undefined) return { message: `${field} refers to ${quoted}, which is not defined` };
  const namesIn = (list: Json | undefined, name: FieldPath): string[] =>
    (Array.isArray(list) ? list : [])
      .map((item) => memberAt(item, name))
      .filter((each) => typeof each === 'string');
  const names = [
    ...namesIn(memberAt(object, path), ['name']),
    ...namesIn(memberAt(object, ['spec', 'volumeClaimTemplates']), ['metadata', 'name']),
  ];
  const guess = typeof value === 'string' ? findMisspelled(value, names) : undefined;
  const known =
    names.length === 0
      ? 'add it to "volumes"'
      : `the Pod has ${listWords(names.map(quote), 'and')}`;
  return {
    message: `${field} refers to the volume ${quoted}, which is not defined`,
    hint: guess === undefined ? known : `did you mean ${quote(guess)}?`,
    changes: (guess === undefined ? names.slice(0, maxOfferedChoices) : [guess]).map(setTo),
  };
}

function findFirstUse(path: FieldPath, object: Json): Problem['related'] {
  const position = path.findLastIndex((key) => typeof key === 'number');
  for (let index = 0; index < Number(path[position]); index++) {
    const earlier = path.with(position, index);
    if (equalJson(memberAt(object, earlier), memberAt(object, path)))
      return { path: earlier, label: 'first used here' };
  }
  return undefined;
}
