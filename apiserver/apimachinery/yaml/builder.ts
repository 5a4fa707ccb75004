// Converts js-yaml's events to a JSON value. js-yaml's own loader would round 64-bit integers,
// merge keys in another order, and put no limit on the size that aliases expand to.
import type * as JsYaml from 'js-yaml';
import type { Event } from 'js-yaml';
import { cloneJson, setKey } from '../json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../kube-object.ts';
import { isExcessive, type AliasExpansion } from './alias-limit.ts';
import { DocumentTooLargeError, LineCounter, YamlSyntaxError } from './syntax-error.ts';
import { resolveKey, resolveScalar } from './scalar.ts';

export interface YamlOptions {
  /** The line number that messages give to the first line of the text. The default is 1. */
  readonly firstLine?: number;
  /** Receives `line 4: key "x" already set in map`, at most 100 times. The last value wins. */
  readonly onDuplicate?: (message: string) => void;
  /** It is called for each key that is not stored as written, as `no` is stored as `false`. */
  readonly onChangedKey?: () => void;
  /** It is called once, for a valid document that has aliases. */
  readonly onAliases?: (expansion: AliasExpansion) => void;
}

/** kube-apiserver reports no more than this either. */
const maxDuplicates = 100;

interface Anchor extends AliasExpansion {
  readonly value: Json;
}

type ScalarEvent = Extract<Event, { valueStart: number }>;
type CollectionEvent = Extract<Event, { start: number; tagStart: number }>;

export class YamlBuilder {
  readonly #source: string;
  readonly #events: readonly Event[];
  readonly #yaml: typeof JsYaml;
  readonly #onDuplicate: YamlOptions['onDuplicate'];
  readonly #onChangedKey: YamlOptions['onChangedKey'];
  readonly #onAliases: YamlOptions['onAliases'];
  readonly #lines: LineCounter;
  /** The entry of a collection is undefined until the collection is complete. */
  readonly #anchors = new Map<string, Anchor | undefined>();
  /** The index of the next event. The first event only opens the document. */
  #eventIndex = 1;
  /** The size so far, with aliases expanded. As in go-yaml, the document itself is a node. */
  #nodes = 1;
  #characters = 0;
  readonly #aliased = { values: 0, characters: 0 };
  #duplicates = 0;

  constructor(source: string, events: readonly Event[], yaml: typeof JsYaml, options: YamlOptions) {
    this.#source = source;
    this.#events = events;
    this.#yaml = yaml;
    this.#onDuplicate = options.onDuplicate;
    this.#onChangedKey = options.onChangedKey;
    this.#onAliases = options.onAliases;
    this.#lines = new LineCounter(source, options.firstLine);
  }

  build(): Json {
    const value = this.#isAtEnd() ? null : this.#value();
    if (this.#eventIndex + 1 < this.#events.length)
      throw this.#error('unexpected end of the document');
    if (this.#aliased.values > 0) this.#onAliases?.(this.#aliased);
    return value;
  }

  #isAtEnd(): boolean {
    const event = this.#events[this.#eventIndex];
    return event === undefined || event.type === this.#yaml.EVENT_ID.POP;
  }

  #value(): Json {
    const event = this.#events[this.#eventIndex++];
    const id = this.#yaml.EVENT_ID;
    this.#countNodes(1);
    if (event?.type === id.SCALAR) return this.#scalar(event);
    if (event?.type === id.SEQUENCE || event?.type === id.MAPPING) return this.#collection(event);
    if (event?.type === id.ALIAS) return this.#alias(this.#anchorName(event));
    throw this.#error('did not find expected node content');
  }

