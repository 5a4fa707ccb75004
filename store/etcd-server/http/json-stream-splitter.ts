// Splits a chunked request body into consecutive JSON values, for the streaming methods. Integers
// too large for a double become strings, so that 64-bit values stay exact.
import { CallError, statusCode } from '../handler-types.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';

const character = {
  quote: 0x22,
  backslash: 0x5c,
  openBrace: 0x7b,
  closeBrace: 0x7d,
  openBracket: 0x5b,
  closeBracket: 0x5d,
} as const;

/** Bounds the recursion of the message parser. Nested transactions need only a few levels. */
const maxDepth = 1_000;

export class JsonStreamSplitter {
  readonly #maxCharacters: number;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** The buffered input of the current value. `#offset` is how far it has been scanned. */
  #text = '';
  #offset = 0;
  #depth = 0;
  #isInString = false;

  /** @param maxCharacters The size limit of one value. A larger value is ResourceExhausted. */
  constructor(maxCharacters: number) {
    this.#maxCharacters = maxCharacters;
  }

  get hasPartialValue(): boolean {
    return this.#text.trim() !== '';
  }

  /** Returns the values that this chunk completes. Throws a CallError for invalid input. */
  push(chunk: Uint8Array): unknown[] {
    this.#text += this.#decode(chunk);
    const values: unknown[] = [];
    for (let end = this.#endOfValue(); end !== undefined; end = this.#endOfValue()) {
      values.push(parse(this.#text.slice(0, end)));
      this.#text = this.#text.slice(end).trimStart();
      this.#offset = 0;
    }
    if (this.#text.length > this.#maxCharacters) {
      const message = `grpc: received message larger than max (${this.#text.length} vs. ${this.#maxCharacters})`;
      throw new CallError(statusCode.resourceExhausted, message);
    }
    return values;
  }

  /** Parses any input that remains at the end of the body. Throws a CallError if it is invalid. */
  end(): unknown[] {
    const rest = this.#text.trim();
    this.#text = '';
    return rest === '' ? [] : [parse(rest)];
  }

  #decode(chunk: Uint8Array): string {
    try {
      return this.#decoder.decode(chunk, { stream: true });
    } catch {
      throw new CallError(statusCode.invalidArgument, 'the body is not UTF-8');
    }
  }

  /** Returns the offset after the first value, or undefined if the value is incomplete. */
  #endOfValue(): number | undefined {
    while (this.#offset < this.#text.length) {
      const code = this.#text.charCodeAt(this.#offset++);
      if (this.#isInString) {
        if (code === character.quote) this.#isInString = false;
        else if (code === character.backslash) this.#offset++;
        continue;
      }
      if (code === character.quote) this.#isInString = true;
      else if (code === character.openBrace || code === character.openBracket) {
        if (++this.#depth > maxDepth)
          throw new CallError(statusCode.invalidArgument, 'invalid JSON: exceeded max depth');
      } else if (code === character.closeBrace || code === character.closeBracket) {
        this.#depth = Math.max(0, this.#depth - 1);
        if (this.#depth === 0) return this.#offset;
      }
    }
    return undefined;
  }
}

/**
 * Matches a string, which is left unchanged, or an integer of 16 or more digits. An unterminated
 * string matches to the end, which keeps the scan linear.
 */
const stringOrLongInteger = /"(?:[^"\\]|\\[^]?)*(?:"|$)|(?<![\w.+-])-?\d{16,}(?![\w.])/g;

function parse(text: string): unknown {
  const exact = /\d{16}/.test(text)
    ? text.replaceAll(stringOrLongInteger, (found) =>
        found.startsWith('"') ? found : `"${found}"`,
      )
    : text;
  try {
    return JSON.parse(exact);
  } catch (error) {
    throw new CallError(statusCode.invalidArgument, `invalid JSON: ${errorMessage(error)}`);
  }
}
