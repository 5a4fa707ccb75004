// Checks that a watch with webhook conversion sends bookmarks in the requested version.
import { expect, it } from '@jest/globals';
import { ConvertingSink } from '../../../../apiserver/rest/conversion/convert-watch.js';
import type { WatchFrameEvent } from '../../../../apiserver/storage/cache/watch-cache-types.js';
import { Codec } from '../../../../apiserver/storage/codec.js';

it('converts the initial-events-end bookmark to the watched version', () => {
  const sent: WatchFrameEvent[] = [];
  const sink = {
    send: (events: readonly WatchFrameEvent[]) => sent.push(...events) > 0,
    end: () => undefined,
  };
  const versions = { apiVersion: 'example.com/v2', storedApiVersion: 'example.com/v1' };
  const codec = new Codec({ ...versions, kind: 'Host', storedKind: 'Host' });
  const metadata = { annotations: { 'k8s.io/initial-events-end': 'true' }, resourceVersion: '7' };
  const stored = { kind: 'Host', apiVersion: 'example.com/v1', metadata };
  const bytes = Buffer.from(JSON.stringify(stored));
  new ConvertingSink(sink, { codec, convert: () => undefined, selects: undefined }).send([
    { type: 'BOOKMARK', object: { bytes }, frames: new Map(), endsInitialEvents: true },
  ]);
  const [bookmark] = sent;
  expect(bookmark).toMatchObject({ type: 'BOOKMARK', endsInitialEvents: true });
  const object: unknown = JSON.parse(Buffer.from(bookmark!.object.bytes).toString());
  expect(object).toEqual({ ...stored, apiVersion: 'example.com/v2' });
});
