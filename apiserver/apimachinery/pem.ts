// Blocks of PEM text (RFC 7468), found in one pass, as Go's pem.Decode finds them: who reads a text after this server must not find another
// block in it. BEGIN and END begin a line, a block ends at the next END, and what is no Base64, or ends with another label, is no block.
// Text between blocks is free.

export interface PemBlock {
  readonly label: string;
  /** Base64, without blanks and line ends. */
  readonly content: string;
  /** Lines such as `Proc-Type: 4,ENCRYPTED` stand before the content. */
  readonly hasHeaders: boolean;
  /** All of it, as it was written. */
  readonly text: string;
}

const beginMark = '-----BEGIN ';
const endMark = '\n-----END ';
const dashes = '-----';

export function* pemBlocks(text: string): Generator<PemBlock> {
  for (let from = 0; ;) {
    const end = text.indexOf(endMark, from);
    if (end < 0) return;
    // Of several BEGIN lines before one END the last counts.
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
  const first = lineAt(text, start);
  const label = trimmed(first).slice(beginMark.length, -dashes.length);
  const close = `${endMark.slice(1)}${label}${dashes}`;
  if (trimmed(first) !== `${beginMark}${label}${dashes}`) return undefined;
  if (trimmed(lineAt(text, end + 1)) !== close) return undefined;
  const headersAt = start + first.length;
  let at = headersAt;
  while (at <= end && lineAt(text, at).includes(':')) at += lineAt(text, at).length;
  const hasHeaders = at > headersAt;
  if (hasHeaders && at > end) return undefined;
  const content = text.slice(at, end).replace(/[ \t\r\n]/g, '');
  if (content.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(content)) return undefined;
  return { label, content, hasHeaders, text: text.slice(start, end + 1 + close.length) };
}

/** With its end. */
function lineAt(text: string, from: number): string {
  const end = text.indexOf('\n', from);
  return text.slice(from, end < 0 ? text.length : end + 1);
}

function trimmed(line: string): string {
  let end = line.length;
  if (line.endsWith('\n')) end -= line.endsWith('\r\n') ? 2 : 1;
  while (line[end - 1] === ' ' || line[end - 1] === '\t') end--;
  return line.slice(0, end);
}
