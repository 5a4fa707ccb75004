// Reads stored values, and decodes them for display.
import { decodeUtf8, encodeUtf8 } from '../runtime/text/utf8.ts';
import { jsonToYaml } from '../apiserver/http/response/yaml-body.ts';
import { protobufToJson } from '../apiserver/storage/stored-protobuf.ts';
import { largeObjectBytes, yieldIfOverBudget } from '../runtime/scheduler/yield.ts';
import { isJsonObject, type JsonObject } from '../apiserver/apimachinery/kube-object.ts';
import { parseTrustedJson } from '../apiserver/apimachinery/json/json.ts';
import { prefixEnd, type KeyValueStore, type WatchEvent } from '../store/index.ts';

/** The operations of the store that the console uses. */
export type ConsoleStore = Pick<KeyValueStore, 'range' | 'watch' | 'status' | 'compact'>;

/** Larger values are not parsed, because that would block the event loop. */
const maxParsedBytes = 256 * 1024;
const maxDisplayedBytes = 64 * 1024;

export const isSmallEnoughToParse = (value: Uint8Array): boolean => value.length <= maxParsedBytes;

/** Shares the event loop with requests. Await it before each value of a loop. */
export const yieldBeforeParsing = ({ length }: Uint8Array): Promise<void> | undefined =>
  yieldIfOverBudget(Math.min(length, largeObjectBytes));

/** Returns undefined unless the value is an object, because an etcd client can store any bytes. */
export function parseObject(value: Uint8Array): JsonObject | undefined {
  try {
    const object = parseTrustedJson(decodeUtf8(protobufToJson(value)));
    return isJsonObject(object) ? object : undefined;
  } catch {
    return undefined;
  }
}

/** Like `parseObject`, but also returns undefined for a large value. */
export const parseStoredObject = (value: Uint8Array): JsonObject | undefined =>
  isSmallEnoughToParse(value) ? parseObject(value) : undefined;

/**
 * Formats an object as YAML. Other values are shown as stored and truncated, in base64 unless they
 * are text or look like JSON.
 */
export function formatStoredValue(value: Uint8Array): string {
  if (parseStoredObject(value) !== undefined)
    return Buffer.from(jsonToYaml(protobufToJson(value))).toString();
  const start = value.subarray(0, maxDisplayedBytes);
  const decoded = decodeUtf8(start);
  const isText = decoded.startsWith('{') || !/(?![\t\n])[\p{Cc}\ufffd]/u.test(decoded);
  const text = isText ? decoded : Buffer.from(start).toString('base64');
  if (start.length === value.length) return text;
  const [totalKib, displayedKib] = [value.length, start.length].map((bytes) =>
    Math.round(bytes / 1024),
  );
  return `# ${totalKib} KiB: this is the first ${displayedKib} KiB as it is stored\n${text}`;
}

export const typeOfChange = ({ type, kv }: WatchEvent): 'created' | 'updated' | 'deleted' =>
  type === 'delete' ? 'deleted' : kv.version === 1 ? 'created' : 'updated';

/** The empty prefix selects all keys, which etcd writes as the range from `\0` to `\0`. */
export function rangeOf(prefix: string): { key: Uint8Array; end: Uint8Array } {
  if (prefix === '') return { key: Uint8Array.of(0), end: Uint8Array.of(0) };
  const key = encodeUtf8(prefix);
  return { key, end: prefixEnd(key) };
}

/** Yields the events of each revision from `first` to `last`. */
export async function* readHistory(
  store: ConsoleStore,
  keys: { key: Uint8Array; end?: Uint8Array; prevKv?: true },
  first: number,
  last: number,
): AsyncGenerator<readonly WatchEvent[]> {
  if (first > last) return;
  const stop = new AbortController();
  const query = { ...keys, startRevision: first, progress: true };
  try {
    for await (const { revision, events } of store.watch(query, stop.signal)) {
      if (revision <= last && events.length > 0) yield events;
      if (revision >= last) return;
    }
  } finally {
    stop.abort();
  }
}
