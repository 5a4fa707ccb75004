// /inspect/v1/keys shows the store's keys with their revisions and values, to administrators only.
//   ?prefix=P     lists keys
//   ?summary=1    counts the keys per resource
//   ?history=KEY  lists the revisions of a key that are not compacted
//   ?watch=1      streams the changes below the prefix as JSON lines; before=1 adds the old value
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { isAdministrator } from '../../auth/authorization/impersonation.ts';
import { badRequest, forbidden, gone } from '../../apimachinery/api-error.ts';
import {
  prefixEnd,
  StoreError,
  type KeyValue,
  type KeyValueStore,
  type WatchEvent,
  type WatchQuery,
} from '../../../store/index.ts';
import { memoryOf, targetPageBytes } from '../../storage/page-limit.ts';
import { readPages } from '../../storage/read-pages.ts';
import { summarizeKeys } from '../../storage/key-summary.ts';
import { toApiError } from '../../storage/store-errors.ts';
import { isProtobuf, protobufToJson } from '../../storage/stored-protobuf.ts';
import { isEncrypted, type DecryptingStore } from '../../storage/decryption-state.ts';
import type { RequestContext, Output, Reply } from '../request-context.ts';
import { ChunkBuilder } from '../response/chunk-builder.ts';
import { indentChunks, jsonReply, prefersPretty } from '../response/json-body.ts';
import { replayKey } from './replay-key.ts';

const maxKeys = 10_000;
const encryptionPrefix = /^k8s:enc:\w+:v\d+:[^:]*/;

export interface InspectDeps {
  /** Returns values as they are stored. */
  readonly store: KeyValueStore;
  readonly apiStore: DecryptingStore;
  readonly keyRoot: string;
}

export async function inspectReply(
  context: RequestContext,
  deps: InspectDeps,
  authorizer: Authorizer,
): Promise<Reply> {
  if (!(await isAdministrator(authorizer, context.user)))
    throw forbidden({ group: '', plural: 'keys' }, '', 'only administrators may inspect the store');
  try {
    return await routeInspect(context, deps);
  } catch (error) {
    throw toApiError(error);
  }
}

async function routeInspect(context: RequestContext, deps: InspectDeps): Promise<Reply> {
  const { store, keyRoot } = deps;
  if (context.query.get('summary') === '1')
    return jsonReply(context, await summarizeKeys(store, keyRoot));
  const key = context.query.get('history');
  if (key !== null) return historyReply(context, deps, encodeUtf8(key));
  const prefix = context.query.get('prefix') ?? `${keyRoot}/`;
  if (prefix === '') throw badRequest('prefix must not be empty');
  const watch = context.query.get('watch');
  if (watch !== null && watch !== '0' && watch !== 'false')
    return watchReply(context, deps, prefix);
  return listReply(context, deps, encodeUtf8(prefix));
}

/**
 * Returns `{...fields, [name]: items}`. Items are formatted as the client reads the response,
 * because formatting 10,000 values at once would block the event loop for half a second.
 */
function streamList<Item>(
  context: RequestContext,
  fields: object,
  name: string,
  items: readonly Item[],
  format: (item: Item) => string,
): Reply {
  const chunks = (function* () {
    const builder = new ChunkBuilder();
    builder.text(`${JSON.stringify(fields).slice(0, -1)},${JSON.stringify(name)}:[`);
    for (const [index, item] of items.entries()) {
      builder.text(`${index === 0 ? '' : ','}${format(item)}`);
      if (builder.isFull) yield builder.take();
    }
    builder.text(']}\n');
    yield builder.take();
  })();
  return {
    type: 'chunks',
    code: 200,
    contentType: 'application/json',
    chunks: prefersPretty(context) ? indentChunks(chunks) : chunks,
  };
}

