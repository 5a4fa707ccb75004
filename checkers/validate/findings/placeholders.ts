// Recognizes text that another tool, such as envsubst or Jinja, replaces before a file is applied.
// There are two forms:
// - A placeholder in a value, as in `host: $HOST`, makes that value look invalid (`mayBeFilledIn`).
// - Template syntax, as in `{{ if .PREVIEW }}`, keeps the YAML from parsing (`isBrokenByTemplate`).
//
// Both are still reported, with a hint, unless the setting `preprocessed` names the file.
import {
  parseDocument,
  type ParsedDocument,
} from '../../../apiserver/apimachinery/document-stream.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { hasPlaceholder, type Problem } from '../../../client/diagnostics/problem.ts';
import { withFact } from './facts.ts';

/** Matches a default that only asks to be replaced, such as `CHANGE_ME` or `<your-domain>`. */
export const dummyValue =
  /^<.*>$|<[\w-]+>|(?<![a-z])(?:change|replace)[ _-]?me(?![a-z])|^todo$|^your[ _-]/i;
/**
 * Matches a word with `$HOST`, `$(host)`, `__HOST__`, `#{host}`, `{{ host }}` or `ref+vault://`,
 * which a pipeline replaces. `www.$HOST` matches, but `echo $HOST` does not.
 */
export const variable = /^\S*(?:\$[A-Z(]|__\w+__|#\{|\{\{ *\w[^}]*\}\}|\bref\+\w+:)\S*$/;

/**
 * Matches an action of Go templates, Jinja or ERB: `{{ }}`, `{% %}`, `{# #}` or `<% %>`. It may
 * span lines. The limit on its length keeps a file with many unclosed `{{` from taking quadratic
 * time.
 */
const templateAction =
  /\{\{[^]{0,2000}?\}\}|\{%[^]{0,2000}?%\}|\{#[^]{0,2000}?#\}|<%[^]{0,2000}?%>/g;

/** A longer value is not tested for placeholders, because `variable` would take quadratic time. */
const maxPlaceholderLength = 1000;

/** Matches a placeholder without any text around it: `$HOST`, but not `www.$HOST`. */
const wholeValue =
  /^(?:\$\w+|\$\([^)]*\)|__\w+__|#\{[^}]*\}|<[^>]*>|\{[{%].*[%}]\}|ref\+\S+|(?:change|replace)[ _-]?me|todo)$/is;

/**
 * Whether a value has a placeholder.
 * @param mustBeWhole Set for a field that needs a list or a map. `$HOST` could become either, but
 * `www.$HOST` always stays a string.
 */
export const mayBeFilledIn = (text: string, { mustBeWhole = false } = {}): boolean =>
  (!mustBeWhole || wholeValue.test(text)) &&
  text.length <= maxPlaceholderLength &&
  (dummyValue.test(text) || variable.test(text) || text.search(templateAction) >= 0);

/**
 * Tags a diagnostic with `from-placeholder` if its check has traced the problem to a placeholder.
 */
export const withPlaceholderFact = (problem: Problem, diagnostic: Diagnostic): Diagnostic =>
  problem.dependsOnPlaceholder === true ? withFact(diagnostic, 'from-placeholder') : diagnostic;

/** Stands for an action's output. It is NUL, which no valid YAML contains. */
const actionMarker = '\0';

/** Whether a document's syntax error is caused by its actions or placeholders. */
export function isBrokenByTemplate(document: ParsedDocument): boolean {
  const { text, error } = document;
  if (error === undefined) return false;
  const marked = blankPlaceholderLines(blankActionLines(markActions(text)));
  if (marked === text) return false;
  // The template is the cause if the error disappears or moves to another line once the actions are
  // filled in. An action may print a value or nothing, so both `0` and an empty text are tried.
  return ['0', ''].some((output) => {
    const filled = parseDocument({ ...document, text: marked.replaceAll(actionMarker, output) });
    return filled.error?.line !== error.line;
  });
}

/**
 * Replaces each action with the marker. Its line breaks are kept, so that no line number changes.
 */
const markActions = (text: string): string =>
  text.replaceAll(templateAction, (action) => actionMarker + action.replaceAll(/[^\n]/g, ''));

/** Empties each line that had only actions, such as `{{ if .PREVIEW }}`. */
const blankActionLines = (marked: string): string =>
  marked.replaceAll(/^[ \t\0]+$/gm, (line) => (line.includes(actionMarker) ? '' : line));

/** Empties each line that has only a placeholder, such as `${EXTRA_LABELS}`. */
const blankPlaceholderLines = (text: string): string =>
  text.replaceAll(/^ *[^\s:]+$/gm, (line) =>
    hasPlaceholder(line) || mayBeFilledIn(line.trim()) ? '' : line,
  );
