// Renders responses as application/vnd.kubernetes.protobuf, as render.ts does for JSON. Each server
// has one instance, which caches the encoded objects.
import type { Resource } from '../../kinds/resource.js';
import { largeBytes } from '../../../runtime/scheduler/yield.js';
import { bodyOf as protobufBodyOf, type Encoded } from '../../schema/protobuf/encode.js';
import { protobufMediaType } from '../../schema/protobuf/descriptors.js';
import type { WatchFrameEvent } from '../../storage/cache/watch-cache-types.js';
import type { RestReply } from '../../rest/rest-request.js';
import type { Call, Reply } from '../request-context.js';
import { bodyOf } from './json-body.js';
import { listFormOf } from './list-body.js';
import type { MediaChoice } from './negotiate.js';
import { EncodedEntries, encodeJson, metadataAlone, wholeObjects } from './protobuf-cache.js';
import { protobufFrame } from './protobuf-frame.js';
import { protobufListReply } from './protobuf-list.js';
import type { WatchForm } from './watch-stream.js';

/** The resource being returned and the negotiated media type. */
interface Asked {
  readonly resource: Resource;
  readonly media: MediaChoice;
}

export class ProtobufAnswers {
  readonly #objects = new EncodedEntries(wholeObjects);
  readonly #metadata = {
    v1: new EncodedEntries(metadataAlone('v1')),
    v1beta1: new EncodedEntries(metadataAlone('v1beta1')),
  };

  answer(
    call: Call,
    reply: Exclude<RestReply, { type: 'watch' | 'nothing' }>,
    { media, resource }: Asked,
  ): Reply | Promise<Reply> {
    const entries = this.#entriesOf(media);
    switch (reply.type) {
      case 'object': {
        const { code, entry } = reply;
        const answer = (object: Encoded): Reply => bytesReply(code, protobufBodyOf(object));
        return entry.bytes.length > largeBytes
          ? entries.getInTurns(entry.bytes).then(answer)
          : answer(entries.get(entry.bytes));
      }
      case 'list': {
        const apiVersion = `meta.k8s.io/${media.version}`;
        const head =
          media.as === undefined
            ? listFormOf(resource)
            : { kind: 'PartialObjectMetadataList', apiVersion };
        return protobufListReply({ ...head, page: reply.page, entries }, call.clock);
      }
      case 'status':
        return statusInProtobuf(reply.code, reply.status);
    }
  }

  watchForm(media: MediaChoice): WatchForm {
    const entries = this.#entriesOf(media);
    const form = media.as === undefined ? 'protobuf' : `protobuf/metadata/${media.version}`;
    const frameOf = (event: WatchFrameEvent, object: Encoded): Uint8Array => {
      const frame = protobufFrame(event.type, protobufBodyOf(object));
      event.frames.set(form, frame);
      return frame;
    };
    const write = (event: WatchFrameEvent): Uint8Array => {
      const { bytes } = event.object;
      // An ERROR event carries a Status, even if PartialObjectMetadata was requested.
      const encode = (): Encoded =>
        event.type === 'ERROR' ? encodeJson(bytes) : entries.get(bytes);
      return event.frames.get(form) ?? frameOf(event, encode());
    };
    const prepare = (event: WatchFrameEvent): Promise<unknown> | undefined =>
      event.type === 'ERROR' || event.frames.has(form) || !entries.isLong(event.object.bytes)
        ? undefined
        : entries
            .getInTurns(event.object.bytes)
            .then((object) => event.frames.get(form) ?? frameOf(event, object));
    return Object.assign(write, { prepare });
  }

  #entriesOf({ as, version }: MediaChoice): EncodedEntries {
    return as === undefined ? this.#objects : this.#metadata[version];
  }
}

/** Encodes a Status response, for success or failure. */
export const statusInProtobuf = (code: number, status: object): Extract<Reply, { type: 'bytes' }> =>
  bytesReply(code, protobufBodyOf(encodeJson(bodyOf(status))));

const bytesReply = (code: number, body: Uint8Array): Extract<Reply, { type: 'bytes' }> => ({
  type: 'bytes',
  code,
  contentType: protobufMediaType,
  body,
});
