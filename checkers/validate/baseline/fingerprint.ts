// Tells apart the mistakes that have the same file, code, object and field. Without a fingerprint,
// the entry for `port: 80800` in one Pod of a chart would accept `port: 90900` in another.
//
// A fingerprint is a hash of text that the user has written, and not of a message or a rendered
// name. It therefore survives unrelated edits, and a change of frontdesk's or Helm's version.
import { createHash } from 'node:crypto';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  SourceMap,
  type FieldPath,
  type SourceNode,
} from '../../../apiserver/apimachinery/yaml/source-map.ts';
import { memberAt } from '../../../client/diagnostics/problem.ts';
import { holdsSecret } from '../../../client/diagnostics/secrets.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { matchesParts } from '../../repository/clusters/gitops-files.ts';
import type { SourceField, SourceFiles } from '../../repository/files/source-files.ts';
import type { Finding } from '../findings/finding.ts';
import { realPathOf } from '../survey.ts';
import type { DiagnosticRange } from '../types.ts';
import { findDocumentOf, identifyObject } from './written-objects.ts';

export function fingerprintOf(finding: Finding, sources: SourceFiles): string {
  const { diagnostic, input } = finding;
  const written = findDocumentOf(diagnostic, sources);
  const { range, code } = diagnostic;
  // `not-built` is no mistake, and stays the same when the URL of a remote base changes.
  const hasPlace = written !== undefined && range !== undefined && code !== 'not-built';
  const parts = [
    input.isChartOutput === true ? readNameInTemplate(finding, sources) : '',
    hasPlace ? describePlace(finding, written, range) : [],
    hasPlace ? readMarkedText(finding, written, range) : '',
  ];
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 8);
}

const isInTemplate = ({ diagnostic, input }: Finding): boolean =>
  input.isChartOutput === true && diagnostic.file === input.name;

/** Captures `{{ .Release.Name }}-web` from the first `name:` after `metadata:`. */
const writtenName = /\bmetadata:[^]*?(?<![\w./-])name: *((?:\{\{.*?\}\}|[^,}#\n])*)/;

const readName = (text: string): string => withoutStyle(writtenName.exec(text)?.[1] ?? '');

/** Returns the name of a chart's object as its template has it. A rendered name may be random. */
function readNameInTemplate({ diagnostic, input }: Finding, sources: SourceFiles): string {
  const { file, range, through, object } = diagnostic;
  const documents = sources.documentsOf(realPathOf(input.name)).map(({ document }) => document);
  const place = file === input.name ? { file, line: range?.line } : through;
  const line = place?.file === input.name ? place.line : undefined;
  if (line !== undefined)
    return readName(documents.findLast(({ firstLine }) => firstLine <= line)?.text ?? '');
  // Without a line, the rendered name selects one of the template's objects of that kind.
  const names = documents
    .filter(({ text }) => text.includes(`kind: ${object?.kind ?? ''}`))
    .map(({ text }) => readName(text));
  const rendered = object?.name ?? '';
  const fits = (name: string): boolean =>
    name === rendered || matchesParts(rendered, name.split(/\{\{.*?\}\}/));
  return names.find(fits) ?? names[0] ?? '';
}

/**
 * Returns the names of the list items around a mistake, such as its container. For a mistake in a
 * chart's values, it also returns the keys, and the HelmRelease or Application that has them.
 */
function describePlace(finding: Finding, written: SourceField, range: DiagnosticRange): string[] {
  // Whether a template parses as YAML changes with unrelated edits.
  if (isInTemplate(finding)) return [];
  const path = findPathAt(written, range);
  const isInValues = finding.input.isChartOutput === true;
  const steps = path.flatMap((key, index) => {
    if (typeof key === 'string') return isInValues ? key : [];
    return getString(memberAt(written.value, path.slice(0, index + 1)), 'name') || [];
  });
  return isInValues ? [identifyObject(written) ?? '', ...steps] : steps;
}

/** One document can have hundreds of findings. */
const sourceMaps = new WeakMap<ParsedDocument, SourceMap>();

/** Returns the path of the field at a position, which is empty if the document does not parse. */
function findPathAt({ document }: SourceField, { line, column }: DiagnosticRange): FieldPath {
  const { text, format, firstLine, error } = document;
  if (error !== undefined) return [];
  const linesBefore = text.split('\n').slice(0, line - firstLine);
  const offset = linesBefore.reduce((sum, it) => sum + it.length + 1, column - 1);
  const descend = ({ members }: SourceNode): FieldPath => {
    const member = [...(members ?? [])].findLast(
      ([, { key, value }]) => ((key ?? value)?.start ?? Infinity) <= offset,
    );
    return member === undefined ? [] : [member[0], ...descend(member[1])];
  };
  return fallBackOnError([], () => {
    const sourceMap = sourceMaps.get(document) ?? new SourceMap(text, format);
    sourceMaps.set(document, sourceMap);
    return descend(sourceMap.find([]).node);
  });
}

/** Returns the wrong key or value. A short value of a Secret could be guessed from its hash. */
function readMarkedText(
  finding: Finding,
  { document: { text, firstLine } }: SourceField,
  { line, column, endColumn }: DiagnosticRange,
): string {
  const { code, object } = finding.diagnostic;
  // The mark of a missing field is at a correct field nearby. A template has no better place.
  if (code === 'missing-field' && !isInTemplate(finding)) return '';
  const mayBeSecret =
    object?.kind === 'Secret' || code === 'literal-env-value' || holdsSecret(text, () => false);
  if (mayBeSecret) return '';
  const lineText = text.split('\n')[line - firstLine] ?? '';
  // The mark of a syntax error is often only one character.
  return withoutStyle(code === 'syntax' ? lineText : lineText.slice(column - 1, endColumn - 1));
}

/** A formatter may change quotes and spaces. */
const withoutStyle = (text: string): string => text.replaceAll(/["'\s]/g, '');
