// Finds lines that belong to a block scalar (`|` or `>`) but lack its indentation, as a pasted
// here-document or certificate does. The parser reads them as YAML, and fails at or after them.
import {
  parseDocument,
  type ParsedDocument,
} from '../../apiserver/apimachinery/document-stream.ts';

export interface UnindentedText {
  /** The index of the first line, and that after the last one. */
  readonly start: number;
  readonly end: number;
  /** The indentation of the block. */
  readonly indent: number;
  /** Whether the lines end a here-document or a quote that the block has opened. */
  readonly isPartOfScript: boolean;
}

const blockHeader = /(?::|^ *-) +[|>][-+]? *(?:#.*)?$/;
/** Matches `<<EOF`, `<<-EOF` and `<< 'EOF'`, but not the here-string `<<<`. */
const hereDocumentStart = /(?<!<)<<-? *["'\\]?([A-Za-z_][\w-]*)/;
/** Matches a key, a list item or a comment. */
const yamlLine = /^\s*(?:[^\s:]+:(?: |$)|-(?: |$)|#)/;

const isBlank = (line: string): boolean => line.trim() === '';
const indentOf = (line: string): number => line.search(/[^ ]|$/);

/** @param failed The index of the line at which the parser has failed. */
export function findUnindentedText(
  lines: readonly string[],
  failed: number,
): UnindentedText | undefined {
  for (let header = 0; header < failed; header++) {
    const indent = findBlockIndent(lines, header);
    if (indent === undefined) continue;
    const start = findBlockEnd(lines, header, indent);
    if (start > failed) return undefined;
    const scriptEnd = findHereDocumentEnd(lines, header, start) ?? findQuoteEnd(lines, start);
    const end = scriptEnd ?? findPlainTextEnd(lines, start, indent);
    const nextLine = findFrom(lines, end, (it) => !isBlank(it));
    if (end > start && failed <= nextLine)
      return { start, end, indent, isPartOfScript: scriptEnd !== undefined };
    // A header inside the block is only text.
    header = start - 1;
  }
  return undefined;
}

/**
 * A file is split at each `---` line before it is parsed, also inside an unindented here-document, as
 * after `kubectl apply -f - <<EOF`. Advice on the pieces would damage the script, such as to write
 * `EOF:`. This joins the pieces into one document, whose error `findUnindentedText` can explain.
 */
export function joinSplitHereDocuments(
  documents: readonly ParsedDocument[],
  maxLength: number,
): readonly ParsedDocument[] {
  const hasError = documents.some(({ error }) => error !== undefined);
  if (!hasError || documents.some(({ format }) => format === 'json')) return documents;
  const lines = restoreLines(documents);
  const joined = [...documents];
  // Going backward keeps the indexes of the earlier documents valid.
  for (const { start, end } of [...listUnindentedHereDocuments(lines)].reverse()) {
    const firstIndex = joined.findLastIndex(({ firstLine }) => firstLine <= start);
    const lastIndex = joined.findLastIndex(({ firstLine }) => firstLine <= end);
    const [first, last] = [joined[firstIndex], joined[lastIndex]];
    // If the document with the delimiter parses, the file may be meant as it is.
    if (first === undefined || first === last || last?.error === undefined) continue;
    const text = [...lines.slice(first.firstLine - 1, last.firstLine - 1), last.text].join('\n');
    const whole = parseDocument({ ...first, text }, maxLength);
    joined.splice(firstIndex, lastIndex - firstIndex + 1, whole);
  }
  return joined;
}

/** Returns the lines of the file from which the documents come, without comments after `---`. */
function restoreLines(documents: readonly ParsedDocument[]): string[] {
  const lines: string[] = [];
  for (const { firstLine, text } of documents) {
    while (lines.length < firstLine - 1) lines.push('---');
    for (const line of text.split('\n').slice(0, -1)) lines.push(line);
  }
  return lines;
}

function* listUnindentedHereDocuments(
  lines: readonly string[],
): Generator<Pick<UnindentedText, 'start' | 'end'>> {
  for (let index = 0; index < lines.length; index++) {
    const indent = findBlockIndent(lines, index);
    // The block goes on after each here-document, and may open another one.
    while (indent !== undefined) {
      const start = findBlockEnd(lines, index, indent);
      const end = findHereDocumentEnd(lines, index, start);
      index = (end ?? start) - 1;
      if (end === undefined) break;
      yield { start, end };
    }
  }
}

/** Returns the indentation of the block scalar that a line opens, or undefined if it opens none. */
function findBlockIndent(lines: readonly string[], header: number): number | undefined {
  if (!blockHeader.test(lines[header] ?? '')) return undefined;
  const indent = indentOf(lines[findFrom(lines, header + 1, (it) => !isBlank(it))] ?? '');
  return indent > indentOf(lines[header] ?? '') ? indent : undefined;
}

const findBlockEnd = (lines: readonly string[], after: number, indent: number): number =>
  findFrom(lines, after + 1, (it) => !isBlank(it) && indentOf(it) < indent);

/** If a here-document is still open at the end of a block, returns the index after its delimiter. */
function findHereDocumentEnd(
  lines: readonly string[],
  header: number,
  blockEnd: number,
): number | undefined {
  let delimiter: string | undefined;
  for (const line of lines.slice(header + 1, blockEnd))
    delimiter =
      line.trim() === delimiter ? undefined : (delimiter ?? hereDocumentStart.exec(line)?.[1]);
  if (delimiter === undefined) return undefined;
  // A shell lets a script end without the delimiter, so a later one may belong to another script.
  const last = findFrom(
    lines,
    blockEnd,
    (it) => it.trim() === delimiter || hereDocumentStart.exec(it)?.[1] === delimiter,
  );
  return lines[last]?.trim() === delimiter ? last + 1 : undefined;
}

/** If a block's last line opens a quote, as `python -c "` does, returns the index after its end. */
function findQuoteEnd(lines: readonly string[], blockEnd: number): number | undefined {
  const opening = (lines[blockEnd - 1] ?? '').trim();
  const quote = /[ =](["'])$/.exec(opening)?.[1];
  if (quote === undefined) return undefined;
  const isUnbalanced = (line: string): boolean => line.split(quote).length % 2 === 0;
  const last = findFrom(lines, blockEnd, isUnbalanced);
  return isUnbalanced(opening) && last < lines.length ? last + 1 : undefined;
}

/** Text that was pasted starts in the first column, and lasts until the block or the YAML goes on. */
function findPlainTextEnd(lines: readonly string[], start: number, indent: number): number {
  if (/^\s/.test(lines[start] ?? '')) return start;
  let end = findFrom(
    lines,
    start,
    (it) => yamlLine.test(it) || (!isBlank(it) && indentOf(it) >= indent),
  );
  while (end > start && isBlank(lines[end - 1] ?? '')) end--;
  // One line that the block does not follow is likelier a key without its colon.
  return end - start > 1 || indentOf(lines[end] ?? '') >= indent ? end : start;
}

/** Returns the index of the first matching line from `start` on, or else the number of lines. */
function findFrom(
  lines: readonly string[],
  start: number,
  matches: (line: string) => boolean,
): number {
  let index = start;
  while (index < lines.length && !matches(lines[index] ?? '')) index++;
  return index;
}