function formatKeyValue(kv: KeyValue, { apiStore }: InspectDeps): string {
  const plaintext = isEncrypted(kv.value) ? (apiStore.decrypt?.(kv) ?? kv.value) : kv.value;
  const json = jsonLine(protobufToJson(plaintext));
  const encryption = encryptionPrefix.exec(decodeUtf8(kv.value.subarray(0, 256)))?.[0];
  const fields = JSON.stringify({
    key: decodeUtf8(kv.key),
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: kv.version,
    lease: kv.lease === 0n ? undefined : kv.lease.toString(16),
    encoding: isProtobuf(plaintext) ? 'protobuf' : undefined,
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
  const json = decodeUtf8(bytes);
  try {
    JSON.parse(json);
    // A line break in valid JSON is always whitespace between tokens.
    return json.replace(/[\r\n]/g, '');
  } catch {
    return undefined;
  }
}

async function listReply(
  context: RequestContext,
  deps: InspectDeps,
  prefix: Uint8Array,
): Promise<Reply> {
  const limit = Math.min(Number(context.query.get('limit')) || maxKeys, maxKeys);
  const { hold } = context;
  const query = { key: prefix, end: prefixEnd(prefix), limit: limit > 0 ? limit : maxKeys };
  return hold.build(async () => {
    const kvs: KeyValue[] = [];
    let summary: object | undefined;
    hold.resize(targetPageBytes);
    for await (const page of readPages(deps.store, query)) {
      summary ??= { revision: page.revision, count: page.count };
      kvs.push(...page.kvs);
      hold.resize(page.kvs.reduce((sum, kv) => sum + memoryOf(kv), hold.builtBytes));
    }
    return streamList(context, summary ?? {}, 'keys', kvs, (kv) => formatKeyValue(kv, deps));
  });
}

interface HistoryEvent extends WatchEvent {
  readonly revision: number;
}

const formatHistoryEvent = ({ type, revision, kv }: HistoryEvent, deps: InspectDeps): string =>
  `{"type":"${type}","revision":${revision}${type === 'put' ? `,"kv":${formatKeyValue(kv, deps)}` : ''}}`;

/** Watches from the oldest retained revision until it reaches the current one. */
async function historyReply(
  context: RequestContext,
  deps: InspectDeps,
  key: Uint8Array,
): Promise<Reply> {
  const { store } = deps;
  const { compactRevision, revision } = await store.status();
  const { hold, signal } = context;
  const range = { after: compactRevision, until: revision };
  const events = await hold.build(async () => {
    const found: HistoryEvent[] = [];
    hold.resize(targetPageBytes);
    for await (const batch of replayKey(store, key, range, signal)) {
      for (const event of batch.events) {
        found.push({ ...event, revision: batch.revision });
        hold.resize(hold.builtBytes + memoryOf(event.kv));
      }
      if (found.length >= maxKeys) break;
    }
    return found;
  });
  const fields = { key: decodeUtf8(key), revision, compactRevision };
  return streamList(context, fields, 'events', events, (event) => formatHistoryEvent(event, deps));
}

function watchReply(context: RequestContext, deps: InspectDeps, prefix: string): Reply {
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    writeBody: (output) => {
      const stop = new AbortController();
      output.onClose(() => {
        stop.abort();
      });
      const query = {
        key: encodeUtf8(prefix),
        end: prefixEnd(encodeUtf8(prefix)),
        prevKv: context.query.get('before') === '1',
      };
      void streamChanges(deps, query, output, stop.signal);
    },
  };
}

async function streamChanges(
  deps: InspectDeps,
  query: WatchQuery,
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const { revision, events } of deps.store.watch(query, signal)) {
      for (const { type, kv, prevKv } of events) {
        const formatted =
          type === 'put' ? formatKeyValue(kv, deps) : JSON.stringify({ key: decodeUtf8(kv.key) });
        const before = prevKv === undefined ? '' : `,"before":${formatKeyValue(prevKv, deps)}`;
        const line = `{"type":"${type}","revision":${revision},"kv":${formatted}${before}}\n`;
        if (!output.write(encodeUtf8(line))) await output.drained();
      }
    }
  } catch (error) {
    // The headers have been sent, so the error is reported in the stream, as for an API watch.
    const status = error instanceof StoreError ? gone(error.message).toStatus() : undefined;
    if (status !== undefined) output.write(encodeUtf8(`${JSON.stringify(status)}\n`));
  } finally {
    output.end();
  }
}
