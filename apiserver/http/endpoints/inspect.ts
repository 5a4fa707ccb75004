// /inspect/v1/keys shows the store's keys with their revisions and values, to administrators only.
//   ?prefix=P     lists keys
//   ?summary=1    counts the keys per resource
//   ?history=KEY  lists the revisions of a key that are not compacted
//   ?watch=1      streams the changes below the prefix as JSON lines; before=1 adds the old value
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { isAdministrator } from '../../auth/authorization/impersonation.js';
import { badRequest, forbidden, gone } from '../../apimachinery/api-error.js';
import {
  prefixEnd,
  StoreError,
  type KeyValue,
  type KeyValueStore,
  type WatchEvent,
  type WatchQuery,
} from '../../../store/index.js';
import { summarizeKeys } from '../../storage/key-summary.js';
import { toApiError } from '../../storage/store-errors.js';
import { isProtobuf, protobufToJson } from '../../storage/stored-protobuf.js';
import { isEncrypted, type DecryptingStore } from '../../storage/decryption-state.js';
import type { Call, Output, Reply } from '../request-context.js';
import { ChunkBuilder } from '../response/chunk-builder.js';
import { indentChunks, jsonReply, prefersPretty } from '../response/json-body.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const maxKeys = 10_000;
const encryptionPrefix = /^k8s:enc:\w+:v\d+:[^:]*/;

export interface InspectDeps {
  /** Returns values as they are stored. */
  readonly store: KeyValueStore;
  readonly apiStore: DecryptingStore;
  readonly keyRoot: string;
}

export async function inspectReply(
  call: Call,
  deps: InspectDeps,
  authorizer: Authorizer,
): Promise<Reply> {
  if (!(await isAdministrator(authorizer, call.user)))
    throw forbidden({ group: '', plural: 'keys' }, '', 'only administrators may inspect the store');
  try {
    return await answer(call, deps);
  } catch (error) {
    throw toApiError(error);
  }
}

async function answer(call: Call, deps: InspectDeps): Promise<Reply> {
  const { store, keyRoot } = deps;
  if (call.query.get('summary') === '1')
    return jsonReply(call, await summarizeKeys(store, keyRoot));
  const key = call.query.get('history');
  if (key !== null) return history(call, deps, encoder.encode(key));
  const prefix = call.query.get('prefix') ?? `${keyRoot}/`;
  if (prefix === '') throw badRequest('prefix must not be empty');
  const watch = call.query.get('watch');
  if (watch !== null && watch !== '0' && watch !== 'false') return follow(call, deps, prefix);
  return list(call, deps, encoder.encode(prefix));
}

/**
 * Returns `{...head, [name]: rows}`. Rows are formatted as the client reads the response, because
 * formatting 10,000 values at once would block the event loop for half a second.
 */
function inParts<Row>(
  call: Call,
  head: object,
  name: string,
  rows: readonly Row[],
  shown: (row: Row) => string,
): Reply {
  const chunks = (function* () {
    const builder = new ChunkBuilder();
    builder.text(`${JSON.stringify(head).slice(0, -1)},${JSON.stringify(name)}:[`);
    for (const [index, row] of rows.entries()) {
      builder.text(`${index === 0 ? '' : ','}${shown(row)}`);
      if (builder.isFull) yield builder.take();
    }
    builder.text(']}\n');
    yield builder.take();
  })();
  return {
    type: 'chunks',
    code: 200,
    contentType: 'application/json',
    chunks: prefersPretty(call) ? indentChunks(chunks) : chunks,
  };
}

function show(kv: KeyValue, { apiStore }: InspectDeps): string {
  const plain = isEncrypted(kv.value) ? (apiStore.decrypt?.(kv) ?? kv.value) : kv.value;
  const json = jsonLine(protobufToJson(plain));
  const encryption = encryptionPrefix.exec(decoder.decode(kv.value.subarray(0, 256)))?.[0];
  const fields = JSON.stringify({
    key: decoder.decode(kv.key),
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: kv.version,
    lease: kv.lease === 0n ? undefined : kv.lease.toString(16),
    encoding: isProtobuf(plain) ? 'protobuf' : undefined,
    encryption,
    // The ciphertext is included so that encryption at rest can be verified.
    bytes:
      json === undefined || encryption !== undefined
        ? Buffer.from(kv.value).toString('base64')
        : undefined,
  });
  return json === undefined ? fields : `${fields.slice(0, -1)},"value":${json}}`;
}

/** Returns JSON text without line breaks, or undefined if the bytes are not JSON. */
function jsonLine(bytes: Uint8Array): string | undefined {
  const text = decoder.decode(bytes);
  try {
    JSON.parse(text);
    // A line break in valid JSON is always whitespace between tokens.
    return text.replace(/[\r\n]/g, '');
  } catch {
    return undefined;
  }
}

async function list(call: Call, deps: InspectDeps, prefix: Uint8Array): Promise<Reply> {
  const limit = Math.min(Number(call.query.get('limit')) || maxKeys, maxKeys);
  const { revision, kvs, count } = await deps.store.range({
    key: prefix,
    end: prefixEnd(prefix),
    limit,
  });
  return inParts(call, { revision, count }, 'keys', kvs, (kv) => show(kv, deps));
}

interface PastEvent extends WatchEvent {
  readonly revision: number;
}

const showPast = ({ type, revision, kv }: PastEvent, deps: InspectDeps): string =>
  `{"type":"${type}","revision":${revision}${type === 'put' ? `,"kv":${show(kv, deps)}` : ''}}`;

/** Watches from the oldest retained revision until it reaches the current one. */
async function history(call: Call, deps: InspectDeps, key: Uint8Array): Promise<Reply> {
  const { store } = deps;
  const { compactRevision, revision } = await store.status();
  const stop = new AbortController();
  const events: PastEvent[] = [];
  const watch = store.watch(
    { key, startRevision: compactRevision + 1, progress: true },
    AbortSignal.any([call.signal, stop.signal]),
  );
  for await (const batch of watch) {
    for (const event of batch.events) events.push({ ...event, revision: batch.revision });
    if (batch.revision >= revision || events.length >= maxKeys) break;
  }
  stop.abort();
  const head = { key: decoder.decode(key), revision, compactRevision };
  return inParts(call, head, 'events', events, (event) => showPast(event, deps));
}

function follow(call: Call, deps: InspectDeps, prefix: string): Reply {
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    start: (output) => {
      const stop = new AbortController();
      output.onClose(() => {
        stop.abort();
      });
      const query = {
        key: encoder.encode(prefix),
        end: prefixEnd(encoder.encode(prefix)),
        prevKv: call.query.get('before') === '1',
      };
      void pump(deps, query, output, stop.signal);
    },
  };
}

async function pump(
  deps: InspectDeps,
  query: WatchQuery,
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const { revision, events } of deps.store.watch(query, signal)) {
      for (const { type, kv, prevKv } of events) {
        const shown =
          type === 'put' ? show(kv, deps) : JSON.stringify({ key: decoder.decode(kv.key) });
        const before = prevKv === undefined ? '' : `,"before":${show(prevKv, deps)}`;
        const line = `{"type":"${type}","revision":${revision},"kv":${shown}${before}}\n`;
        if (!output.write(encoder.encode(line))) await output.drained();
      }
    }
  } catch (error) {
    // The headers have been sent, so the error is reported in the stream, as for an API watch.
    const status = error instanceof StoreError ? gone(error.message).toStatus() : undefined;
    if (status !== undefined) output.write(encoder.encode(`${JSON.stringify(status)}\n`));
  } finally {
    output.end();
  }
}
