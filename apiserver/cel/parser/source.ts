// The source text of an expression. Formats errors as cel-go does, with the source line and a
// caret.
export interface CelIssue {
  /** The offset in code points, or -1 if the error concerns the whole expression. */
  readonly offset: number;
  readonly message: string;
}

/** The maximum number of errors in one message. */
export const maxReportedIssues = 100;

export class Source {
  readonly text: string;
  /** The text split into code points, which is the unit of all offsets. */
  readonly codePoints: readonly string[];

  constructor(text: string) {
    this.text = text;
    // Splitting ASCII directly avoids the slow string iterator.
    this.codePoints = /^[\0-\x7f]*$/.test(text) ? text.split('') : Array.from(text);
  }

  /** Formats the issues in source order. `name` precedes each line and column. */
  formatIssues(issues: readonly CelIssue[], name = '<input>'): string {
    const sorted = [...issues].sort((a, b) => a.offset - b.offset).slice(0, maxReportedIssues);
    return sorted.map((issue) => this.#formatIssue(issue, name)).join('\n');
  }

  #formatIssue({ offset, message }: CelIssue, name: string): string {
    if (offset < 0) return `ERROR: ${name}:-1:0: ${message}`;
    const before = this.codePoints.slice(0, offset);
    const start = before.lastIndexOf('\n') + 1;
    const line = before.filter((point) => point === '\n').length + 1;
    const end = this.codePoints.indexOf('\n', start);
    const sourceLine = this.codePoints.slice(start, end < 0 ? undefined : end);
    const dots = sourceLine
      .slice(0, offset - start)
      .map((point) => (isWide(point) ? '．' : '.'))
      .join('');
    const mark = isWide(this.codePoints[offset] ?? '') ? '＾' : '^';
    const displayLine = sourceLine.join('').replaceAll('\t', ' ');
    return `ERROR: ${name}:${line}:${offset - start + 1}: ${message}\n | ${displayLine}\n | ${dots}${mark}`;
  }
}

/** cel-go treats every multi-byte UTF-8 character as two columns wide. */
const isWide = (point: string): boolean => (point.codePointAt(0) ?? 0) > 0x7f;
