// Puts a violation into the words of a manifest's author, with a hint where one is known.
import { equalJson } from '../../apiserver/apimachinery/json/json.js';
import type { Json } from '../../apiserver/apimachinery/kube-object.js';
import { memberAt, parentOf, type FieldPath, type Problem } from './problem.js';
import {
  findUnmatchedLabel,
  findVolumesOf,
  isSelectorMismatch,
  type Violation,
} from './violation.js';
import { findMisspelled, listWords, quote, shorten, type Subject } from './wording.js';

const maxDetailLength = 400;
const ends = 'and start and end with a letter or digit';

/** The server describes these formats with a regular expression. */
const formats: readonly { pattern: RegExp; name: string; rule: string; isDnsName?: true }[] = [
  {
    pattern: /^prefix part a lowercase/,
    name: 'key',
    rule: 'the part before "/" must be a lowercase domain name',
  },
  {
    pattern: /RFC 1123 label/,
    name: 'name',
    rule: `use lowercase letters, digits and "-", ${ends}`,
    isDnsName: true,
  },
  {
    pattern: /RFC 1123 subdomain/,
    name: 'name',
    rule: `use lowercase letters, digits, "-" and ".", ${ends}`,
    isDnsName: true,
  },
  {
    pattern: /DNS-1035 label/,
    name: 'name',
    rule: 'use lowercase letters, digits and "-", start with a letter, and end with a letter or digit',
    isDnsName: true,
  },
  {
    pattern: /^a valid label must/,
    name: 'label value',
    rule: `use letters, digits, "-", "_" and ".", ${ends}`,
  },
  {
    pattern: /^(?:name part|a valid label key|a qualified name) must consist/,
    name: 'name',
    rule: `after an optional "example.com/", use letters, digits, "-", "_" and ".", ${ends}`,
  },
  // Many CRDs have these two patterns.
  {
    pattern: /should match .*\((?:ms\|s\|m\|h|h\|m\|s\|ms)\)/,
    name: 'duration',
    rule: 'write a number and a unit (ms, s, m or h), as in 30s or 1h30m',
  },
  {
    pattern:
      /should match '\^(?:\(\\\*\\\.\)\?)?(\[a-z0-9\]\(\[-a-z0-9\]\*\[a-z0-9\]\)\?)\(\\\.\1\)\*\$'/,
    name: 'name',
    rule: `use lowercase letters, digits, "-" and ".", ${ends}`,
    isDnsName: true,
  },
  { pattern: /^a valid config key/, name: 'key', rule: 'use letters, digits, "-", "_" and "."' },
  {
    pattern: /^a valid percent string/,
    name: 'percentage',
    rule: 'write a percentage such as 25%, or a number without quotes',
  },
];

/** Frequent mistakes for which the server's words do not lead to the fix. They match `key: value`. */
const fieldHints: readonly (readonly [RegExp, string])[] = [
  [/^minReplicas: 0$/, 'it must be at least 1, unless the feature gate HPAScaleToZero is on'],
  [/^(?:defaultMode|mode): [5-7][0-7]{2}$/, 'an octal file mode needs a leading 0'],
  [/^clusterIP: "none"$/, 'did you mean "None"?'],
  [/^host: "\w+:\/\//, 'write only the host name, without a scheme'],
  [/^cidr: "\d+(?:\.\d+){3}"$/, 'add a prefix length, such as /32'],
];

const schemaPhrases: readonly (readonly [RegExp, string])[] = [
  [/^\S* in body /, ''],
  [/,? *regex used for validation is '.*'(?=\))/, ''],
  [/ \(\)/, ''],
  [/^valid values: /, 'must be one of '],
  [/^should match/, 'must match the pattern'],
  [/^should/, 'must'],
  [/ chars /, ' characters '],
  [/^must be of type object: .*/s, 'must be a map'],
  [/^must be of type array: .*/s, 'must be a list'],
  [/^must be of type (\S+): .*/s, 'must be a valid $1'],
  [
    /^must validate one and only one schema \(oneOf\).*/,
    'must match exactly one of the alternatives in its schema',
  ],
  [
    /^must validate at least one schema \(anyOf\)/,
    'must match one of the alternatives in its schema',
  ],
  [/^(must be between \d+ and \d+), inclusive/, '$1'],
  [/\n.*/s, ''],
];

