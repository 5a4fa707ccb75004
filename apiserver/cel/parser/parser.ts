// A recursive descent parser for CEL. Error messages match cel-go's. Parsing stops at the first
// unrecoverable error.
import type { Expression } from './ast.ts';
import { Cursor, ParseAborted } from './cursor.ts';
import { PrimaryParser } from './primary-parser.ts';
import type { CelIssue, Source } from './source.ts';
import type { MacroOptions } from './macros.ts';

export interface ParserLimits {
  readonly maxDepth: number;
  readonly maxCodePoints: number;
}

const defaultLimits: ParserLimits = { maxDepth: 250, maxCodePoints: 100_000 };

export type ParseResult =
  | { readonly expression: Expression }
  | { readonly issues: readonly CelIssue[] };

export function parse(
  source: Source,
  limits = defaultLimits,
  macros: MacroOptions = {},
): ParseResult {
  const { length } = source.codePoints;
  if (length > limits.maxCodePoints) {
    const message = `expression code point size exceeds limit: size: ${length}, limit ${limits.maxCodePoints}`;
    return { issues: [{ offset: -1, message }] };
  }
  return new Parser(source, limits, macros).read();
}

const relations: ReadonlySet<string> = new Set(['<', '<=', '>=', '>', '==', '!=', 'in']);
const sums: ReadonlySet<string> = new Set(['+', '-']);
const products: ReadonlySet<string> = new Set(['*', '/', '%']);
const operatorName = (symbol: string): string => (symbol === 'in' ? '@in' : `_${symbol}_`);
class Parser {
  readonly #cursor: Cursor;
  readonly #limits: ParserLimits;
  readonly #primary: PrimaryParser;
  #depth = 0;
  readonly #depths = { relation: 0, sum: 0 };

