// The value of an object literal, such as `Object.spec{replicas: 3}`.
import type { Type } from '../checker/types.js';
import { CelMap, type CelValue } from './values.js';

export class ObjectValue extends CelMap {
  override readonly objectType: Type;
  readonly #fields: ReadonlyMap<string, CelValue>;

  constructor(type: Type, fields: ReadonlyMap<string, CelValue>) {
    super();
    this.objectType = type;
    this.#fields = fields;
  }

  get size(): number {
    return this.#fields.size;
  }

  get(key: CelValue): CelValue | undefined {
    return typeof key === 'string' ? this.#fields.get(key) : undefined;
  }

  keys(): Iterable<string> {
    return this.#fields.keys();
  }
}
