// Checks that a watch with webhook conversion sends bookmarks in the requested version.
import { setImmediate } from 'node:timers/promises';
import { ConvertingSink } from '../../../../apiserver/rest/conversion/convert-watch.ts';
import type { WatchFrameEvent } from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import { Codec } from '../../../../apiserver/storage/codec.ts';
import { WatchLog } from '../../../support/servers/rest-fixture.ts';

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

describe('ConvertingSink', () => {
  const apiVersion = 'example.com/v1';
  const codec = new Codec({
    apiVersion,
    storedApiVersion: apiVersion,
    kind: 'Host',
    storedKind: 'Host',
  });
  const host = (name, revision = 2) => ({
    bytes: codec.print({ apiVersion, kind: 'Host', metadata: { name } }, revision),
  });
  const event = (type, name, before) => ({
    type,
    object: host(name),
    before: before && host(before, 1),
  });
  const textOf = ({ bytes }) => Buffer.from(bytes).toString();
  const rename = (entries) =>
    entries.map((it) => ({ bytes: Buffer.from(textOf(it).replace('raw-', '')) }));

  function setUp(conversion) {
    const log = Object.assign(new WatchLog(), { id: 'id', connection: {} });
    return {
      log,
      sink: new ConvertingSink(log, { codec, convert: async (it) => rename(it), ...conversion }),
    };
  }

  it.each([
    ['ADDED', 'yes', undefined, ['ADDED yes']],
    ['ADDED', 'no', undefined, []],
    ['MODIFIED', 'yes', 'yes', ['MODIFIED yes']],
    ['MODIFIED', 'yes', 'no', ['ADDED yes']],
    ['MODIFIED', 'no', 'yes', ['DELETED yes']],
    ['MODIFIED', 'no', 'no', []],
  ])('selects %s of %s after %s as %j', async (type, name, before, lines) => {
    const selects = (entry) => textOf(entry).includes('"yes"');
    for (const [prefix, conversion] of [
      ['raw-', {}],
      ['', { convert: () => undefined }],
    ]) {
      const { log, sink } = setUp({ selects, ...conversion });
      const send = jest.spyOn(log, 'send');
      sink.send([event(type, prefix + name, before && prefix + before)]);
      await sink.drained();
      expect([log.lines, send.mock.calls.length, log.isEnded]).toEqual([
        lines,
        lines.length,
        false,
      ]);
      expect(log.events.map((it) => it.object.metadata.resourceVersion)).toEqual(
        lines.map(() => '2'),
      );
    }
  });

  it('keeps the order of batches and of the end while conversions are pending', async () => {
    const pending = [];
    const convert = (entries) =>
      textOf(entries[0]).includes('raw-')
        ? new Promise((resolve) => pending.push(() => resolve(rename(entries))))
        : undefined;
    const { log, sink } = setUp({ convert });
    expect(
      sink.send([event('BOOKMARK', 'a'), event('ERROR', 'b'), event('MODIFIED', 'raw-c', 'raw-c')]),
    ).toBe(false);
    sink.send([event('ADDED', 'raw-d')]);
    pending[0]();
    await setImmediate();
    sink.send([event('ADDED', 'e')]);
    sink.end();
    await setImmediate();
    expect([log.lines, log.isEnded]).toEqual([['BOOKMARK a', 'ERROR b', 'MODIFIED c'], false]);
    pending[1]();
    await setImmediate();
    expect([log.lines.slice(3), log.isEnded]).toEqual([['ADDED d', 'ADDED e'], true]);
    expect(sink.send([event('ADDED', 'f')])).toBe(true);
  });

  it.each([
    [true, 1],
    [false, 2],
  ])('waits for a client whose send returns %s', async (hasRoom, waitCount) => {
    for (const drained of [undefined, jest.fn()]) {
      const { log, sink } = setUp();
      Object.assign(log, { send: () => hasRoom, drained });
      await sink.drained();
      sink.send([event('ADDED', 'a')]);
      await sink.drained();
      expect([sink.id, log.isEnded, drained?.mock.calls.length]).toEqual([
        'id',
        false,
        drained && waitCount,
      ]);
    }
  });
});
