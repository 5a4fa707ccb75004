// Renders a REST result in the negotiated representation (object, PartialObjectMetadata or Table)
// and format (JSON, indented JSON or YAML). Serialized JSON is passed through unparsed where
// possible. Protobuf is delegated to ProtobufRenderer.
import { notAcceptable } from '../../apimachinery/api-error.js';
import { metadataSpans } from '../../apimachinery/json/metadata-offsets.js';
import type { Resource } from '../../kinds/resource.js';
import type { RestReply } from '../../rest/rest-request.js';
import { largeBytes, laterTurn, shareTurn } from '../../../runtime/scheduler/yield.js';
import type { ListPage, WatchFrameEvent } from '../../storage/cache/watch-cache-types.js';
import { protobufMediaType } from '../../schema/protobuf/descriptors.js';
import type { Call, Reply } from '../request-context.js';
import {
  bodyOf,
  indentBytes,
  indentChunks,
  indentParts,
  prefersPretty,
  withNewline,
} from './json-body.js';
import { finishEntries, listBody, listFormOf, passedList, writtenList } from './list-body.js';
import type { MediaChoice } from './negotiate.js';
import { partialMetadata, writePartialMetadata } from './partial-metadata.js';
import type { ProtobufAnswers } from './protobuf-response.js';
import type { RequestMetrics } from '../filters/request-metrics.js';
import {
  parseIncludeObject,
  tableChunks,
  tableOfEvent,
  tableOfObject,
  type TableOptions,
} from './table.js';
import { runWatch, sharedFrame, type WatchForm } from './watch-stream.js';
import { yamlList, yamlMembers, yamlOf } from './yaml-body.js';

export interface RenderParts {
  readonly metrics: RequestMetrics;
  readonly protobuf: ProtobufAnswers;
  readonly watchTimeoutMinMs: number;
  /** Returns a uniform random number in [0, 1). */
  readonly random: () => number;
}

/** The resource being returned, which determines the kinds and table columns. */
export interface Rendered {
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly media: MediaChoice;
}

const nothing: Reply = { type: 'bytes', code: 204, contentType: '', body: new Uint8Array() };

/** YAML has no framing for watch events. */
const watchable = ['application/json', protobufMediaType].map((type) => `${type};stream=watch`);

/** Longer lists that need conversion are generated as the client reads them. */
const wholeListMax = 100;
const wholeListBytesMax = 1024 * 1024;

const sizeOf = ({ entries }: ListPage): number =>
  entries.reduce((total, { bytes }) => total + bytes.length, 0);

/**
 * Objects up to this size are copied to append the newline, instead of being written in two parts.
 */
const copiedBytesMax = 64 * 1024;

export function render(
  call: Call,
  reply: RestReply,
  what: Rendered,
  parts: RenderParts,
): Reply | Promise<Reply> {
  if (reply.type === 'nothing') return nothing;
  if (what.media.format === 'protobuf' && reply.type !== 'watch')
    return parts.protobuf.answer(call, reply, what);
  switch (reply.type) {
    case 'object':
      return objectInTurn(call, reply.code, reply.entry.bytes, what);
    case 'list': {
      const areKept = finishEntries(reply.page, call.clock);
      return typeof areKept === 'boolean'
        ? listInTurn(call, reply.page, what, areKept)
        : areKept.then((areKept) => listInTurn(call, reply.page, what, areKept));
    }
    case 'status':
      return finish(call, reply.code, bodyOf(reply.status), what.media);
    case 'watch':
      return watchReply(call, reply, what, parts);
  }
}

/** Yields to the event loop before converting a large object. */
function objectInTurn(
  call: Call,
  code: number,
  bytes: Uint8Array,
  what: Rendered,
): Reply | Promise<Reply> {
  const isReady =
    bytes.length <= largeBytes || (what.media.as === undefined && isPlain(call, what.media));
  if (isReady) return objectReply(call, code, bytes, what);
  return laterTurn().then(() => objectReply(call, code, bytes, what));
}

function objectReply(call: Call, code: number, bytes: Uint8Array, what: Rendered): Reply {
  const { media, resource } = what;
  switch (media.as) {
    case undefined:
      return finish(call, code, bytes, media);
    case 'Table': {
      const table = tableOfObject(resource, { bytes }, tableOptions(call, what));
      return finish(call, code, table, media);
    }
    case 'PartialObjectMetadata':
    case 'PartialObjectMetadataList':
      return finish(call, code, partialMetadata(bytes, media.version), media);
  }
}

/**
 * Yields before converting a list if needed. The first chunk is built immediately, so many
 * concurrent requests would otherwise all do that in one event-loop iteration.
 */
function listInTurn(
  call: Call,
  page: ListPage,
  what: Rendered,
  areKept: boolean,
): Reply | Promise<Reply> {
  const answer = (): Reply => listReply(call, page, what, areKept);
  if (what.media.as === undefined && isPlain(call, what.media)) return answer();
  // Measuring uncached entries would serialize all of them at once.
  const bytes = areKept ? sizeOf(page) : Infinity;
  const turn = bytes > largeBytes ? laterTurn() : shareTurn(bytes);
  return turn?.then(answer) ?? answer();
}

