// Exposes JWT claims as CEL values. As in kube-apiserver, every number is a double, and
// `claims.a__dot__b` refers to the claim `a.b`.
import { ownValue } from '../../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.ts';
import { unescapeIdentifier } from '../../../cel/schema/identifier-escaping.ts';
import { CelMap, CelList, type CelValue } from '../../../cel/interpreter/values.ts';

export function claimToCelValue(json: Json): CelValue {
  if (json === null || typeof json === 'boolean' || typeof json === 'string') return json;
  if (typeof json === 'number' || typeof json === 'bigint') return Number(json);
  return Array.isArray(json) ? new ClaimList(json) : new ClaimMap(json);
}

class ClaimList extends CelList {
  readonly #items: readonly Json[];

  constructor(items: readonly Json[]) {
    super();
    this.#items = items;
  }

  get size(): number {
    return this.#items.length;
  }

  at(index: number): CelValue | undefined {
    const item = this.#items[index];
    return item === undefined ? undefined : claimToCelValue(item);
  }
}

class ClaimMap extends CelMap {
  readonly #fields: JsonObject;

  constructor(fields: JsonObject) {
    super();
    this.#fields = fields;
  }

  get size(): number {
    return Object.keys(this.#fields).length;
  }

  get(key: CelValue): CelValue | undefined {
    if (typeof key !== 'string') return undefined;
    const value = ownValue(this.#fields, unescapeIdentifier(key));
    return value === undefined ? undefined : claimToCelValue(value);
  }

  keys(): Iterable<string> {
    return Object.keys(this.#fields);
  }
}
