// The source text of an expression. Formats errors as cel-go does, with the source line and a
// caret.
export interface Mistake {
  /** The offset in code points, or -1 if the error concerns the whole expression. */
  readonly at: number;
  readonly message: string;
}

/** The maximum number of errors in one message. */
export const mistakesMax = 100;

export class Source {
  readonly text: string;
  /** The text split into code points, which is the unit of all offsets. */
  readonly points: readonly string[];
  readonly #name: string;

  /** `name` precedes the line and column in error messages. */
  constructor(text: string, name = '<input>') {
    this.text = text;
    // Splitting ASCII directly avoids the slow string iterator.
    this.points = /^[\0-\x7f]*$/.test(text) ? text.split('') : Array.from(text);
    this.#name = name;
  }

  /** Formats the issues in source order. */
  show(mistakes: readonly Mistake[], name = this.#name): string {
    const sorted = [...mistakes].sort((a, b) => a.at - b.at).slice(0, mistakesMax);
    return sorted.map((mistake) => this.#shown(mistake, name)).join('\n');
  }

  #shown({ at, message }: Mistake, name: string): string {
    if (at < 0) return `ERROR: ${name}:-1:0: ${message}`;
    const before = this.points.slice(0, at);
    const start = before.lastIndexOf('\n') + 1;
    const line = before.filter((point) => point === '\n').length + 1;
    const end = this.points.indexOf('\n', start);
    const row = this.points.slice(start, end < 0 ? undefined : end);
    const dots = row
      .slice(0, at - start)
      .map((point) => (isWide(point) ? '．' : '.'))
      .join('');
    const mark = isWide(this.points[at] ?? '') ? '＾' : '^';
    const shownRow = row.join('').replaceAll('\t', ' ');
    return `ERROR: ${name}:${line}:${at - start + 1}: ${message}\n | ${shownRow}\n | ${dots}${mark}`;
  }
}

/** cel-go treats every multi-byte UTF-8 character as two columns wide. */
const isWide = (point: string): boolean => (point.codePointAt(0) ?? 0) > 0x7f;
