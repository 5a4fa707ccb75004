// A list's body without building it: head, the entries' finished bytes with commas, tail, gathered into
// chunks of a size that suits the socket. 5,000 objects of 2 KB join in 6.5 ms; re-serialising takes 84.
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../../store/index.js';
import type { ListPage } from '../../storage/cache/watch-cache-types.js';
import { stringifyJson } from '../../apimachinery/json/json.js';
import { apiVersionOf } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import type { Resource } from '../../kinds/resource.js';
import { ChunkBuilder } from './chunk-builder.js';

export interface ListHead {
  readonly kind: string;
  readonly apiVersion: string;
}

export interface ListForm extends ListHead {
  /** Where an item begins in its entry's bytes: at the comma behind kind and apiVersion, or at the opening brace. */
  readonly itemStart: number;
}

/**
 * Items of built-in kinds say no kind and apiVersion, as Go prints typed objects; clients take both from the list's.
 * Custom resources are printed as they are.
 */
export function listFormOf({ group, version, kind, listKind, isCustom }: Resource): ListForm {
  const apiVersion = apiVersionOf(group, version);
  const head = `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)}`;
  return { kind: listKind, apiVersion, itemStart: isCustom === true ? 0 : head.length };
}

const encoder = new TextEncoder();
const comma = 0x2c;
const openBrace = 0x7b;
/** What is done before the next look at the clock. Defaults may have made a small object a large one. */
const entriesPerLook = 100;
const bytesPerLook = 64 * 1024;
const sliceMsMax = 8;
const chunkBytes = 128 * 1024;
const tail = encoder.encode(']}\n');

export interface ListBody {
  readonly chunks: Iterable<Uint8Array>;
  /** The same in one buffer used again and again: each chunk holds only until the next is asked for. */
  readonly lentChunks: Iterable<Uint8Array>;
  readonly length: number;
}

export function listBody(form: ListForm, page: ListPage): ListBody {
  const head = encoder.encode(headOf(form, page));
  const { itemStart } = form;
  const items = page.entries.map(({ bytes }) => bytes.subarray(itemStart));
  let length = head.length + tail.length + Math.max(0, items.length - 1);
  for (const item of items) length += item.length;
  return { length, chunks: chunksOf(head, items), lentChunks: chunksOf(head, items, true) };
}

/** A list whose items are made from the entries' bytes by `write`, as they are asked for. */
export function* writtenList(
  form: ListHead,
  page: ListPage,
  write: (builder: ChunkBuilder, bytes: Uint8Array) => void,
  isLent = false,
): Generator<Uint8Array> {
  const builder = new ChunkBuilder(isLent);
  builder.text(headOf(form, page));
  let isFirst = true;
  for (const entry of page.entries) {
    if (!isFirst) builder.text(',');
    isFirst = false;
    write(builder, entry.bytes);
    if (builder.isFull || entry.isGrown === true) yield builder.take();
  }
  builder.bytes(tail);
  yield builder.take();
}

/** As listBody, but each entry's bytes are asked for when the client has read those before them, and are nobody's afterwards. */
export const passedList = (
  form: ListForm,
  page: ListPage,
): Pick<ListBody, 'chunks' | 'lentChunks'> => {
  const write = (builder: ChunkBuilder, bytes: Uint8Array): void => {
    builder.text('{');
    builder.bytes(bytes.subarray(form.itemStart + 1));
  };
  return {
    chunks: writtenList(form, page, write),
    lentChunks: writtenList(form, page, write, true),
  };
};

const headOf = ({ kind, apiVersion }: ListHead, page: ListPage): string =>
  `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},` +
  `"metadata":${stringifyJson(listMetadata(page))},"items":[`;

/**
 * Entries finish their bytes on first use: the first list after many writes would hold everybody up, so it stops
 * for others every few milliseconds. False: those of one are not kept, and what comes after it was not looked at.
 */
export function finishEntries({ entries }: ListPage, clock: Clock): boolean | Promise<boolean> {
  const steps = finishing(entries, clock);
  const { done, value } = steps.next();
  return done === true ? value : finishLater(steps);
}

async function finishLater(steps: Steps<boolean>): Promise<boolean> {
  for (;;) {
    await nextTurn();
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

function* finishing(entries: ListPage['entries'], clock: Clock): Steps<boolean> {
  let sinceMs = clock.monotonic();
  let [count, size] = [0, 0];
  for (const entry of entries) {
    // Reading is what makes them; an empty object would be no JSON.
    const { length } = entry.bytes;
    assert(length !== 0);
    if (entry.isGrown === true) return false;
    count += 1;
    size += length;
    if (count < entriesPerLook && size < bytesPerLook) continue;
    [count, size] = [0, 0];
    if (clock.monotonic() - sinceMs < sliceMsMax) continue;
    yield;
    sinceMs = clock.monotonic();
  }
  return true;
}

export function listMetadata(page: ListPage): Record<string, string | number> {
  return {
    resourceVersion: String(page.revision),
    ...(page.continueToken === undefined ? {} : { continue: page.continueToken }),
    ...(page.remainingItemCount === undefined
      ? {}
      : { remainingItemCount: page.remainingItemCount }),
  };
}

function* chunksOf(
  head: Uint8Array,
  items: readonly Uint8Array[],
  isLent = false,
): Generator<Uint8Array> {
  let chunk = Buffer.allocUnsafe(chunkBytes);
  chunk.set(head);
  let used = head.length;
  for (const [index, item] of items.entries()) {
    if (used + item.length + 1 > chunkBytes) {
      yield chunk.subarray(0, used);
      const needed = Math.max(chunkBytes, item.length + 1);
      // Touching 35 MB of fresh memory costs more than copying into it.
      if (!isLent || needed > chunk.length) chunk = Buffer.allocUnsafe(needed);
      used = 0;
    }
    if (index > 0) chunk[used++] = comma;
    chunk.set(item, used);
    chunk[used] = openBrace; // where an item that was cut has a comma
    used += item.length;
  }
  yield chunk.subarray(0, used);
  yield tail;
}
