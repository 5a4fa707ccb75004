// Moves a diagnostic from Helm's output, which the user never sees, to a cause that the caller has
// found. `atTemplate` points at a line of a template. `atValue` points at a value, such as
// `type: Clusterip` in values.yaml. Both choose the lines that the report quotes (the excerpt),
// without showing credentials.
//
// The functions at the end handle repeated YAML keys, and mistakes that are found several times.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { withLineBreaksOf } from '../../../client/diagnostics/fixes.ts';
import { Locator } from '../../../client/diagnostics/locator.ts';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.ts';
import { holdsSecret } from '../../../client/diagnostics/secrets.ts';
import { uniqueBy, getOrCompute } from '../../../runtime/collections/collections.ts';
import { isCredentialKey } from '../../repository/secrets/known-secrets.ts';
import { fieldNameOf, readText, type SourceField } from '../../repository/files/source-files.ts';
import type { FoundDiagnostic } from '../findings/facts.ts';
import { textOf, type TemplateLine } from './template-text.ts';

/** Returns the name that a file has in the report. */
export type Namer = (file: string) => string;

/**
 * Tells a `Locator` that no other document of the file is a Secret. So only the document with the
 * mistake decides how much of an excerpt is hidden.
 */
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
  // The range covers the line without the spaces around it, and at least one column.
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
 * Moves a diagnostic to the field that causes it, which is usually in a values file.
 * @param problem The mistake as it was found in the rendered object, with the field's path there.
 * @param at The field to point at.
 * @param output The rendered object. If it is a Secret, the result has no excerpt and no fixes.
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
  // A fix for the rendered field, such as `tcp` to `TCP`, also fits the value if the template has
  // copied the value unchanged. A fix that moves the field does not, because the values are not
  // structured like the object.
  const isCopied =
    problem !== undefined && equalJson(memberAt(output?.value, problem.path), at.value);
  const changes = isCopied ? problem.changes?.filter(({ type }) => type !== 'move') : undefined;
  const {
    range,
    excerpt,
    fixes = [],
  } = locatorOf(at).atFieldWithFixes(
    { code, message, path: at.path, isAtKey: problem?.isAtKey === true, changes },
    // The field is in no Kubernetes object, and `at.path` starts at the root of the document.
    { object: {}, path: [] },
  );
  const placed = { file, range, ...withoutPlace(diagnostic) };
  const isSecret =
    isCredentialKey(fieldNameOf(at)) ||
    (output !== undefined && holdsSecret(output.text, isInSecretFile));
  if (isSecret) return placed;
  // A fix for the values file is offered only if the rendered object has a fix with the same title.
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

/**
 * Removes the lines of an excerpt that may show another value, which could be a credential. What
 * remains is the faulty line, which has the `mark`, and keys without a value, such as `service:`.
 * If the faulty line itself has several values, there is no excerpt.
 */
function withoutOtherValues(excerpt: Diagnostic['excerpt'] = []): Diagnostic['excerpt'] {
  const shown = excerpt.filter(({ mark, text }) =>
    mark === undefined ? text.trimEnd().endsWith(':') : !flowCollection.test(text),
  );
  return shown.some(({ mark }) => mark) ? shown : undefined;
}

/**
 * Turns the error for a repeated YAML key into a warning, because Helm keeps the last value and the
 * object is still valid. The original message is dropped, because it names a line of Helm's output.
 */
export const toRepeatedKeyWarning = (found: Diagnostic): Diagnostic => ({
  ...found,
  severity: 'warning',
  message: `repeated key: the template prints ${found.field ?? 'it'} twice`,
});

/** Turns `env[0].name` into `env.name`. */
const withoutIndexes = (text: string): string => text.replaceAll(/\[\d+\]/g, '');

/**
 * Merges the warnings that differ only in a list index. A template line inside `{{ range }}` causes
 * its warning once for each item, but is only one mistake. Errors are never merged: `uniqueBy`
 * compares them by identity.
 */
export const withoutRepeatedWarnings = (placed: readonly Diagnostic[]): Diagnostic[] =>
  uniqueBy(placed, (it) =>
    it.severity === 'error' ? it : JSON.stringify([it.file, it.range, withoutIndexes(it.message)]),
  );

/**
 * Returns a key that is equal for the same mistake in different renderings of a template. It leaves
 * out what depends on the values: the object's name, the message and list indexes.
 */
export const mistakeKeyOf = ({ file, code, object, field = '' }: Diagnostic): string =>
  [file, code, object?.kind, withoutIndexes(field)].join('\n');
