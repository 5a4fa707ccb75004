// Renders a REST result in the negotiated representation (object, PartialObjectMetadata or Table)
// and format (JSON, indented JSON or YAML). Serialized JSON is passed through unparsed where
// possible. Protobuf is delegated to ProtobufRenderer.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import { notAcceptable } from '../../apimachinery/api-error.ts';
import { metadataSpans } from '../../apimachinery/json/metadata-offsets.ts';
import type { Resource } from '../../kinds/resource.ts';
import type { RestReply, WatchReply } from '../../rest/rest-request.ts';
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldIfOverBudget,
} from '../../../runtime/scheduler/yield.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';
import type { ListPage, WatchFrameEvent } from '../../storage/cache/watch-cache-types.ts';
import { protobufMediaType } from '../../schema/protobuf/descriptors.ts';
import type { ConvertedResponse, RequestContext, Reply } from '../request-context.ts';
import {
  encodeJsonBody,
  indentBytes,
  indentChunks,
  indentParts,
  prefersPretty,
  withNewline,
} from './json-body.ts';
import {
  serializeEntries,
  toSparsePage,
  listBody,
  getListLayout,
  listParts,
  maxSingleWriteBytes,
  transformedListChunks,
  transformedListParts,
  writeWholeItem,
  type ListParts,
} from './list-body.ts';
import { estimateEncodingBytes } from './encoding-memory.ts';
import { ChunkBuilder } from './chunk-builder.ts';
import type { MediaChoice } from './negotiate.ts';
import { partialMetadata, writePartialMetadata } from './partial-metadata.ts';
import type { ProtobufRenderer } from './protobuf-response.ts';
import type { SubresourceProxyDeps } from '../proxy/subresource-proxy.ts';
import type { RequestMetrics } from '../filters/request-metrics.ts';
import {
  parseIncludeObject,
  tableChunks,
  tableParts,
  tableOfEvent,
  tableOfObject,
  type TableOptions,
} from './table.ts';
import { sharedFrame, type WatchEncoder } from './watch-frames.ts';
import { streamWatch } from './watch-stream.ts';
import { yamlList, yamlFieldChunks, jsonToYaml } from './yaml-body.ts';

export interface RenderDeps {
  readonly metrics: RequestMetrics;
  readonly protobuf: ProtobufRenderer;
  readonly proxy: SubresourceProxyDeps;
  readonly objectClock?: RenderTarget['objectClock'];
}

/** The resource being returned, which determines the kinds and table columns. */
export interface RenderTarget {
  /** The clock against which tables show ages. Default: the server's. */
  readonly objectClock?: RequestContext['clock'] | undefined;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly media: MediaChoice;
}

const loadProxy = loadOnDemand(() => import('../proxy/subresource-proxy.ts'));
const loadExec = loadOnDemand(() => import('../exec/exec-reply.ts'));

const noContent: Reply = { type: 'bytes', code: 204, contentType: '', body: new Uint8Array() };

/** YAML has no framing for watch events. */
const watchMediaTypes = ['application/json', protobufMediaType].map(
  (type) => `${type};stream=watch`,
);

/** Longer lists that need conversion are generated as the client reads them. */
const maxBufferedItems = 100;
const maxBufferedBytes = 1024 * 1024;
/** The response is at least as large as its objects if it shows them whole. */
const maxBufferedWholeBytes = 128 * 1024;

const sizeOf = ({ entries }: ListPage): number =>
  entries.reduce((total, { bytes }) => total + bytes.length, 0);

/** Objects up to this size get a trailing newline, which may take a copy. Larger ones do not. */
const maxCopiedBytes = 64 * 1024;

/** Call it before `render` for a read. Returns undefined unless the response must wait for memory. */
export function reserveEncodingMemory(
  context: RequestContext,
  reply: RestReply,
  media: MediaChoice,
): Promise<void> | undefined {
  const isAsCached = media.as === undefined && isCompactJson(context, media);
  const bytes = estimateEncodingBytes(reply, !isAsCached && hasWholeObjects(context, media));
  return bytes === 0 ? undefined : context.hold.reserve(bytes);
}

const hasWholeObjects = (context: RequestContext, media: MediaChoice): boolean =>
  media.as === undefined || context.query.get('includeObject') === 'Object';

