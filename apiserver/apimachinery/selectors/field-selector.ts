// Parses field selectors such as `metadata.name=a,spec.nodeName!=b`. There is no whitespace or set
// syntax, and a backslash escapes delimiters in values. Errors match kube-apiserver's.
import { badRequest } from '../api-error.ts';
import { compareUtf8 } from '../utf8-compare.ts';
import { createLabelMatcher } from './label-matcher.ts';
import { maxSelectorLength } from './label-selector-parser.ts';

export interface FieldRequirement {
  readonly path: string;
  readonly operator: '=' | '!=';
  readonly value: string;
}

export interface FieldSelector {
  readonly requirements: readonly FieldRequirement[];
  /** An absent field counts as the empty string. */
  matches(fields: Readonly<Record<string, string>>): boolean;
  readonly empty: boolean;
}

/** Matches the terms between unescaped commas. */
const terms = /(?:[^\\,]|\\[^]?)+/g;

/** Throws 400 for invalid syntax. The caller must check that the fields are supported. */
export function parseFieldSelector(text: string): FieldSelector {
  if (text.length > maxSelectorLength)
    throw badRequest(`invalid selector: longer than ${maxSelectorLength} characters`);
  // Sort as kube-apiserver does, so that the same error is reported when several terms are invalid.
  const requirements = (text.match(terms) ?? [])
    .sort(compareUtf8)
    .map((term) => readTerm(term, text))
    // A lone `=` is ignored, like an empty term.
    .filter(({ path, value }) => path !== '' || value !== '');
  const paths = [...new Set(requirements.map(({ path }) => path))];
  const emptyFields = Object.fromEntries(paths.map((path) => [path, '']));
  const matches = createLabelMatcher(
    requirements.map(({ path, operator, value }) => ({ key: path, operator, values: [value] })),
  );
  return {
    requirements,
    matches: (fields) =>
      matches(
        paths.every((path) => Object.hasOwn(fields, path)) ? fields : { ...emptyFields, ...fields },
      ),
    empty: requirements.length === 0,
  };
}

function readTerm(term: string, selector: string): FieldRequirement {
  const equals = term.indexOf('=');
  if (equals < 0) throw badRequest(`invalid selector: '${selector}'; can't understand '${term}'`);
  if (term[equals - 1] === '!')
    return {
      path: term.slice(0, equals - 1),
      operator: '!=',
      value: unescaped(term.slice(equals + 1)),
    };
  const value = term.slice(term[equals + 1] === '=' ? equals + 2 : equals + 1);
  return { path: term.slice(0, equals), operator: '=', value: unescaped(value) };
}

const unescaped = (value: string): string =>
  value.replaceAll(/\\([^]?)|=/g, (match, escaped: string | undefined) => {
    // 61 is the code of `=`, which kube-apiserver prints as a number.
    if (escaped === undefined)
      throw badRequest('invalid field selector: unescaped character in value: 61');
    if (escaped !== '' && '\\,='.includes(escaped)) return escaped;
    throw badRequest(`invalid field selector: invalid escape sequence: ${match}`);
  });
