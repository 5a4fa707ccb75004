// Parses overload signatures such as `string.(string) -> bool`. A single capital letter is a type
// parameter.
import { abstractType, listOf, mapOf, types, typeOf, type SimpleName, type Type } from './types.ts';

export interface Signature {
  /** True for a receiver-style call, where the first parameter is the receiver. */
  readonly isMember: boolean;
  readonly parameters: readonly Type[];
  readonly result: Type;
  /** The names of the type parameters. */
  readonly typeParams: readonly string[];
}

const isSimple = (name: string): name is SimpleName => Object.hasOwn(types, name);

/** Parses `receiver.(parameters) -> result` or `(parameters) -> result`. */
export function parseSignature(text: string): Signature {
  const reader = new TypeReader(text);
  const isMember = !text.startsWith('(');
  const parameters = isMember ? [reader.type()] : [];
  if (isMember) reader.expect('.');
  reader.expect('(');
  while (!reader.is(')')) {
    parameters.push(reader.type());
    if (reader.is(',')) reader.expect(',');
  }
  reader.expect(')');
  reader.expect('->');
  return { isMember, parameters, result: reader.type(), typeParams: [...reader.typeParams] };
}

class TypeReader {
  readonly typeParams = new Set<string>();
  readonly #tokens: readonly string[];
  #index = 0;

  constructor(text: string) {
    this.#tokens = text.match(/->|[A-Za-z_][\w.]*\w|\w|[^\s\w]/g) ?? [];
  }

  is(token: string): boolean {
    return this.#tokens[this.#index] === token;
  }

  expect(token: string): void {
    if (!this.is(token)) throw new Error(`${token} expected in ${this.#tokens.join(' ')}`);
    this.#index++;
  }

  type(): Type {
    const name = this.#tokens[this.#index++] ?? '';
    const typeArgs: Type[] = [];
    if (this.is('<')) {
      do {
        this.#index++;
        typeArgs.push(this.type());
      } while (this.is(','));
      this.expect('>');
    }
    const [first = types.dyn, second = types.dyn] = typeArgs;
    if (/^[A-Z]$/.test(name)) {
      this.typeParams.add(name);
      return { kind: 'parameter', name };
    }
    if (isSimple(name)) return types[name];
    if (name === 'list') return listOf(first);
    if (name === 'map') return mapOf(first, second);
    if (name === 'type') return typeOf(typeArgs[0]);
    return abstractType(name, ...typeArgs);
  }
}
