// Turns the corrections of problems and of syntax errors into edits of the text. Each is a guess,
// so check-file.ts keeps only those after which the document has fewer mistakes.
import type { DocumentText } from '../../apiserver/apimachinery/document-stream.ts';
import type { SourceMap, SourceNode, Span } from '../../apiserver/apimachinery/yaml/source-map.ts';
import { columnAt, LineCounter } from '../../apiserver/apimachinery/yaml/syntax-error.ts';
import type { Diagnostic, Fix } from './diagnostic.ts';
import type { FileResult } from './file-result.ts';
import { isError, parentOf, type Change, type FieldPath } from './problem.ts';
import { abbreviate } from './wording.ts';

/** Replaces a span of the document's text. */
interface Splice extends Span {
  readonly text: string;
}

const insertAt = (offset: number, text: string): Splice => ({ start: offset, end: offset, text });

function toFix(source: DocumentText, title: string, splices: readonly Splice[]): Fix {
  const lines = new LineCounter(source.text, source.firstLine);
  const positionOf = (offset: number): [number, number] => {
    const line = lines.lineAt(offset);
    const shift = line === source.firstLine ? source.firstColumn - 1 : 0;
    return [line, columnAt(source.text, offset) + shift];
  };
  const edits = splices
    .toSorted((a, b) => a.start - b.start || a.end - b.end)
    .map(({ start, end, text }) => {
      const [line, column] = positionOf(start);
      const [endLine, endColumn] = positionOf(end);
      return { line, column, endLine, endColumn, text };
    });
  return { title, edits };
}

function offsetOfLine(text: string, index: number): number {
  let offset = 0;
  for (let line = 0; line < index; line++) offset = text.indexOf('\n', offset) + 1;
  return offset;
}

/** Returns the text of the document after the fix. */
export function applyFix({ text, firstLine, firstColumn }: DocumentText, { edits }: Fix): string {
  const offsetOf = (line: number, column: number): number =>
    offsetOfLine(text, line - firstLine) + column - (line === firstLine ? firstColumn : 1);
  return edits.reduceRight(
    (result, edit) =>
      result.slice(0, offsetOf(edit.line, edit.column)) +
      edit.text +
      result.slice(offsetOf(edit.endLine, edit.endColumn)),
    text,
  );
}

/** Replaces whole lines from `index` on, with edits that cover only what differs. */
export function replaceLines(
  source: DocumentText,
  title: string,
  index: number,
  replacement: readonly string[],
): Fix {
  let offset = offsetOfLine(source.text, index);
  const lines = source.text.slice(offset).split('\n', replacement.length);
  const splices = lines.flatMap((line, at) => {
    const start = offset;
    offset += line.length + 1;
    return diffLine(line, replacement[at] ?? line, start);
  });
  return toFix(source, title, splices);
}

