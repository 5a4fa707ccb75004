// The parser's position in the token stream. Error messages match those of cel-go's ANTLR parser.
import { tokenize, type Token } from './lexer.ts';
import type { CelIssue, Source } from './source.ts';

/** Thrown after an unrecoverable syntax error has been recorded. */
export class ParseAborted extends Error {}

export class Cursor {
  readonly issues: CelIssue[] = [];
  readonly #end: Token;
  readonly #tokens: readonly Token[];
  #index = 0;
  /**
   * A stack of the tokens that may follow each expression being parsed, with the innermost last.
   */
  readonly #follows: (readonly string[])[] = [['<EOF>']];

  constructor(source: Source) {
    this.#tokens = tokenize(source, this.issues);
    this.#end = { type: 'end', text: '<EOF>', offset: source.codePoints.length };
  }

  /** Returns the token `count` positions ahead, or undefined past the end. */
  peek(count: number): Token | undefined {
    return this.#tokens[this.#index + count];
  }

  skip(count: number): void {
    this.#index += count;
  }

  get token(): Token {
    return this.peek(0) ?? this.#end;
  }

  next(): Token {
    const token = this.token;
    this.#index++;
    return token;
  }

  is(text: string): boolean {
    const { type } = this.token;
    return (type === 'symbol' || type === 'end') && this.token.text === text;
  }

  take(text: string): Token | undefined {
    return this.is(text) ? this.next() : undefined;
  }

  reportError(offset: number, message: string): void {
    this.issues.push({ offset, message });
  }

  abort(message: string): never {
    this.reportError(this.token.offset, `Syntax error: ${message}`);
    throw new ParseAborted();
  }

  /** Runs `read` with `follows` as the tokens that may come after each expression. */
  withFollowSet<T>(follows: readonly string[], read: () => T): T {
    this.#follows.push(follows);
    const found = read();
    this.#follows.pop();
    return found;
  }

  /**
   * Consumes the expected token. Like ANTLR, it reports and skips a single extraneous token.
   * `others` lists the alternatives for the error message.
   */
  expect(text: string, ...others: readonly string[]): Token {
    const found = this.take(text);
    if (found) return found;
    const quoted = text === '<EOF>' ? text : `'${text}'`;
    const expected =
      others.length === 0
        ? quoted
        : `{${[text, ...others].map((candidate) => `'${candidate}'`).join(', ')}}`;
    const nextToken = this.#tokens[this.#index + 1];
    if (nextToken?.text === text) {
      const message = `Syntax error: extraneous input '${this.token.text}' expecting ${expected}`;
      this.reportError(this.token.offset, message);
      this.#index++;
      return this.next();
    }
    const isMissing =
      others.length === 0 && this.#follows.at(-1)?.some((candidate) => this.is(candidate)) === true;
    return this.abort(
      isMissing && [')', ']', '}'].includes(text)
        ? `missing ${quoted} at '${this.token.text}'`
        : `mismatched input '${this.token.text}' expecting ${expected}`,
    );
  }
}
