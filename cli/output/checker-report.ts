// The text of the sections that the reports of `try` and `test-controller` share.
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  describeObject,
  describeSource,
  type Coverage,
  type Note,
  type Severity,
  type Source,
} from '../../checkers/report.ts';
import { append } from '../../runtime/collections/collections.ts';
import { invisibleCharacters, printable, toUnicodeEscape } from '../../runtime/text/sanitize.ts';
import { colorize } from './colors.ts';

const colors = { error: 'delete', warning: 'update', note: 'quiet' } as const;

export const formatSeverity = (severity: Severity): string => colorize(colors[severity], severity);

/** Returns the line that follows a finding or a note, with the line break before it. */
export const formatSource = (source: Source | undefined, indent: string): string =>
  source === undefined ? '' : `\n${indent}at ${printable(describeSource(source))}`;

/** A large chart can have hundreds of notes of one assumption. The JSON output has them all. */
export function formatNotes(notes: readonly Note[], maxNotesPerAssumption = 5): string[] {
  const groups = new Map<string, string[]>();
  for (const { assumption, object, message, ignored, source } of notes) {
    if (ignored === true) continue;
    const subject = object === undefined ? '' : `${describeObject(object)}: `;
    const text = printable(`${subject}${message} [${assumption}]`);
    append(
      groups,
      assumption,
      `  ${formatSeverity('note')}: ${text}${formatSource(source, '    ')}`,
    );
  }
  const lines = [...groups].flatMap(([assumption, group]) => {
    const omitted = group.length - maxNotesPerAssumption;
    if (omitted <= 1) return group;
    const rest = `  ... and ${omitted} more, which -o json lists [${assumption}]`;
    return [...group.slice(0, maxNotesPerAssumption), rest];
  });
  return lines.length === 0 ? [] : ['Notes:', ...lines];
}

export function formatCoverage({ checked, notChecked }: Coverage): string[] {
  const section = (title: string, entries: readonly string[]): string[] =>
    entries.length === 0 ? [] : [title, ...entries.map((entry) => `  ${printable(entry)}`)];
  return [...section('Checked:', checked), ...section('Not checked:', notChecked)];
}

/** Joins the sections that are not empty, with an empty line between them. */
export const joinSections = (sections: readonly (readonly string[])[]): string =>
  `${sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;

/**
 * A report often goes to a terminal or a log, so this also escapes what JSON allows in a string but
 * is unsafe there: C1 controls, invisible characters, and the `##[` of a GitHub workflow command.
 */
export const formatJson = (report: object): string =>
  `${stringifyJson(report, 2)}\n`
    .replace(/[\u007f-\u009f]|(?<=##)\[/g, toUnicodeEscape)
    .replace(invisibleCharacters, toUnicodeEscape);
