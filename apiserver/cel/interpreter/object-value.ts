// The value of an object literal, such as `Object.spec{replicas: 3}`.
import type { Type } from '../checker/types.js';
import { Dictionary, type Value } from './values.js';

export class ObjectValue extends Dictionary {
  override readonly objectType: Type;
  readonly #fields: ReadonlyMap<string, Value>;

  constructor(type: Type, fields: ReadonlyMap<string, Value>) {
    super();
    this.objectType = type;
    this.#fields = fields;
  }

  get size(): number {
    return this.#fields.size;
  }

  get(key: Value): Value | undefined {
    return typeof key === 'string' ? this.#fields.get(key) : undefined;
  }

  keys(): Iterable<string> {
    return this.#fields.keys();
  }
}
