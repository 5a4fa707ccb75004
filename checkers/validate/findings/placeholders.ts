// Recognizes the text that another tool replaces before a file is applied.
import {
  parseDocument,
  type ParsedDocument,
} from '../../../apiserver/apimachinery/document-stream.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { hasPlaceholder, type Problem } from '../../../client/diagnostics/problem.js';
import { withFact } from './facts.js';

/** Matches a default that only asks to be replaced, such as `CHANGE_ME` or `<your-domain>`. */
export const dummyValue =
  /^<.*>$|<[\w-]+>|(?<![a-z])(?:change|replace)[ _-]?me(?![a-z])|^todo$|^your[ _-]/i;
/** Matches what a pipeline replaces: `$HOST`, `$(host)`, `__HOST__`, `#{host}`, `{{ host }}` and `ref+vault://`. */
export const variable = /^\S*(?:\$[A-Z(]|__\w+__|#\{|\{\{ *\w[^}]*\}\}|\bref\+\w+:)\S*$/;

/** Matches an action of Go templates, Jinja or ERB, which may span lines. */
const templateAction =
  /\{\{[^]{0,2000}?\}\}|\{%[^]{0,2000}?%\}|\{#[^]{0,2000}?#\}|<%[^]{0,2000}?%>/g;

/** A longer value is not tested for placeholders, because `variable` would take quadratic time. */
const maxPlaceholderLength = 1000;

/** Matches a placeholder without any text around it. */
const wholeValue =
  /^(?:\$\w+|\$\([^)]*\)|__\w+__|#\{[^}]*\}|<[^>]*>|\{[{%].*[%}]\}|ref\+\S+|(?:change|replace)[ _-]?me|todo)$/is;

/**
 * Whether a value has a placeholder. With `mustBeWhole`, `$HOST` counts, but `www.$HOST` does not.
 */
export const mayBeFilledIn = (text: string, { mustBeWhole = false } = {}): boolean =>
  (!mustBeWhole || wholeValue.test(text)) &&
  text.length <= maxPlaceholderLength &&
  (dummyValue.test(text) || variable.test(text) || text.search(templateAction) >= 0);

/** Passes `dependsOnPlaceholder` on from a problem to its diagnostic. */
export const withPlaceholderFact = (problem: Problem, diagnostic: Diagnostic): Diagnostic =>
  problem.dependsOnPlaceholder === true ? withFact(diagnostic, 'from-placeholder') : diagnostic;

/** Whether a document's syntax error goes away once its actions and placeholders are filled in. */
export function isBrokenByTemplate(document: ParsedDocument): boolean {
  const { text, error } = document;
  if (error === undefined) return false;
  // Each action becomes the marker NUL, and keeps its line breaks so that line numbers stay the
  // same. A line with only an action or a placeholder, such as `{{ if .A }}`, becomes empty.
  const marked = text
    .replaceAll(templateAction, (action) => `\0${action.replaceAll(/[^\n]/g, '')}`)
    .replaceAll(/^[ \t\0]+$/gm, (line) => (line.includes('\0') ? '' : line))
    .replaceAll(/^ *[^\s:]+$/gm, (line) =>
      hasPlaceholder(line) || mayBeFilledIn(line.trim()) ? '' : line,
    );
  if (marked === text) return false;
  // An action may print a value or nothing, so the document is parsed in both ways.
  return ['0', ''].some((output) => {
    const filled = parseDocument({ ...document, text: marked.replaceAll('\0', output) });
    return filled.error?.line !== error.line;
  });
}
