// Parses primary expressions: literals, identifiers, calls, lists, maps and objects.
import type { Cursor } from './cursor.ts';
import type { Entry, Expression, Field } from './ast.ts';
import type { Token } from './lexer.ts';
import { readNumber, readStringLiteral, type LiteralResult } from './literals.ts';
import { expandMacro, type MacroOptions } from './macros.ts';

const reserved: ReadonlySet<string> = new Set(
  'as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isIdentifier = (name: string): boolean =>
  /^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name) &&
  !reserved.has(name) &&
  !['in', 'true', 'false', 'null'].includes(name);
const constants = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

const expectedInExpression =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";
/** ANTLR lists the expected tokens in grammar order. */
const expectedInArguments = expectedInExpression.replace("'(',", "'(', ')',");
const expectedInIndex = expectedInExpression.replace("'!',", "'!', '?',");
const beginsExpression = ({ type, text }: Token): boolean =>
  type === 'symbol'
    ? ['[', '{', '(', '.', '-', '!'].includes(text) || constants.has(text)
    : type !== 'end' && type !== 'quoted';

/** The rules of the main parser, used for nested expressions. */
interface ParentParser {
  readonly expression: () => Expression;
  readonly unary: () => Expression;
}

export class PrimaryParser {
  readonly #cursor: Cursor;
  readonly #parent: ParentParser;
  readonly #macros: MacroOptions;

  constructor(cursor: Cursor, parent: ParentParser, macros: MacroOptions) {
    this.#cursor = cursor;
    this.#parent = parent;
    this.#macros = macros;
  }

  /** Consumes a plain or backquoted field name. Returns undefined if there is none. */
  fieldName(): Token | undefined {
    const { type, text, offset } = this.#cursor.token;
    if (type === 'identifier') return this.#cursor.next();
    if (type !== 'quoted') return undefined;
    this.#cursor.next();
    return { type, text: text.slice(1, -1), offset };
  }

  /** Reports a missing field name after a dot. */
  abortOnMissingName(): never {
    const { type, text } = this.#cursor.token;
    return this.#cursor.abort(`no viable alternative at input '.${type === 'end' ? '' : text}'`);
  }

