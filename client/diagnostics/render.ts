// Formats diagnostics as text, in the style of a compiler.
import { printable, showInvisible } from '../../runtime/text/sanitize.ts';
import type { Diagnostic } from './diagnostic.ts';
import { listWords } from './wording.ts';

/** SGR codes (ECMA-48). */
const styles = {
  error: '1;31',
  warning: '1;33',
  location: '1',
  margin: '2',
  related: '36',
} as const;

/** A hint that would end beyond this column gets a line of its own. */
const maxLineWidth = 100;
const maxRoots = 3;

const toVisible = (text: string): string => showInvisible(printable(text));

const locationOf = ({ file, range }: Diagnostic): string =>
  toVisible(range === undefined ? file : `${file}:${range.line}:${range.column}`);

const headlineOf = ({ message, template }: Diagnostic): string =>
  template === undefined ? message : `${message} (from ${template})`;

function listSome(names: readonly string[]): string {
  const named =
    names.length > maxRoots + 1
      ? [...names.slice(0, maxRoots), `${names.length - maxRoots} more`]
      : names;
  return listWords(named, 'and');
}

/** Returns phrases such as `in overlays/prod`. The file or its own directory would say nothing. */
function describeContext({ file, roots = [], cases = [], through, command }: Diagnostic): string[] {
  const path = file.replaceAll('\\', '/');
  const directory = path.replace(/\/?[^/]*$/, '') || '.';
  const phrases: string[] = [];
  if (through !== undefined)
    phrases.push(`through ${[through.file, through.line ?? []].flat().join(':')}`);
  if (roots.some((root) => root !== directory)) phrases.push(`in ${listSome(roots)}`);
  if (cases.some((name) => name !== path)) phrases.push(`with ${listSome(cases)}`);
  if (command !== undefined) phrases.push(`to reproduce: ${command}`);
  return phrases;
}

/** Returns the message and the hint, for a place that has no room for an excerpt. */
export const describeDiagnostic = (diagnostic: Diagnostic): string =>
  toVisible(
    [headlineOf(diagnostic), diagnostic.hint, ...describeContext(diagnostic)]
      .filter(Boolean)
      .join('; '),
  );

/** Returns one line in the form that editors parse. */
export function renderShort(diagnostic: Diagnostic): string {
  const { range, severity, code } = diagnostic;
  return `${locationOf(diagnostic)}${range === undefined ? ':1:1' : ''}: ${severity}: ${describeDiagnostic(diagnostic)} [${code}]\n`;
}

/**
 * Returns the message, the excerpt and the hint. Each line ends with a line break. The code has a
 * line of its own, because scripts parse the first line.
 */
export function renderDiagnostic(
  diagnostic: Diagnostic,
  { hasColors = false, columns = maxLineWidth, showsCode = false } = {},
): string {
  const { severity, excerpt = [], range } = diagnostic;
  const paint = (style: keyof typeof styles, text: string): string =>
    hasColors ? `\u001b[${styles[style]}m${text}\u001b[0m` : text;
  const marginWidth = Math.max(String(excerpt.at(-1)?.line ?? '').length + 1, 4);
  const margin = (label: string, bar = '|'): string =>
    paint('margin', `${label.padStart(marginWidth)} ${bar}`);
  const lines = [
    `${paint('location', `${locationOf(diagnostic)}:`)} ${paint(severity, `${severity}:`)} ${toVisible(headlineOf(diagnostic))}`,
  ];
  if (showsCode) lines.push(paint('margin', `  code: ${diagnostic.code}`));
  let pendingHint = toVisible(diagnostic.hint ?? '');
  for (const { line, text, mark } of excerpt) {
    lines.push(`${margin(range === undefined ? '' : String(line))} ${text}`);
    if (mark === undefined) continue;
    const indent = ' '.repeat(widthOf(text.slice(0, mark.start)));
    const width = Math.max(widthOf(text.slice(mark.start, mark.end)), 1);
    if (mark.label !== undefined) {
      lines.push(
        `${margin('')} ${indent}${paint('related', `${'-'.repeat(width)} ${mark.label}`)}`,
      );
      continue;
    }
    const carets = '^'.repeat(width);
    const fits =
      marginWidth + ` | ${indent}${carets} ${pendingHint}`.length <=
      Math.min(columns, maxLineWidth);
    lines.push(
      `${margin('')} ${indent}${paint(severity, fits ? `${carets} ${pendingHint}`.trimEnd() : carets)}`,
    );
    if (fits) pendingHint = '';
  }
  if (pendingHint !== '') lines.push(`${margin('', '=')} ${pendingHint}`);
  for (const phrase of describeContext(diagnostic)) lines.push(`  ${toVisible(phrase)}`);
  return `${lines.join('\n')}\n`;
}

/** Returns the number of terminal cells, in which East Asian characters and emoji count twice. */
function widthOf(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  const wide =
    /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\u{20000}-\u{3fffd}\p{Emoji_Presentation}]/gu;
  return Array.from(text.replaceAll(/[\p{Mn}\p{Cf}]/gu, '').replaceAll(wide, '  ')).length;
}
