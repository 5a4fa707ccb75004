// Parses overload signatures such as `string.(string) -> bool`. A single capital letter is a type
// parameter.
import { abstract, listOf, mapOf, types, typeOf, type SimpleName, type Type } from './types.js';

export interface Signature {
  /** True for a receiver-style call, where the first parameter is the receiver. */
  readonly isMember: boolean;
  readonly parameters: readonly Type[];
  readonly result: Type;
  /** The names of the type parameters. */
  readonly free: readonly string[];
}

const isSimple = (name: string): name is SimpleName => Object.hasOwn(types, name);

/** Parses `receiver.(parameters) -> result` or `(parameters) -> result`. */
export function signature(text: string): Signature {
  const reader = new TypeReader(text);
  const isMember = !text.startsWith('(');
  const parameters = isMember ? [reader.type()] : [];
  if (isMember) reader.take('.');
  reader.take('(');
  while (!reader.is(')')) {
    parameters.push(reader.type());
    if (reader.is(',')) reader.take(',');
  }
  reader.take(')');
  reader.take('->');
  return { isMember, parameters, result: reader.type(), free: [...reader.free] };
}

class TypeReader {
  readonly free = new Set<string>();
  readonly #tokens: readonly string[];
  #index = 0;

  constructor(text: string) {
    this.#tokens = text.match(/->|[A-Za-z_][\w.]*\w|\w|[^\s\w]/g) ?? [];
  }

  is(token: string): boolean {
    return this.#tokens[this.#index] === token;
  }

  take(token: string): void {
    if (!this.is(token)) throw new Error(`${token} expected in ${this.#tokens.join(' ')}`);
    this.#index++;
  }

  type(): Type {
    const name = this.#tokens[this.#index++] ?? '';
    const of: Type[] = [];
    if (this.is('<')) {
      do {
        this.#index++;
        of.push(this.type());
      } while (this.is(','));
      this.take('>');
    }
    const [first = types.dyn, second = types.dyn] = of;
    if (/^[A-Z]$/.test(name)) {
      this.free.add(name);
      return { kind: 'parameter', name };
    }
    if (isSimple(name)) return types[name];
    if (name === 'list') return listOf(first);
    if (name === 'map') return mapOf(first, second);
    if (name === 'type') return typeOf(of[0]);
    return abstract(name, ...of);
  }
}