export function render(
  context: RequestContext,
  reply: RestReply,
  target: RenderTarget,
  deps: RenderDeps,
): Reply | Promise<Reply> {
  if (reply.type === 'nothing') return noContent;
  if (reply.type === 'exec')
    return loadExec().then(({ execReply }) => execReply(context, reply.command));
  if (reply.type === 'proxy')
    return loadProxy().then(({ proxySubresource }) =>
      proxySubresource(context, reply.target, deps.proxy),
    );
  if (reply.type === 'text')
    return { type: 'stream', code: 200, contentType: 'text/plain', writeBody: reply.start };
  if (target.media.format === 'protobuf' && reply.type !== 'watch')
    return deps.protobuf.render(context, reply, target);
  switch (reply.type) {
    case 'object':
      return scheduleObjectReply(context, reply.code, reply.entry.bytes, target);
    case 'list': {
      const page = hasWholeObjects(context, target.media) ? reply.page : toSparsePage(reply.page);
      const serializing = serializeEntries(page, context.clock);
      return andThen(serializing, () => scheduleListReply(context, page, target));
    }
    case 'status':
      return formatReply(context, reply.code, encodeJsonBody(reply.status), target.media);
    case 'watch':
      return watchReply(context, reply, target, deps);
  }
}

/** Yields to the event loop before converting a large object. */
function scheduleObjectReply(
  context: RequestContext,
  code: number,
  bytes: Uint8Array,
  target: RenderTarget,
): Reply | Promise<Reply> {
  const isCheap =
    bytes.length <= largeObjectBytes ||
    (target.media.as === undefined && isCompactJson(context, target.media));
  if (isCheap) return objectReply(context, code, bytes, target);
  return yieldToEventLoop().then(() => objectReply(context, code, bytes, target));
}

const objectReply = (
  context: RequestContext,
  code: number,
  bytes: Uint8Array,
  target: RenderTarget,
): Reply => formatReply(context, code, convertObject(context, bytes, target), target.media);

function convertObject(
  context: RequestContext,
  bytes: Uint8Array,
  target: RenderTarget,
): Uint8Array {
  const { media, resource } = target;
  switch (media.as) {
    case undefined:
      return bytes;
    case 'Table':
      return tableOfObject(resource, { bytes }, tableOptions(context, target));
    case 'PartialObjectMetadata':
    case 'PartialObjectMetadataList':
      return partialMetadata(bytes, media.version);
  }
}

/** Generates the requested Table or metadata as JSON, whatever the response's format is. */
export function* convertResponse(
  context: RequestContext,
  reply: RestReply,
  target: RenderTarget,
): ConvertedResponse {
  if (reply.type === 'object') yield convertObject(context, reply.entry.bytes, target);
  if (reply.type === 'list')
    yield* convertList(context, reply.page, target).toChunks(new ChunkBuilder());
}

/**
 * Yields before converting a list if needed. The first chunk is built immediately, so many
 * concurrent requests would otherwise all do that in one event-loop iteration.
 */
function scheduleListReply(
  context: RequestContext,
  page: ListPage,
  target: RenderTarget,
): Reply | Promise<Reply> {
  const build = (): Reply => listReply(context, page, target);
  if (target.media.as === undefined && isCompactJson(context, target.media)) return build();
  const bytes = sizeOf(page);
  const yielded = bytes > largeObjectBytes ? yieldToEventLoop() : yieldIfOverBudget(bytes);
  return yielded?.then(build) ?? build();
}

function listReply(context: RequestContext, page: ListPage, target: RenderTarget): Reply {
  const { media, resource } = target;
  if (media.as === undefined) {
    const layout = getListLayout(resource);
    if (isCompactJson(context, media)) {
      const body = listBody(layout, page);
      const base = { code: 200, contentType: 'application/json' };
      return body.length > maxSingleWriteBytes
        ? { type: 'chunks', ...base, ...body }
        : { type: 'bytes', ...base, body: Buffer.concat([...body.chunks]) };
    }
    return formatList(context, page, target, {
      toChunks: (builder) => transformedListChunks(layout, page, writeWholeItem(layout), builder),
      toParts: () => listParts(layout, page),
    });
  }
  return formatList(context, page, target, convertList(context, page, target));
}