function diffLine(before: string, after: string, offset: number): Splice[] {
  if (before === after) return [];
  // Whole code points are compared, so that no edit splits an emoji.
  const [old, next] = [Array.from(before), Array.from(after)];
  const shorter = Math.min(old.length, next.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === next[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === next.at(-1 - tail)) tail++;
  const removed = old.slice(head, old.length - tail).join('');
  const text = next.slice(head, next.length - tail).join('');
  const start = offset + old.slice(0, head).join('').length;
  return replaceSpan({ start, end: start + removed.length }, removed, text);
}

/** If the new text only surrounds the old one, as quotes do, the edits do not repeat it. */
function replaceSpan({ start, end }: Span, old: string, text: string): Splice[] {
  const at = old === '' ? -1 : text.indexOf(old);
  if (at < 0) return [{ start, end, text }];
  return [insertAt(start, text.slice(0, at)), insertAt(end, text.slice(at + old.length))].filter(
    (splice) => splice.text !== '',
  );
}

/** Whether a fix adds only punctuation and white space, and so cannot show a Secret's value. */
export const addsNoText = ({ edits }: Fix): boolean =>
  edits.every(({ text }) => /^[\s"':,#\][}-]*$/.test(text));

export const quoteKey = (source: DocumentText, { start, end }: Span): Fix =>
  toFix(source, 'Put the key in quotes', [insertAt(start, '"'), insertAt(end, '"')]);

/** Returns undefined if the field is not written in a form that the change can edit. */
export function fixField(
  source: DocumentText,
  map: SourceMap,
  path: FieldPath,
  change: Change,
): Fix | undefined {
  const { text } = source;
  const { node, depth } = map.find(path);
  const fix = (title: string, splices: Splice[] | undefined): Fix | undefined =>
    splices && toFix(source, title, splices);
  if (depth < path.length) {
    if (change.type !== 'set') return undefined;
    const entry = `${String(path.at(-1))}: ${formatScalar(change.value, '', source)}`;
    return fix(`Add ${abbreviate(entry)}`, insertEntry(text, map, parentOf(path), [entry]));
  }
  const span = change.type === 'rename' || change.type === 'separate' ? node.key : node.value;
  const old = span === undefined ? '' : text.slice(span.start, span.end);
  const replace = (written: string): Splice[] | undefined => span && [{ ...span, text: written }];
  const isScalar = node.members === undefined;
  switch (change.type) {
    case 'set': {
      const written = formatScalar(change.value, old, source);
      return fix(`Change to ${abbreviate(written)}`, isScalar ? replace(written) : undefined);
    }
    case 'rename':
      return fix(
        `Rename to ${abbreviate(change.key)}`,
        replace(formatScalar(change.key, old, source)),
      );
    case 'separate':
      return fix(
        'Add a space after the colon',
        span && [insertAt(span.start + old.indexOf(':') + 1, ' ')],
      );
    case 'quote':
      return fix('Put the value in quotes', span && replaceSpan(span, old, `"${old}"`));
    case 'wrap':
      return fix(
        'Make it an item of a list',
        isScalar ? span && replaceSpan(span, old, `[${old}]`) : startListItem(text, node),
      );
    case 'move':
      return fix(`Move it to ${describePlace(change.to)}`, moveEntry(text, map, node, change.to));
  }
}

const describePlace = (to: FieldPath): string =>
  abbreviate(
    String(
      to.findLast((key, index) => index < to.length - 1 && typeof key === 'string') ??
        'the top level',
    ),
  );

/** Keeps the quotes of the old text, and adds some where YAML would read another type. */
function formatScalar(
  value: string | number | boolean,
  old: string,
  { format }: DocumentText,
): string {
  if (typeof value !== 'string') return String(value);
  if (old.startsWith("'")) return `'${value.replaceAll("'", "''")}'`;
  const isPlain =
    /^\w[\w./%-]*$/.test(value) && !/^(?:[\d._]+|y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return isPlain && format === 'yaml' && !old.startsWith('"') ? value : JSON.stringify(value);
}

const startOfLine = (text: string, offset: number): number => offset - columnAt(text, offset) + 1;
const indentAt = (text: string, offset: number): number => columnAt(text, offset) - 1;

/** Whether only indentation and dashes precede the offset, which rules out flow style. */
const isInBlock = (text: string, offset: number): boolean =>
  /^[ -]*$/.test(text.slice(startOfLine(text, offset), offset));

/** Returns the end of the line at `offset` and of the following ones that `belongs` accepts. */
function endOfBlock(text: string, offset: number, belongs: (line: string) => boolean): number {
  let end = text.indexOf('\n', offset) + 1;
  let next = end;
  for (const line of text.slice(end).split('\n')) {
    next += line.length + 1;
    if (line.trim() === '') continue;
    if (!belongs(line)) break;
    end = next;
  }
  return end;
}

const indentedBy =
  (indent: number) =>
  (line: string): boolean =>
    line.search(/\S/) >= indent;

/** Adds lines at the end of the block map at `path`, below the keys of it that are missing. */
function insertEntry(
  text: string,
  map: SourceMap,
  path: FieldPath,
  lines: readonly string[],
): Splice[] | undefined {
  const { node, depth } = map.find(path);
  const [first] = node.members?.values() ?? [];
  const anchor = node.value === undefined ? node.key : first?.key;
  if (anchor === undefined || !isInBlock(text, anchor.start)) return undefined;
  const indent = indentAt(text, anchor.start) + (node.value === undefined ? 2 : 0);
  const missing = path.slice(depth).map((key, level) => `${'  '.repeat(level)}${key}:`);
  const added = [...missing, ...lines.map((line) => '  '.repeat(missing.length) + line)]
    .map((line) => (line.trim() === '' ? '\n' : `${' '.repeat(indent)}${line}\n`))
    .join('');
  // The text goes before the last line break, which the last line of a file may lack.
  const end = endOfBlock(text, anchor.start, indentedBy(indent));
  return [insertAt(end - 1, `\n${added.slice(0, -1)}`)];
}

function moveEntry(
  text: string,
  map: SourceMap,
  { key }: SourceNode,
  to: FieldPath,
): Splice[] | undefined {
  if (key === undefined) return undefined;
  const start = startOfLine(text, key.start);
  if (start === 0 || text.slice(start, key.start).trim() !== '') return undefined;
  const indent = key.start - start;
  // The items of a list may be indented as far as its key.
  const end = endOfBlock(
    text,
    key.start,
    (line) => indentedBy(indent + 1)(line) || line.startsWith(`${' '.repeat(indent)}- `),
  );
  const lines = text
    .slice(start, end - 1)
    .split('\n')
    .map((line) => line.slice(indent));
  const [insertion] = insertEntry(text, map, parentOf(to), lines) ?? [];
  if (insertion === undefined) return undefined;
  const removal = { start: start - 1, end: end - 1, text: '' };
  const touches = insertion.start >= removal.start && insertion.start <= removal.end;
  return touches ? [{ ...removal, text: insertion.text }] : [removal, insertion];
}

/** Puts a dash before the first key of a block map, and indents its other lines to match. */
function startListItem(text: string, { value }: SourceNode): Splice[] | undefined {
  if (value === undefined || !isInBlock(text, value.start)) return undefined;
  const end = endOfBlock(text, value.start, indentedBy(indentAt(text, value.start)));
  const breaks = [...text.slice(value.start, end - 1).matchAll(/\n(?=.)/g)];
  return [
    insertAt(value.start, '- '),
    ...breaks.map(({ index }) => insertAt(value.start + index + 1, '  ')),
  ];
}

/** Whether a fix has removed a mistake of its type, and has added no error. */
export function isImprovement(
  fixed: Diagnostic,
  before: readonly Diagnostic[],
  after: FileResult,
): boolean {
  const count = (diagnostics: readonly Diagnostic[], { code, severity }: Diagnostic): number =>
    diagnostics.filter((it) => it.code === code && it.severity === severity).length;
  const { diagnostics, objects } = after;
  return (
    objects > 0 &&
    count(diagnostics, fixed) < count(before, fixed) &&
    diagnostics.filter(isError).every((it) => count(diagnostics, it) <= count(before, it))
  );
}

export function withLineBreaksOf(fileText: string, { title, edits }: Fix): Fix {
  const lineBreak = /\r*\n/.exec(fileText)?.[0] ?? '\n';
  return {
    title,
    edits: edits.map((edit) => ({ ...edit, text: edit.text.replaceAll('\n', lineBreak) })),
  };
}
