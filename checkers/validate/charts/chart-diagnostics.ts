// Moves a diagnostic from Helm's output to a line of a template, or to a value, and recognizes
// the diagnostics that repeat one mistake.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { withLineBreaksOf } from '../../../client/diagnostics/fixes.js';
import { Locator } from '../../../client/diagnostics/locator.js';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.js';
import { holdsSecret } from '../../../client/diagnostics/secrets.js';
import { uniqueBy, getOrCompute } from '../../../runtime/collections.js';
import { isCredentialKey } from '../../repository/secrets/known-secrets.js';
import { fieldNameOf, readText, type SourceField } from '../../repository/files/source-files.js';
import type { FoundDiagnostic } from '../findings/facts.js';
import { textOf, type TemplateLine } from './template-text.js';

/** Returns the name that a file has in the report. */
export type Namer = (file: string) => string;

/** Each document is judged by its own text, and not by a Secret elsewhere in its file. */
const isInSecretFile = (): boolean => false;

/** Returns the parts of a diagnostic that do not depend on its place. */
function withoutPlace({ severity, code, message, hint, object, field, facts }: FoundDiagnostic) {
  return { severity, code, message, hint, object, field, facts };
}

/** Moves a diagnostic to a line of a template, or to the whole `file` if the line is unknown. */
export function atTemplate(
  diagnostic: Diagnostic,
  file: string,
  line: TemplateLine | undefined,
  nameOf: Namer,
): Diagnostic {
  if (line === undefined) return { file: nameOf(file), ...withoutPlace(diagnostic) };
  const { template } = line;
  const text = textOf(line);
  const column = text.search(/\S|$/) + 1;
  const range = { line: line.line, column, endColumn: Math.max(text.trimEnd().length, column) + 1 };
  const source = {
    text: template.lines.join('\n'),
    format: 'yaml',
    firstLine: 1,
    firstColumn: 1,
  } as const;
  const { code, message } = diagnostic;
  const { excerpt } = new Locator(file, source, isInSecretFile).atRange(range, { code, message });
  return { file: nameOf(template.file), range, ...withoutPlace(diagnostic), excerpt };
}

/** A locator parses its document, so all diagnostics in one values file share it. */
const locators = new WeakMap<ParsedDocument, Locator>();

const locatorOf = ({ file, document }: SourceField): Locator =>
  getOrCompute(locators, document, () => new Locator(file, document, isInSecretFile));

/**
 * Moves a diagnostic to the value `at`.
 * @param output The rendered object. If it is a Secret, no value is shown.
 */
export function atValue(
  diagnostic: Diagnostic,
  problem: Problem | undefined,
  at: SourceField,
  output: ParsedDocument | undefined,
  nameOf: Namer,
): Diagnostic {
  const { code, message } = diagnostic;
  const file = nameOf(at.file);
  // A fix for the output also fits the value if the template has copied the value unchanged.
  const isCopied =
    problem !== undefined && equalJson(memberAt(output?.value, problem.path), at.value);
  const changes = isCopied ? problem.changes?.filter(({ type }) => type !== 'move') : undefined;
  const {
    range,
    excerpt,
    fixes = [],
  } = locatorOf(at).atFieldWithFixes(
    { code, message, path: at.path, isAtKey: problem?.isAtKey === true, changes },
    { object: {}, path: [] },
  );
  const placed = { file, range, ...withoutPlace(diagnostic) };
  const isSecret =
    isCredentialKey(fieldNameOf(at)) ||
    (output !== undefined && holdsSecret(output.text, isInSecretFile));
  if (isSecret) return placed;
  // A fix is offered only if the check of the output has offered it too.
  const confirmedFixes = fixes
    .filter(({ title }) => diagnostic.fixes?.some((it) => it.title === title))
    .map((fix) => withLineBreaksOf(readText(at.file), fix));
  return {
    ...placed,
    excerpt: withoutOtherValues(excerpt),
    ...(confirmedFixes.length > 0 && { fixes: confirmedFixes }),
  };
}

/** Matches a line with several values, such as `{user: a, password: b}`. */
const flowCollection = /[{[].*,/;

/** Neighboring values may be credentials, so the only context shown is a key without a value. */
function withoutOtherValues(excerpt: Diagnostic['excerpt'] = []): Diagnostic['excerpt'] {
  const shown = excerpt.filter(({ mark, text }) =>
    mark === undefined ? text.trimEnd().endsWith(':') : !flowCollection.test(text),
  );
  return shown.some(({ mark }) => mark) ? shown : undefined;
}

/**
 * Helm keeps the last value of a repeated key, so the object is still valid. The usual message would
 * name a line of the output, which the user does not see.
 */
export const toRepeatedKeyWarning = (found: Diagnostic): Diagnostic => ({
  ...found,
  severity: 'warning',
  message: `repeated key: the template prints ${found.field ?? 'it'} twice`,
});

const withoutIndexes = (text: string): string => text.replaceAll(/\[\d+\]/g, '');

/** A line in a `range` causes its warning once for each item, but is only one mistake. */
export const withoutRepeatedWarnings = (placed: readonly Diagnostic[]): Diagnostic[] =>
  uniqueBy(placed, (it) =>
    it.severity === 'error' ? it : JSON.stringify([it.file, it.range, withoutIndexes(it.message)]),
  );

/** Identifies a mistake in the output of a template, whatever the values and the item of a list. */
export const mistakeKeyOf = ({ file, code, object, field = '' }: Diagnostic): string =>
  [file, code, object?.kind, withoutIndexes(field)].join('\n');
