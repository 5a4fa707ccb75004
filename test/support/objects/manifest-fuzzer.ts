// Seeded mutations of manifests for fuzzing. They change values (wrong types, unusual numbers,
// missing and unknown fields) or the JSON text (truncated, replaced and inserted bytes).
import type { Json } from '../clients/api-client.ts';

export class ManifestFuzzer {
  private state: number;

  constructor(seed: number) {
    this.state = seed >>> 0;
  }

  /** Returns a uniform value in [0, 1), using mulberry32. */
  random(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let t = this.state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  }

  below(limit: number): number {
    return Math.floor(this.random() * limit);
  }

  pick<T>(choices: readonly [T, ...T[]]): T {
    return choices[this.below(choices.length)] ?? choices[0];
  }

  /**
   * Returns the JSON of the object with one to three mutations. Occasionally corrupts the text too.
   */
  manifest(whole: object): string {
    const object = structuredClone(whole) as Json; // Safe because manifests are JSON objects.
    for (let count = 1 + this.below(3); count > 0; count--) this.change(object);
    const text = JSON.stringify(object).replaceAll(/"@raw:([^"]*)"/g, '$1');
    return this.below(20) === 0 ? this.text(text) : text;
  }

  /** Returns a random JSON Patch operation on paths of the object. */
  operation(whole: Json): object {
    const path = `/${this.pickField(whole).path.join('/')}`;
    const op = this.pick(['add', 'remove', 'replace', 'move', 'copy', 'test']);
    return {
      op,
      path,
      from: `/${this.pickField(whole).path.join('/')}`,
      value: this.value(),
    };
  }

  private change(object: Json): void {
    const { holder, key } = this.pickField(object);
    const property = Array.isArray(holder) ? Number(key) : key;
    switch (this.below(6)) {
      case 0:
        if (Array.isArray(holder)) holder.splice(Number(key), 1);
        else Reflect.deleteProperty(holder, key);
        return;
      case 1:
        if (Array.isArray(holder)) holder.push(structuredClone(holder[Number(key)]));
        else define(holder, this.pick(oddKeys), this.value());
        return;
      case 2: {
        const other = this.pickField(object);
        define(holder, property, structuredClone((other.holder as Json)[other.key]));
        return;
      }
      default:
        define(holder, property, this.value());
    }
  }

  /** Picks a random field at any depth by walking down from the root. */
  private pickField(root: Json): {
    holder: Json | unknown[];
    key: string;
    path: string[];
  } {
    let holder: Json | unknown[] = root;
    const path: string[] = [];
    for (;;) {
      const keys = Object.keys(holder);
      const key = keys[this.below(keys.length)] ?? 'x';
      path.push(key);
      const inner = holder[key] as unknown;
      const isInner = typeof inner === 'object' && inner !== null && Object.keys(inner).length > 0;
      if (!isInner || this.below(5) === 0) return { holder, key, path };
      holder = inner;
    }
  }

  private value(): unknown {
    return structuredClone(this.pick(oddValues));
  }

  private text(text: string): string {
    const at = this.below(text.length);
    switch (this.below(4)) {
      case 0:
        return text.slice(0, at);
      case 1:
        return text.slice(0, at) + this.pick(oddTexts) + text.slice(at);
      case 2:
        return text.slice(0, at) + String.fromCharCode(this.below(256)) + text.slice(at + 1);
      default:
        return text.slice(0, at) + text.slice(at + 1 + this.below(10));
    }
  }
}

/** Defines an own property, because assigning to `__proto__` would set the prototype. */
const define = (holder: object, key: string | number, value: unknown): void => {
  Object.defineProperty(holder, key, {
    value,
    enumerable: true,
    configurable: true,
    writable: true,
  });
};

const oddKeys = [
  'foo',
  '',
  '__proto__',
  'constructor',
  'toString',
  '$patch',
  '$retainKeys',
  '$setElementOrder/containers',
  '$deleteFromPrimitiveList/finalizers',
  'a/b~0',
  'Name',
  'status',
  'finalizers',
  'ünï',
] as const;

/** The `@raw:` prefix marks literal JSON text, for numbers that JavaScript cannot represent. */
const oddValues = [
  null,
  true,
  false,
  0,
  -1,
  1.5,
  65536,
  4294967296,
  '@raw:9223372036854775807',
  '@raw:9223372036854775808',
  '@raw:-9223372036854775808',
  '@raw:1e308',
  '@raw:1e-400',
  '@raw:-0',
  '',
  'a',
  'A_b',
  '..',
  '1Gi',
  '-1',
  '1e400',
  'a'.repeat(300),
  '\0',
  '\ud800',
  'ünï',
  '2026-01-01T00:00:00Z',
  '__proto__',
  '10.0.0.300',
  '*',
  [],
  [null],
  [[]],
  ['a', 'a'],
  [{}],
  [1, 'a', null],
  {},
  { a: null },
  { '': '' },
  { name: 'x' },
  { matchLabels: { a: 'b' } },
  { type: 'Recreate', rollingUpdate: { maxSurge: '200%' } },
] as const;

const oddTexts = ['"', '{', ']', ',', '\\u0000', 'null', '\t', '1e', '//', '\u2028'] as const;