function convertList(context: RequestContext, page: ListPage, target: RenderTarget): ListSource {
  const { media, resource } = target;
  if (media.as === 'Table') {
    const options = tableOptions(context, target);
    return {
      toChunks: (builder) => tableChunks(resource, page, options, builder),
      toParts: () => tableParts(resource, page, options),
    };
  }
  const layout = { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${media.version}` };
  const write = (builder: ChunkBuilder, bytes: Uint8Array): void => {
    writePartialMetadata(builder, bytes.subarray(...metadataSpans(bytes).metadata), media.version);
  };
  return {
    toChunks: (builder) => transformedListChunks(layout, page, write, builder),
    toParts: () => transformedListParts(layout, page, write),
  };
}

interface ListSource {
  /** Returns compact JSON, in chunks that end between items. */
  readonly toChunks: (builder: ChunkBuilder) => Iterable<Uint8Array>;
  readonly toParts: () => ListParts;
}

/** Streams a long list, generating each chunk after the client has read the previous one. */
function formatList(
  context: RequestContext,
  page: ListPage,
  { media }: RenderTarget,
  { toChunks, toParts }: ListSource,
): Reply {
  const json = toChunks(new ChunkBuilder());
  const maxBytes = hasWholeObjects(context, media) ? maxBufferedWholeBytes : maxBufferedBytes;
  const isLong = page.entries.length > maxBufferedItems || sizeOf(page) > maxBytes;
  if (!isLong) return formatReply(context, 200, Buffer.concat([...json]), media);
  if (media.format === 'yaml')
    return {
      type: 'chunks',
      code: 200,
      contentType: 'application/yaml',
      chunks: yamlList(toParts()),
    };
  const body = isCompactJson(context, media)
    ? { chunks: json, reusedChunks: toChunks(new ChunkBuilder(true)) }
    : { chunks: indentChunks(json) };
  return { type: 'chunks', code: 200, contentType: 'application/json', ...body };
}

function watchReply(
  context: RequestContext,
  watch: WatchReply,
  target: RenderTarget,
  { metrics, protobuf }: RenderDeps,
): Reply {
  const { media, resource } = target;
  if (media.format === 'yaml') throw notAcceptable(watchMediaTypes);
  const isProtobuf = media.format === 'protobuf';
  const encoder = isProtobuf ? protobuf.watchEncoder(media) : jsonWatchEncoder(context, target);
  const series = `${resource.group}/${resource.version}/${resource.kind}`;
  return {
    type: 'stream',
    code: 200,
    contentType: isProtobuf ? `${protobufMediaType};stream=watch` : 'application/json',
    // `writeReply` calls this after it has sent the headers. Only then does the watch begin.
    writeBody: (output) => {
      streamWatch(context, output, {
        watch,
        encoder,
        onEvents: (count) => {
          metrics.watchEvents.set(series, (metrics.watchEvents.get(series) ?? 0) + count);
        },
      });
    },
  };
}

function jsonWatchEncoder(context: RequestContext, target: RenderTarget): WatchEncoder {
  const { media, resource } = target;
  switch (media.as) {
    case undefined:
      return (event) => sharedFrame(event, 'json', (bytes) => bytes);
    case 'Table': {
      const { version, includeObject, subresource, memory } = tableOptions(context, target);
      return (event: WatchFrameEvent, isFirst) => {
        const options = {
          version,
          includeObject,
          subresource,
          memory,
          nowMs: (target.objectClock ?? context.clock).now(),
        };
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

const tableOptions = (
  context: RequestContext,
  { media, subresource, objectClock = context.clock }: RenderTarget,
): TableOptions => ({
  version: media.version,
  includeObject: parseIncludeObject(context.query.get('includeObject')),
  nowMs: objectClock.now(),
  memory: context.memory,
  subresource,
});

const isCompactJson = (context: RequestContext, { format, pretty }: MediaChoice): boolean =>
  format === 'json' && !pretty && !prefersPretty(context);

/** Formats `json`, which is compact serialized JSON, for the response. */
function formatReply(
  context: RequestContext,
  code: number,
  json: Uint8Array,
  media: MediaChoice,
): Reply {
  if (media.format === 'yaml') {
    const contentType = 'application/yaml';
    return json.length > largeObjectBytes
      ? { type: 'chunks', code, contentType, chunks: yamlFieldChunks(json) }
      : { type: 'bytes', code, contentType, body: jsonToYaml(json) };
  }
  const contentType = 'application/json';
  if (!isCompactJson(context, media))
    return json.length > largeObjectBytes
      ? { type: 'chunks', code, contentType, chunks: indentParts(json) }
      : { type: 'bytes', code, contentType, body: indentBytes(json) };
  const needsNoCopy = json[json.length - 1] === 0x0a || json.length > maxCopiedBytes;
  return { type: 'bytes', code, contentType, body: needsNoCopy ? json : withNewline(json) };
}
