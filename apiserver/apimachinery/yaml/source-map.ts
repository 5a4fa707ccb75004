// Finds where each key and value of a YAML or JSON document is written. It parses the document a
// second time, so that a document without mistakes pays nothing for positions.
import type { Event } from 'js-yaml';
import { toYaml12, type Rewrite } from './dialect.ts';
import { resolveKey, resolveScalar } from './scalar.ts';
import { loadJsYaml, parseYamlEvents } from './yaml.ts';

/** The keys and list indexes from the root of a document to a value. */
export type FieldPath = readonly (string | number)[];

/** Offsets into the text of a document. `end` is exclusive. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface SourceNode {
  /** The root and the items of a list have no key. */
  readonly key?: Span | undefined;
  /** Undefined for an empty value. For a collection, it is the span of its first member. */
  readonly value: Span | undefined;
  /** Only a collection has members. Those of an alias are the ones at its anchor. */
  readonly members?: ReadonlyMap<string | number, SourceNode> | undefined;
}

export interface RepeatedKey {
  readonly path: FieldPath;
  readonly first: Span;
  readonly repeated: Span;
}

/** A key such as `no` or `1.10`, which YAML 1.1 reads as a boolean or a number. */
interface ChangedKey {
  readonly span: Span;
  readonly stored: string;
}

type ScalarEvent = Extract<Event, { valueStart: number }>;

export class SourceMap {
  /** A key that overrides one of a merged mapping (`<<`) is not a repetition. */
  readonly repeatedKeys: RepeatedKey[] = [];
  /** The tags such as `!word`, which Kubernetes drops from a scalar. */
  readonly localTags: Span[] = [];
  readonly changedKeys: ChangedKey[] = [];
  readonly #yaml = loadJsYaml();
  readonly #rewrites: Rewrite[] = [];
  readonly #anchors = new Map<string, SourceNode>();
  readonly #path: (string | number)[] = [];
  readonly #source: string;
  readonly #events: readonly Event[];
  readonly #root: SourceNode;
  /** The index of the next event. The first event only opens the document. */
  #eventIndex = 1;

  /** `text` has no BOM, and `\n` for each line break. Throws YamlSyntaxError. */
  constructor(text: string, format: 'yaml' | 'json') {
    // JSON is already valid YAML 1.2.
    this.#source = format === 'json' ? text : toYaml12(text, 1, this.#rewrites);
    this.#events = parseYamlEvents(this.#source, 1);
    this.#root = this.#node();
  }

  /** Returns the field, or else its closest ancestor. `depth` is the length of that node's path. */
  find(path: FieldPath): { readonly node: SourceNode; readonly depth: number } {
    let node = this.#root;
    for (const [depth, key] of path.entries()) {
      const member = node.members?.get(key);
      if (member === undefined) return { node, depth };
      node = member;
    }
    return { node, depth: path.length };
  }

  #node(): SourceNode {
    const event = this.#events[this.#eventIndex++];
    if (event === undefined || !('anchorStart' in event)) return { value: undefined };
    const { ALIAS, SCALAR, SEQUENCE } = this.#yaml.EVENT_ID;
    const anchor = this.#source.slice(event.anchorStart, event.anchorEnd);
    if (event.type === ALIAS) {
      const value = this.#span(event.anchorStart - '*'.length, event.anchorEnd);
      return { value, members: this.#anchors.get(anchor)?.members };
    }
    if (
      event.type === SCALAR &&
      /^![^!<]/.test(this.#source.slice(Math.max(event.tagStart, 0), Math.max(event.tagEnd, 0)))
    )
      this.localTags.push(this.#span(event.tagStart, event.tagEnd));
    if (event.type === SCALAR) return { value: this.#scalarSpan(event) };
    const members = event.type === SEQUENCE ? this.#items() : this.#entries();
    this.#eventIndex++;
    const [first] = members.values();
    const own = this.#span(event.start, event.start + 1);
    const firstSpan = first?.key ?? first?.value ?? own;
    // A merged member is written earlier, in another mapping.
    const node = { value: firstSpan.start < own.start ? own : firstSpan, members };
    if (anchor !== '') this.#anchors.set(anchor, node);
    return node;
  }

  #isAtEnd(): boolean {
    const event = this.#events[this.#eventIndex];
    return event === undefined || event.type === this.#yaml.EVENT_ID.POP;
  }

  #member(key: string | number): SourceNode {
    this.#path.push(key);
    const node = this.#node();
    this.#path.pop();
    return node;
  }

  #items(): Map<string | number, SourceNode> {
    const items = new Map<string | number, SourceNode>();
    while (!this.#isAtEnd()) items.set(items.size, this.#member(items.size));
    return items;
  }

  #entries(): Map<string | number, SourceNode> {
    const entries = new Map<string | number, SourceNode>();
    const ownKeys = new Map<string, Span>();
    while (!this.#isAtEnd()) {
      const name = this.#readKeyName();
      const key = this.#node().value;
      const { value, members } = this.#member(name ?? '');
      if (name === '<<' && members !== undefined) {
        const merged = members.has(0) ? [...members.values()].reverse() : [{ members }];
        for (const mapping of merged)
          for (const [mergedName, node] of mapping.members ?? []) entries.set(mergedName, node);
      } else if (name !== undefined && key !== undefined) {
        const first = ownKeys.get(name);
        if (first === undefined) ownKeys.set(name, key);
        else this.repeatedKeys.push({ path: [...this.#path, name], first, repeated: key });
        entries.set(name, { key, value, members });
      }
    }
    return entries;
  }

  /** It does not advance to the next event. Returns undefined for a key that is an alias. */
  #readKeyName(): string | undefined {
    const event = this.#events[this.#eventIndex];
    if (event?.type !== this.#yaml.EVENT_ID.SCALAR) return undefined;
    const text = this.#yaml.getScalarValue(this.#source, event);
    const isPlain = event.style === this.#yaml.SCALAR_STYLE.PLAIN && event.tagStart < 0;
    const stored = resolveKey(resolveScalar(text, isPlain) ?? text);
    if (stored !== undefined && stored !== text)
      this.changedKeys.push({ span: this.#span(event.valueStart, event.valueEnd), stored });
    return stored;
  }

  /** The span includes the quotes. A block scalar counts as empty, so that its key is marked. */
  #scalarSpan({ valueStart, valueEnd, style }: ScalarEvent): Span | undefined {
    const { PLAIN, SINGLE_QUOTED, DOUBLE_QUOTED } = this.#yaml.SCALAR_STYLE;
    if (style === SINGLE_QUOTED || style === DOUBLE_QUOTED)
      return this.#span(valueStart - 1, valueEnd + 1);
    return style === PLAIN && valueStart >= 0 ? this.#span(valueStart, valueEnd) : undefined;
  }

  #span(start: number, end: number): Span {
    return { start: this.#originalOffset(start), end: this.#originalOffset(end) };
  }

  /** Undoes the shift of the last rewrite that ends at or before the offset. */
  #originalOffset(offset: number): number {
    let [low, high] = [0, this.#rewrites.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#rewrites[middle]?.outputEnd ?? 0) <= offset) low = middle + 1;
      else high = middle;
    }
    const { inputEnd = 0, outputEnd = 0 } = this.#rewrites[low - 1] ?? {};
    return offset - outputEnd + inputEnd;
  }
}
