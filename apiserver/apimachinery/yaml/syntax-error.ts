// The error for invalid YAML, and the line numbers in its message.

/** A YAML document cannot be read. The message starts with `line N: `. */
export class YamlSyntaxError extends Error {
  override readonly name = 'YamlSyntaxError';
  readonly line: number;
  /** From 1. Undefined if only the line is known. */
  readonly column: number | undefined;
  /** The message without the line. */
  readonly reason: string;

  constructor(line: number, reason: string, options?: ErrorOptions & { column?: number }) {
    super(`line ${line}: ${reason}`, options);
    this.line = line;
    this.column = options?.column;
    this.reason = reason;
  }
}

/** The document or its aliases exceed a limit, so no edit of its syntax would help. */
export class DocumentTooLargeError extends YamlSyntaxError {}

/** Returns the column of an offset, from 1. */
export const columnAt = (text: string, offset: number): number =>
  offset === 0 ? 1 : offset - text.lastIndexOf('\n', offset - 1);

/** Converts offsets into a text to line numbers. Ascending offsets take linear time in total. */
export class LineCounter {
  readonly #text: string;
  readonly #firstLine: number;
  #offset = 0;
  #breaks = 0;

  constructor(text: string, firstLine = 1) {
    this.#text = text;
    this.#firstLine = firstLine;
  }

  lineAt(offset: number): number {
    const text = this.#text;
    while (this.#offset < offset) if (text[this.#offset++] === '\n') this.#breaks++;
    while (this.#offset > offset) if (text[--this.#offset] === '\n') this.#breaks--;
    return this.#firstLine + this.#breaks;
  }
}