  /** Kubernetes ignores the tag of a collection. */
  #collection(event: CollectionEvent): Json {
    const nodesBefore = this.#nodes - 1;
    const charactersBefore = this.#characters;
    const name = event.anchorStart < 0 ? undefined : this.#anchorName(event);
    if (name !== undefined) this.#anchors.set(name, undefined);
    const value = event.type === this.#yaml.EVENT_ID.SEQUENCE ? this.#sequence() : this.#mapping();
    this.#eventIndex++;
    // An anchor of the same name inside the collection comes later in the text, so it stays.
    if (name !== undefined && this.#anchors.get(name) === undefined)
      this.#anchors.set(name, {
        value,
        values: this.#nodes - nodesBefore,
        characters: this.#characters - charactersBefore,
      });
    return value;
  }

  #sequence(): Json[] {
    const items: Json[] = [];
    while (!this.#isAtEnd()) {
      items.push(this.#value());
    }
    return items;
  }

  /** Entries apply in order, so a merge key (`<<`) overrides the keys above it. */
  #mapping(): JsonObject {
    const object: JsonObject = {};
    while (!this.#isAtEnd()) {
      const key = this.#key();
      const valueIndex = this.#eventIndex;
      if (key !== undefined) {
        this.#set(object, key, this.#value(), valueIndex);
      } else {
        for (const merged of this.#mergedMappings())
          for (const [name, value] of Object.entries(merged))
            this.#set(object, name, value ?? null, valueIndex);
      }
    }
    return object;
  }

  #set(object: JsonObject, key: string, value: Json, valueIndex: number): void {
    if (Object.hasOwn(object, key) && this.#duplicates++ < maxDuplicates) {
      const line = this.#lineOfEvent(valueIndex);
      this.#onDuplicate?.(`line ${line}: key ${JSON.stringify(key)} already set in map`);
    }
    setKey(object, key, value);
  }

  /** Returns undefined for the merge key. */
  #key(): string | undefined {
    const event = this.#events[this.#eventIndex];
    if (event?.type !== this.#yaml.EVENT_ID.SCALAR) return this.#keyString(this.#value());
    this.#eventIndex++;
    const value = this.#scalar(event);
    if (value === '<<') {
      const tag = this.#tag(event);
      if (tag === 'merge' || (tag === undefined && this.#isPlain(event))) return undefined;
    }
    this.#countNodes(1);
    const key = this.#keyString(value);
    if (typeof value !== 'string' && key !== this.#yaml.getScalarValue(this.#source, event))
      this.#onChangedKey?.();
    return key;
  }

  #keyString(value: Json): string {
    const key = resolveKey(value);
    if (key !== undefined) return key;
    const hint = isJsonObject(value) ? '; is this an unrendered {{ template }}?' : '';
    throw this.#error(`unsupported type of map key${hint}`);
  }

  /** Returns the mappings of a merge key in the order to apply them: the first of a list wins. */
  #mergedMappings(): JsonObject[] {
    const isList = this.#events[this.#eventIndex]?.type === this.#yaml.EVENT_ID.SEQUENCE;
    // go-yaml counts neither the merge key nor its list.
    if (isList) this.#nodes--;
    const value = this.#value();
    const mappings = isList && Array.isArray(value) ? value.toReversed() : [value];
    if (mappings.every(isJsonObject)) return mappings;
    throw this.#error('map merge requires map or sequence of maps as the value');
  }

  #scalar(event: ScalarEvent): Json {
    const text = this.#yaml.getScalarValue(this.#source, event);
    const tag = this.#tag(event);
    const value = resolveScalar(text, this.#isPlain(event), tag);
    if (value === undefined) {
      const type = tag === undefined ? 'a JSON number' : `!!${tag}`;
      throw this.#error(`cannot decode ${JSON.stringify(text)} as ${type}`);
    }
    this.#characters += text.length;
    if (event.anchorStart >= 0)
      this.#anchors.set(this.#anchorName(event), { value, values: 1, characters: text.length });
    return value;
  }

  #alias(name: string): Json {
    if (!this.#anchors.has(name)) throw this.#error(`unknown anchor '${name}' referenced`);
    const anchor = this.#anchors.get(name);
    if (anchor === undefined) throw this.#error(`anchor '${name}' value contains itself`);
    this.#aliased.values += anchor.values;
    this.#aliased.characters += anchor.characters;
    this.#characters += anchor.characters;
    this.#countNodes(anchor.values);
    return cloneJson(anchor.value);
  }

  #countNodes(count: number): void {
    this.#nodes += count;
    if (this.#aliased.values === 0 || !isExcessive(this.#nodes, this.#aliased)) return;
    const line = this.#lineOfEvent(this.#eventIndex - 1);
    throw new DocumentTooLargeError(line, 'document contains excessive aliasing');
  }

  #isPlain(event: ScalarEvent): boolean {
    return event.style === this.#yaml.SCALAR_STYLE.PLAIN;
  }

  /** Returns `str` for `!!str`, and a custom tag as it is written. */
  #tag({ tagStart, tagEnd }: ScalarEvent): string | undefined {
    if (tagStart < 0) return undefined;
    return this.#source.slice(tagStart, tagEnd).replace(/^!!|^!<tag:yaml\.org,2002:|>$/g, '');
  }

  #anchorName({ anchorStart, anchorEnd }: { anchorStart: number; anchorEnd: number }): string {
    return this.#source.slice(anchorStart, anchorEnd);
  }

  /** An event without a position, such as an empty value, takes that of the event before it. */
  #lineOfEvent(index: number): number {
    for (let current = index; current >= 0; current--) {
      const offset = offsetOf(this.#events[current]);
      if (offset >= 0) return this.#lines.lineAt(offset);
    }
    return this.#lines.lineAt(0);
  }

  #error(reason: string): YamlSyntaxError {
    return new YamlSyntaxError(this.#lineOfEvent(this.#eventIndex - 1), reason);
  }
}

function offsetOf(event: Event | undefined): number {
  if (event === undefined) return -1;
  if ('valueStart' in event) return event.valueStart;
  if ('start' in event) return event.start;
  return 'anchorStart' in event ? event.anchorStart : -1;
}