/** @param object The object that the paths of the violation refer to. */
export function explainViolation(violation: Violation, object: Json, subject: Subject): Problem {
  const { reason, path, isAtKey, value } = violation;
  const field = isAtKey
    ? `the key ${quote(subject.key(String(path.at(-1))))} in ${subject.field(parentOf(path))}`
    : subject.field(path);
  const detail = shorten(
    schemaPhrases.reduce(
      (text, [pattern, words]) => text.replace(pattern, words),
      violation.detail,
    ),
    maxDetailLength,
  );
  const isPredicate = /^(?:must|may|cannot|can only) /.test(detail);
  const state = (verdict: string): string =>
    isPredicate ? `${field} ${detail}` : `${field} ${verdict}${detail && `: ${detail}`}`;
  const problem: Problem = { code: 'invalid-value', path, isAtKey, message: state('is invalid') };
  if (violation.isCelRule)
    return {
      ...problem,
      code: 'cel-rule',
      message: `${field} breaks a rule of its CRD${detail && `: ${detail}`}`,
    };
  if (isSelectorMismatch(violation))
    return { ...problem, ...explainSelector(path, object, subject) };
  if (detail.includes('immutable')) return { ...problem, message: state('cannot be changed') };
  if (reason === 'FieldValueNotSupported')
    return { ...problem, ...explainChoices(violation, field, subject) };
  if (
    reason === 'FieldValueRequired' ||
    (value === undefined && /^(?:0|""|null)$/.test(violation.quoted))
  ) {
    const code = 'missing-field';
    if (typeof value === 'object' && detail !== '')
      return { code, path, message: state('is incomplete') };
    if (value === 0) return { ...problem, message: `${field} must be greater than 0` };
    if (value !== undefined && value !== '' && typeof value !== 'object') return problem;
    const hint =
      reason === 'FieldValueRequired' &&
      !/^$|^[\w ]+ (?:is required|must be specified)$/.test(detail)
        ? detail
        : undefined;
    return {
      code,
      path,
      message: `${field} ${memberAt(object, path) === undefined ? 'is required' : 'must not be empty'}`,
      hint,
    };
  }
  if (reason === 'FieldValueForbidden')
    return { code: 'forbidden-field', path, isAtKey: true, message: state('is not allowed') };
  if (reason === 'FieldValueDuplicate' || detail === 'must be unique')
    return explainDuplicate(violation, field, object, subject);
  if (reason === 'FieldValueNotFound')
    return { ...problem, ...explainReference(violation, field, object) };
  return { ...problem, ...explainFormat(violation, field, subject) };
}

function explainDuplicate(
  { path, quoted }: Violation,
  field: string,
  object: Json,
  subject: Subject,
): Problem {
  const shown =
    subject.mayShow(path) && /^["\d]/.test(quoted) ? shorten(quoted) : 'an earlier item';
  return {
    code: 'duplicate-value',
    path,
    message: `${field} repeats ${shown}`,
    hint: 'it must be unique',
    related: findFirstUse(path, object),
  };
}

function explainFormat(
  { path, value, detail, isAtKey, quoted }: Violation,
  field: string,
  subject: Subject,
): Partial<Problem> {
  const text = typeof value === 'string' && !isAtKey && subject.mayShow(path) ? value : '';
  if (/^\d+$/.test(text) && detail.includes('at least one letter'))
    return {
      message: `${field} is read as the name of a port`,
      hint:
        path.at(-1) === 'name'
          ? 'a name needs at least one letter'
          : 'remove the quotes to make it a number',
    };
  if (/^must be no more than \d+ (?:characters|bytes)/.test(detail) && text !== '')
    return { hint: `it has ${text.length}` };
  const [, hint] =
    fieldHints.find(([pattern]) => pattern.test(`${String(path.at(-1))}: ${quoted}`)) ?? [];
  if (hint !== undefined && !detail.includes(' in body '))
    return { message: `${field} is invalid`, hint };
  if (text.includes('{{'))
    return {
      message: `${field} is invalid`,
      hint: 'is this a template that has not been rendered?',
    };
  if (isAtKey && detail.includes('standard resource'))
    return { hint: 'use cpu, memory, ephemeral-storage, or a name such as nvidia.com/gpu' };
  if (/^[\u2018\u201c]/.test(text))
    return { message: `${field} is invalid`, hint: 'it has typographic quotes; use " instead' };
  // The parser's message would quote the text.
  if (!subject.mayShow(path) && detail.startsWith('invalid character'))
    return { message: `${field} is not valid JSON` };
  const format = formats.find(({ pattern }) => pattern.test(detail));
  if (format === undefined) return {};
  const example = text.toLowerCase().replaceAll(/[_ ]+/g, '-').replace(/^-|-$/g, '');
  const hasExample = format.isDnsName === true && /^[a-z][a-z\d-]{0,61}[a-z\d]$/.test(example);
  return {
    message: `${field} is not ${isAtKey ? 'valid' : `a valid ${format.name}`}`,
    hint: hasExample
      ? `${format.rule.replace(/, (?:and )?start .*/, '')}, as in ${quote(example)}`
      : format.rule,
  };
}

function explainChoices(
  { path, value, detail }: Violation,
  field: string,
  subject: Subject,
): Partial<Problem> {
  const choices = [...detail.matchAll(/"((?:[^"\\]|\\.)*)"/g)]
    .map(([, choice = '']) => choice)
    .filter((choice) => choice !== '');
  if (choices.length === 0)
    return detail.endsWith('""') ? { message: `${field} must be empty` } : {};
  const expected = listWords(choices.map(quote), 'or');
  if (value === undefined)
    return { code: 'missing-field', message: `${field} must be set to ${expected}` };
  const guess =
    typeof value === 'string' && subject.mayShow(path) ? findMisspelled(value, choices) : undefined;
  return {
    message: `${field} must be ${expected}`,
    hint: guess === undefined || choices.length === 1 ? undefined : `did you mean ${quote(guess)}?`,
  };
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
  const wanted = quote(memberAt(object, label.inSelector) ?? '');
  const isSet = memberAt(object, label.inTemplate) !== undefined;
  return {
    message,
    path: label.inTemplate,
    hint: isSet
      ? `expected ${wanted}`
      : `add the label ${String(label.inSelector.at(-1))}: ${wanted}`,
    related: { path: label.inSelector, label: 'the selector requires this' },
  };
}

function explainReference(violation: Violation, field: string, object: Json): Partial<Problem> {
  const { quoted, value } = violation;
  const path = findVolumesOf(violation);
  if (path === undefined)
    return { message: `${field} refers to ${shorten(quoted)}, which is not defined` };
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
    message: `${field} refers to the volume ${shorten(quoted)}, which is not defined`,
    hint: guess === undefined ? known : `did you mean ${quote(guess)}?`,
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
