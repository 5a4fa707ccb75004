// Exposes JWT claims as CEL values. As in kube-apiserver, every number is a double, and
// `claims.a__dot__b` refers to the claim `a.b`.
import { ownValue } from '../../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { unescapedName } from '../../../cel/schema/identifier-escaping.js';
import { Dictionary, List, type Value } from '../../../cel/interpreter/values.js';

export function claimValue(json: Json): Value {
  if (json === null || typeof json === 'boolean' || typeof json === 'string') return json;
  if (typeof json === 'number' || typeof json === 'bigint') return Number(json);
  return Array.isArray(json) ? new ClaimList(json) : new ClaimMap(json);
}

class ClaimList extends List {
  readonly #items: readonly Json[];

  constructor(items: readonly Json[]) {
    super();
    this.#items = items;
  }

  get size(): number {
    return this.#items.length;
  }

  at(index: number): Value | undefined {
    const item = this.#items[index];
    return item === undefined ? undefined : claimValue(item);
  }
}

class ClaimMap extends Dictionary {
  readonly #members: JsonObject;

  constructor(members: JsonObject) {
    super();
    this.#members = members;
  }

  get size(): number {
    return Object.keys(this.#members).length;
  }

  get(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined;
    const value = ownValue(this.#members, unescapedName(key));
    return value === undefined ? undefined : claimValue(value);
  }

  keys(): Iterable<string> {
    return Object.keys(this.#members);
  }
}