  constructor(source: Source, limits: ParserLimits, macros: MacroOptions) {
    this.#cursor = new Cursor(source);
    this.#limits = limits;
    this.#primary = new PrimaryParser(
      this.#cursor,
      {
        expression: () => this.#expression(),
        unary: () => this.#unary(),
      },
      macros,
    );
  }

  read(): ParseResult {
    try {
      const expression = this.#expression();
      this.#cursor.expect('<EOF>');
      if (this.#cursor.issues.length === 0) return { expression };
    } catch (error) {
      if (!(error instanceof ParseAborted)) throw error;
    }
    return { issues: this.#cursor.issues };
  }

  #expression(): Expression {
    if (++this.#depth > this.#limits.maxDepth) this.#stopTooDeep();
    const condition = this.#logical('||', () => this.#logical('&&', () => this.#relation()));
    const question = this.#cursor.take('?');
    if (question === undefined) {
      this.#depth--;
      return condition;
    }
    const whenTrue = this.#cursor.withFollowSet([':'], () =>
      this.#logical('||', () => this.#logical('&&', () => this.#relation())),
    );
    this.#cursor.expect(':');
    const whenFalse = this.#expression();
    this.#depth--;
    return {
      type: 'call',
      offset: question.offset,
      name: '_?_:_',
      args: [condition, whenTrue, whenFalse],
    };
  }

  /** Parses a chain of terms joined by one logical operator, such as `a || b || c`. */
  #logical(operator: string, operand: () => Expression): Expression {
    const terms: Term[] = [{ offset: -1, expression: operand() }];
    for (let found = this.#cursor.take(operator); found; found = this.#cursor.take(operator))
      terms.push({ offset: found.offset, expression: operand() });
    return balancedTree(operatorName(operator), terms);
  }

  #relation(): Expression {
    const product = (): Expression => this.#binary(products, 'sum', () => this.#unary());
    const sum = (): Expression => this.#binary(sums, 'sum', product);
    return this.#withDepthLimit('relation', () =>
      this.#binary(relations, 'relation', () => this.#withDepthLimit('sum', sum)),
    );
  }

  /** Tracks recursion depth as cel-go does: separately for its relation and arithmetic rules. */
  #withDepthLimit(rule: 'relation' | 'sum', read: () => Expression): Expression {
    if (++this.#depths[rule] > this.#limits.maxDepth) this.#stopTooDeep();
    const expression = read();
    this.#depths[rule]--;
    return expression;
  }

  #stopTooDeep(): never {
    const message = `expression recursion limit exceeded: ${this.#limits.maxDepth}`;
    this.#cursor.issues.push({ offset: -1, message });
    throw new ParseAborted();
  }

  #binary(
    operators: ReadonlySet<string>,
    rule: 'relation' | 'sum',
    operand: () => Expression,
  ): Expression {
    let left = operand();
    for (
      let count = 1;
      this.#cursor.token.type === 'symbol' && operators.has(this.#cursor.token.text);
      count++
    ) {
      if (count > this.#limits.maxDepth) {
        this.#cursor.issues.push({ offset: -1, message: 'max recursion depth exceeded' });
        throw new ParseAborted();
      }
      const { text, offset } = this.#cursor.next();
      const right = this.#withDepthLimit(rule, operand);
      left = { type: 'call', offset, name: operatorName(text), args: [left, right] };
    }
    return left;
  }

  #unary(): Expression {
    for (const operator of ['!', '-']) {
      const first = this.#cursor.token;
      let count = 0;
      // A minus sign directly before a number is part of the literal, so that the smallest int
      // parses.
      const isNumber = (): boolean =>
        operator === '-' && ['int', 'double'].includes(this.#cursor.peek(1)?.type ?? '');
      while (this.#cursor.is(operator) && !isNumber()) {
        this.#cursor.next();
        count++;
      }
      if (count === 0) continue;
      const operand = this.#member();
      // Repeated operators cancel in pairs: `!!a` is `a`.
      if (count % 2 === 0) return operand;
      return { type: 'call', offset: first.offset, name: `${operator}_`, args: [operand] };
    }
    return this.#member();
  }

  #member(): Expression {
    let operand = this.#primary.read();
    for (let count = 1; this.#cursor.is('.') || this.#cursor.is('['); count++) {
      operand = this.#cursor.is('.') ? this.#select(operand) : this.#index(operand);
      // A method call counts as one more level.
      const depth = operand.type === 'call' && operand.target !== undefined ? count + 1 : count;
      if (depth <= this.#limits.maxDepth) continue;
      this.#cursor.issues.push({ offset: -1, message: 'max recursion depth exceeded' });
      throw new ParseAborted();
    }
    return operand;
  }

  #index(operand: Expression): Expression {
    const { offset } = this.#cursor.next();
    const isOptional = this.#cursor.take('?') !== undefined;
    const name = isOptional ? '_[?_]' : '_[_]';
    const index = this.#primary.index(isOptional);
    this.#cursor.expect(']');
    return { type: 'call', offset, name, args: [operand, index] };
  }

  #select(operand: Expression): Expression {
    const { offset } = this.#cursor.next();
    const isOptional = this.#cursor.take('?') !== undefined;
    const { text: field, type } = this.#primary.fieldName() ?? this.#primary.abortOnMissingName();
    if (isOptional) {
      const name: Expression = { type: 'literal', offset, value: field };
      return { type: 'call', offset, name: '_?._', args: [operand, name] };
    }
    const open = type === 'identifier' ? this.#cursor.take('(') : undefined;
    if (open === undefined) return { type: 'select', offset, operand, field, isTest: false };
    const args = this.#primary.arguments();
    return this.#primary.call({
      type: 'call',
      offset: open.offset,
      name: field,
      target: operand,
      args,
    });
  }
}

interface Term {
  /** The offset of the preceding operator. */
  readonly offset: number;
  readonly expression: Expression;
}

/**
 * Builds a balanced tree by joining neighboring terms repeatedly. A chain can have tens of
 * thousands of terms, and later passes walk the tree recursively.
 */
function balancedTree(name: string, terms: readonly Term[]): Expression {
  const pairs: Term[] = [];
  let first: Term | undefined;
  for (const term of terms) {
    if (first === undefined) {
      first = term;
      continue;
    }
    const args = [first.expression, term.expression];
    pairs.push({
      offset: first.offset,
      expression: { type: 'call', offset: term.offset, name, args },
    });
    first = undefined;
  }
  if (first !== undefined && pairs.length === 0) return first.expression;
  if (first !== undefined) pairs.push(first);
  return balancedTree(name, pairs);
}