  /** Parses the index in `a[…]` or `a[?…]`. */
  index(isOptional: boolean): Expression {
    const { token } = this.#cursor;
    return this.#cursor.withFollowSet([']'], () =>
      isOptional || beginsExpression(token)
        ? this.#parent.expression()
        : this.#recoverFromUnexpectedToken(expectedInIndex),
    );
  }

  /** Expands the call if it is a macro. */
  call(call: Extract<Expression, { type: 'call' }>): Expression {
    const expansion = expandMacro(call, this.#macros);
    if (expansion === undefined) return call;
    if (!('message' in expansion)) return expansion;
    this.#cursor.reportError(expansion.offset, expansion.message);
    return call;
  }

  read(): Expression {
    const token = this.#cursor.token;
    const { type, text, offset } = token;
    if (type === 'identifier') return this.#identifierOrCall('');
    if (type === 'string' || type === 'bytes')
      return this.#literal(this.#cursor.next(), readStringLiteral);
    if (type === 'int' || type === 'uint' || type === 'double')
      return this.#literal(this.#cursor.next(), readNumber);
    const constant = type === 'symbol' ? constants.get(text) : undefined;
    if (constant !== undefined) {
      this.#cursor.next();
      return { type: 'literal', offset, value: constant };
    }
    if (this.#cursor.take('-'))
      return this.#literal({ ...this.#cursor.next(), offset }, (number) => readNumber(number, '-'));
    if (this.#cursor.take('.')) return this.#identifierOrCall('.');
    if (this.#cursor.take('(')) {
      const inner = this.#cursor.withFollowSet([')'], this.#parent.expression);
      this.#cursor.expect(')');
      return inner;
    }
    if (this.#cursor.take('[')) return this.#list(offset);
    if (this.#cursor.take('{')) return { type: 'map', offset, entries: this.#entries() };
    return this.#recoverFromUnexpectedToken();
  }

  #recoverFromUnexpectedToken(expected = expectedInExpression): Expression {
    const { text, offset } = this.#cursor.token;
    const after = this.#cursor.peek(1);
    if (after === undefined || !beginsExpression(after))
      return this.#cursor.abort(`mismatched input '${text}' expecting ${expected}`);
    this.#cursor.reportError(
      offset,
      `Syntax error: extraneous input '${text}' expecting ${expected}`,
    );
    this.#cursor.next();
    return this.#parent.unary();
  }

  #literal(token: Token, read: (token: Token) => LiteralResult): Expression {
    const found = read(token);
    if (typeof found !== 'string')
      return { type: 'literal', offset: token.offset, value: found.value };
    this.#cursor.reportError(token.offset, found);
    return { type: 'literal', offset: token.offset, value: null };
  }

  /** Parses a variable, a call, or an object literal such as `a.b.Name{…}`. */
  #identifierOrCall(dot: '' | '.'): Expression {
    const { text, offset, type } = this.#cursor.next();
    if (type !== 'identifier') {
      this.#cursor.skip(-1);
      return this.abortOnMissingName();
    }
    const object = this.#objectName(dot + text);
    if (object !== undefined) return this.#object(object);
    if (reserved.has(text)) this.#cursor.reportError(offset, `reserved identifier: ${text}`);
    const open = this.#cursor.take('(');
    if (open === undefined) return { type: 'identifier', offset, name: dot + text };
    return this.call({
      type: 'call',
      offset: open.offset,
      name: dot + text,
      args: this.arguments(),
    });
  }

  /**
   * Consumes the type name of an object literal. If no `{` follows, it consumes nothing and returns
   * undefined.
   */
  #objectName(first: string): string | undefined {
    let name = first;
    let count = 0;
    while (
      this.#cursor.peek(count)?.text === '.' &&
      this.#cursor.peek(count + 1)?.type === 'identifier'
    ) {
      name += `.${this.#cursor.peek(count + 1)?.text ?? ''}`;
      count += 2;
    }
    const open = this.#cursor.peek(count);
    if (open?.type !== 'symbol' || open.text !== '{') return undefined;
    this.#cursor.skip(count);
    return name;
  }

  #object(name: string): Expression {
    const { offset } = this.#cursor.next();
    const fields: Field[] = [];
    this.#commaSeparated('}', () => {
      const isOptional = this.#cursor.take('?') !== undefined;
      const field = this.fieldName();
      if (field === undefined)
        return this.#cursor.abort(
          `mismatched input '${this.#cursor.token.text}' expecting {'}', ',', '?', IDENTIFIER, ESC_IDENTIFIER}`,
        );
      const colon = this.#cursor.expect(':');
      const value = this.#parent.expression();
      fields.push({ offset: colon.offset, name: field.text, value, isOptional });
    });
    return { type: 'object', offset, name, fields };
  }

  arguments(): Expression[] {
    const items: Expression[] = [];
    if (this.#cursor.take(')')) return items;
    const { token } = this.#cursor;
    this.#cursor.withFollowSet([')', ','], () => {
      items.push(
        beginsExpression(token)
          ? this.#parent.expression()
          : this.#recoverFromUnexpectedToken(expectedInArguments),
      );
      while (this.#cursor.take(',')) items.push(this.#parent.expression());
    });
    this.#cursor.expect(')');
    return items;
  }

  #list(offset: number): Expression {
    const items: Expression[] = [];
    const optional = new Set<number>();
    this.#commaSeparated(']', () => {
      if (this.#cursor.take('?')) optional.add(items.length);
      items.push(this.#parent.expression());
    });
    return { type: 'list', offset, items, optional };
  }

  #entries(): Entry[] {
    const entries: Entry[] = [];
    this.#commaSeparated('}', () => {
      const isOptional = this.#cursor.take('?') !== undefined;
      const key = this.#cursor.withFollowSet([':'], this.#parent.expression);
      const { offset } = this.#cursor.expect(':');
      entries.push({ offset, key, value: this.#parent.expression(), isOptional });
    });
    return entries;
  }

  /** Parses a comma-separated list up to `end`. Allows a trailing comma, even in an empty list. */
  #commaSeparated(end: string, readItem: () => void): void {
    let mustEnd = this.#cursor.is(end) || this.#cursor.take(',') !== undefined;
    if (!mustEnd)
      this.#cursor.withFollowSet([end, ','], () => {
        do {
          readItem();
          mustEnd = this.#cursor.take(',') !== undefined;
        } while (mustEnd && this.#beginsItem());
      });
    // The error message offers a comma only directly after an item.
    if (mustEnd) this.#cursor.expect(end);
    else this.#cursor.expect(end, ',');
  }

  #beginsItem(): boolean {
    const { token } = this.#cursor;
    return beginsExpression(token) || token.type === 'quoted' || this.#cursor.is('?');
  }
}