/** If `areCached` is false, the entries must not all be serialized at the same time. */
function listReply(call: Call, page: ListPage, what: Rendered, areKept: boolean): Reply {
  const { media, resource } = what;
  const { version } = media;
  const isLong = !areKept || page.entries.length > wholeListMax || sizeOf(page) > wholeListBytesMax;
  if (media.as === undefined) {
    const form = listFormOf(resource);
    const body = areKept ? listBody(form, page) : passedList(form, page);
    if (isPlain(call, media)) {
      return { type: 'chunks', code: 200, contentType: 'application/json', ...body };
    }
    return isLong
      ? longReply(call, body.chunks, what)
      : finish(call, 200, Buffer.concat([...body.chunks]), media);
  }
  const chunks =
    media.as === 'Table'
      ? tableChunks(resource, page, tableOptions(call, what))
      : writtenList(
          { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${version}` },
          page,
          (builder, bytes) => {
            const { metadata } = metadataSpans(bytes);
            writePartialMetadata(builder, bytes.subarray(...metadata), version);
          },
        );
  return isLong
    ? longReply(call, chunks, what)
    : finish(call, 200, Buffer.concat([...chunks]), media);
}

/**
 * Streams a list, generating each chunk after the client has read the previous one. The chunks in
 * `json` must end between items.
 */
function longReply(call: Call, json: Iterable<Uint8Array>, { media }: Rendered): Reply {
  if (media.format === 'yaml') {
    const chunks = yamlList(json, media.as === 'Table' ? 'rows' : 'items');
    return { type: 'chunks', code: 200, contentType: 'application/yaml', chunks };
  }
  const chunks = isPlain(call, media) ? json : indentChunks(json);
  return { type: 'chunks', code: 200, contentType: 'application/json', chunks };
}

function watchReply(
  call: Call,
  reply: Extract<RestReply, { type: 'watch' }>,
  what: Rendered,
  { metrics, protobuf, watchTimeoutMinMs, random }: RenderParts,
): Reply {
  const { media, resource } = what;
  if (media.format === 'yaml') throw notAcceptable(watchable);
  const isProtobuf = media.format === 'protobuf';
  const timeoutMs = reply.timeoutMs ?? watchTimeoutMinMs * (1 + random());
  const form = isProtobuf ? protobuf.watchForm(media) : watchForm(call, what);
  const series = `${resource.group}/${resource.version}/${resource.kind}`;
  return {
    type: 'stream',
    code: 200,
    contentType: isProtobuf ? `${protobufMediaType};stream=watch` : 'application/json',
    start: (output) => {
      runWatch(call, output, {
        timeoutMs,
        form,
        feed: reply.start,
        onEvents: (count) => {
          metrics.watchEvents.set(series, (metrics.watchEvents.get(series) ?? 0) + count);
        },
      });
    },
  };
}

function watchForm(call: Call, what: Rendered): WatchForm {
  const { media, resource } = what;
  switch (media.as) {
    case undefined:
      return (event) => sharedFrame(event, 'json', (bytes) => bytes);
    case 'Table': {
      const { version, includeObject, subresource } = tableOptions(call, what);
      return (event: WatchFrameEvent, isFirst) => {
        const options = { version, includeObject, subresource, nowMs: call.clock.now() };
        return tableOfEvent(resource, event, options, isFirst);
      };
    }
    case 'PartialObjectMetadata':
    case 'PartialObjectMetadataList':
      return (event) =>
        sharedFrame(event, `metadata/${media.version}`, (bytes) =>
          partialMetadata(bytes, media.version),
        );
  }
}

const tableOptions = (call: Call, { media, subresource }: Rendered): TableOptions => ({
  version: media.version,
  includeObject: parseIncludeObject(call.query.get('includeObject')),
  nowMs: call.clock.now(),
  subresource,
});

const isPlain = (call: Call, { format, pretty }: MediaChoice): boolean =>
  format === 'json' && !pretty && !prefersPretty(call);

/** Formats `json`, which is compact serialized JSON, for the response. */
function finish(call: Call, code: number, json: Uint8Array, media: MediaChoice): Reply {
  if (media.format === 'yaml') {
    const contentType = 'application/yaml';
    return json.length > largeBytes
      ? { type: 'chunks', code, contentType, chunks: yamlMembers(json) }
      : { type: 'bytes', code, contentType, body: yamlOf(json) };
  }
  const contentType = 'application/json';
  if (!isPlain(call, media))
    return json.length > largeBytes
      ? { type: 'chunks', code, contentType, chunks: indentParts(json) }
      : { type: 'bytes', code, contentType, body: indentBytes(json) };
  const isEnded = json[json.length - 1] === 0x0a || json.length > copiedBytesMax;
  return { type: 'bytes', code, contentType, body: isEnded ? json : withNewline(json) };
}
