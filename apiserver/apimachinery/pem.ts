// Finds PEM blocks (RFC 7468) in one pass, matching Go's pem.Decode so that other readers see the
// same blocks. BEGIN and END must start a line, and a block ends at the next END. Blocks with
// invalid Base64 or mismatched labels are skipped, as is text between blocks.

export interface PemBlock {
  readonly label: string;
  /** The Base64 content, without whitespace. */
  readonly content: string;
  /** Whether headers such as `Proc-Type: 4,ENCRYPTED` precede the content. */
  readonly hasHeaders: boolean;
  /** The whole block, verbatim. */
  readonly text: string;
}

const beginMark = '-----BEGIN ';
const endMark = '\n-----END ';
const dashes = '-----';

export function* pemBlocks(text: string): Generator<PemBlock> {
  for (let from = 0; ;) {
    const end = text.indexOf(endMark, from);
    if (end < 0) return;
    // If several BEGIN lines precede an END, the last one starts the block.
    const before = text.slice(from, end);
    const begin = before.lastIndexOf(beginMark);
    const block = begin < 0 ? undefined : blockAt(text, from + begin, end);
    const isAtLineStart = begin === 0 || before[begin - 1] === '\n';
    from = end + endMark.length;
    if (block === undefined || !isAtLineStart) continue;
    yield block;
    from = end + 1 + lineAt(text, end + 1).length;
  }
}

function blockAt(text: string, start: number, end: number): PemBlock | undefined {
  const beginLine = lineAt(text, start);
  const label = trimLineEnd(beginLine).slice(beginMark.length, -dashes.length);
  const endLine = `${endMark.slice(1)}${label}${dashes}`;
  if (trimLineEnd(beginLine) !== `${beginMark}${label}${dashes}`) return undefined;
  if (trimLineEnd(lineAt(text, end + 1)) !== endLine) return undefined;
  const headersStart = start + beginLine.length;
  let contentStart = headersStart;
  while (contentStart <= end && lineAt(text, contentStart).includes(':'))
    contentStart += lineAt(text, contentStart).length;
  const hasHeaders = contentStart > headersStart;
  if (hasHeaders && contentStart > end) return undefined;
  const content = text.slice(contentStart, end).replace(/[ \t\r\n]/g, '');
  if (content.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(content)) return undefined;
  return { label, content, hasHeaders, text: text.slice(start, end + 1 + endLine.length) };
}

/** Returns the line that starts at `from`, including its line break. */
function lineAt(text: string, from: number): string {
  const end = text.indexOf('\n', from);
  return text.slice(from, end < 0 ? text.length : end + 1);
}

function trimLineEnd(line: string): string {
  let end = line.length;
  if (line.endsWith('\n')) end -= line.endsWith('\r\n') ? 2 : 1;
  while (line[end - 1] === ' ' || line[end - 1] === '\t') end--;
  return line.slice(0, end);
}
