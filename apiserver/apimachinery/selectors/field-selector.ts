// Field selectors in a URL: `metadata.name=a,spec.nodeName!=b`. They know no blanks and no lists; a backslash in a value
// stands before a character that would end it. Texts are kube-apiserver's.
import { badRequest } from '../api-error.js';
import { compareText } from '../utf8-compare.js';
import { matcherOf } from './label-matcher.js';
import { selectorCharactersMax } from './label-selector-parser.js';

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

/** Between commas, but for those behind a backslash. */
const terms = /(?:[^\\,]|\\[^]?)+/g;

/** Throws 400. Which fields there are is the caller's to check. */
export function parseFieldSelector(text: string): FieldSelector {
  if (text.length > selectorCharactersMax)
    throw badRequest(`invalid selector: longer than ${selectorCharactersMax} characters`);
  // Sorted, as kube-apiserver has them: so it tells of the same one where several are wrong.
  const requirements = (text.match(terms) ?? [])
    .sort(compareText)
    .map((term) => readTerm(term, text))
    // A lone `=` counts for nothing, like nothing between two commas.
    .filter(({ path, value }) => path !== '' || value !== '');
  const absent = Object.fromEntries(requirements.map(({ path }) => [path, '']));
  const matches = matcherOf(
    requirements.map(({ path, operator, value }) => ({ key: path, operator, values: [value] })),
  );
  return {
    requirements,
    matches: (fields) => matches({ ...absent, ...fields }),
    empty: requirements.length === 0,
  };
}

function readTerm(term: string, selector: string): FieldRequirement {
  const sign = term.indexOf('=');
  if (sign < 0) throw badRequest(`invalid selector: '${selector}'; can't understand '${term}'`);
  if (term[sign - 1] === '!')
    return {
      path: term.slice(0, sign - 1),
      operator: '!=',
      value: unescaped(term.slice(sign + 1)),
    };
  const value = term.slice(term[sign + 1] === '=' ? sign + 2 : sign + 1);
  return { path: term.slice(0, sign), operator: '=', value: unescaped(value) };
}

const unescaped = (value: string): string =>
  value.replaceAll(/\\([^]?)|=/g, (found, escaped: string | undefined) => {
    if (escaped === undefined)
      throw badRequest('invalid field selector: unescaped character in value: 61');
    if (escaped !== '' && '\\,='.includes(escaped)) return escaped;
    throw badRequest(`invalid field selector: invalid escape sequence: ${found}`);
  });
