// Renders responses as application/vnd.kubernetes.protobuf, as render.ts does for JSON. Each server
// has one instance, which caches the encoded objects.
import type { Status } from '../../apimachinery/api-error.ts';
import type { Resource } from '../../kinds/resource.ts';
import { largeObjectBytes } from '../../../runtime/scheduler/yield.ts';
import {
  bodyOf as protobufBodyOf,
  protobufWatchFrame,
  type Encoded,
} from '../../schema/protobuf/encode.ts';
import { protobufMediaType } from '../../schema/protobuf/descriptors.ts';
import { sparseBytesOf, type WatchFrameEvent } from '../../storage/cache/watch-cache-types.ts';
import type { RestReply } from '../../rest/rest-request.ts';
import type { RequestContext, Reply } from '../request-context.ts';
import { getListLayout } from './list-body.ts';
import type { MediaChoice } from './negotiate.ts';
import {
  ProtobufCache,
  encodeJson,
  encodeStatus,
  metadataEncoder,
  fullObjectEncoder,
} from './protobuf-cache.ts';
import { protobufListReply } from './protobuf-list.ts';
import { unpooled } from '../../../runtime/memory/unpooled.ts';
import type { WatchEncoder } from './watch-frames.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** The resource being returned and the negotiated media type. */
interface RenderTarget {
  readonly resource: Resource;
  readonly media: MediaChoice;
}

export class ProtobufRenderer {
  readonly #objects: ProtobufCache;
  readonly #metadata: Readonly<Record<'v1' | 'v1beta1', ProtobufCache>>;
  readonly #watchEncoders = new Map<string, WatchEncoder>();

  constructor(memory: Memory) {
    this.#objects = new ProtobufCache(fullObjectEncoder, memory);
    this.#metadata = {
      v1: new ProtobufCache(metadataEncoder('v1'), memory),
      v1beta1: new ProtobufCache(metadataEncoder('v1beta1'), memory),
    };
  }

  render(
    context: RequestContext,
    reply: Exclude<RestReply, { type: 'watch' | 'nothing' | 'text' | 'exec' | 'proxy' }>,
    { media, resource }: RenderTarget,
  ): Reply | Promise<Reply> {
    const entries = this.#cacheFor(media);
    switch (reply.type) {
      case 'object': {
        const { code, entry } = reply;
        const render = (object: Encoded): Reply => bytesReply(code, protobufBodyOf(object));
        return entry.bytes.length > largeObjectBytes
          ? entries.getIncrementally(entry.bytes, entry.decoded).then(render)
          : render(entries.get(entry.bytes));
      }
      case 'list': {
        const apiVersion = `meta.k8s.io/${media.version}`;
        const typeMeta =
          media.as === undefined
            ? getListLayout(resource)
            : { kind: 'PartialObjectMetadataList', apiVersion };
        return protobufListReply({ page: reply.page, entries, ...typeMeta }, context.clock);
      }
      case 'status':
        return protobufStatusReply(reply.code, reply.status);
    }
  }

  watchEncoder(media: MediaChoice): WatchEncoder {
    const cacheKey = media.as === undefined ? 'protobuf' : `protobuf/metadata/${media.version}`;
    const encoder =
      this.#watchEncoders.get(cacheKey) ?? createWatchEncoder(this.#cacheFor(media), cacheKey);
    this.#watchEncoders.set(cacheKey, encoder);
    return encoder;
  }

  #cacheFor({ as, version }: MediaChoice): ProtobufCache {
    return as === undefined ? this.#objects : this.#metadata[version];
  }
}

function createWatchEncoder(entries: ProtobufCache, cacheKey: string): WatchEncoder {
  const buildFrame = (event: WatchFrameEvent, object: Encoded): Uint8Array => {
    const frame = unpooled(protobufWatchFrame(event.type, object));
    event.frames.set(cacheKey, frame);
    return frame;
  };
  const write = (event: WatchFrameEvent): Uint8Array => {
    const bytes = sparseBytesOf(event.object);
    // An ERROR event carries a Status, even if PartialObjectMetadata was requested.
    const encode = (): Encoded => (event.type === 'ERROR' ? encodeJson(bytes) : entries.get(bytes));
    return event.frames.get(cacheKey) ?? buildFrame(event, encode());
  };
  const prepare = (event: WatchFrameEvent): Promise<unknown> | undefined =>
    event.type === 'ERROR' ||
    event.frames.has(cacheKey) ||
    !entries.isExpensive(sparseBytesOf(event.object))
      ? undefined
      : entries
          .getIncrementally(sparseBytesOf(event.object), event.object.decoded)
          .then((object) => event.frames.get(cacheKey) ?? buildFrame(event, object));
  return Object.assign(write, { prepare });
}

/** Encodes a Status response, for success or failure. */
export const protobufStatusReply = (
  code: number,
  status: Status,
): Extract<Reply, { type: 'bytes' }> => bytesReply(code, protobufBodyOf(encodeStatus(status)));

const bytesReply = (code: number, body: Uint8Array): Extract<Reply, { type: 'bytes' }> => ({
  type: 'bytes',
  code,
  contentType: protobufMediaType,
  body,
});
