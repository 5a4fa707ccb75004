import { ProtobufRenderer } from '../../../../apiserver/http/response/protobuf-response.ts';
import { codecFor } from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import { StoredEntry } from '../../../../apiserver/storage/cache/entry.ts';
import {
  render,
  type RenderTarget,
  type RenderDeps,
} from '../../../../apiserver/http/response/render.ts';
import type { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { kinds } from '../../../support/objects/kinds.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { countLoopIterationsUntil } from '../../rest/loop-iterations.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it('each Table of large objects takes its own event-loop iteration', async () => {
  const [resource] = builtInResources(kinds).filter(({ plural }) => plural === 'configmaps');
  const object = { metadata: { name: 'a' }, data: { a: 'x'.repeat(200_000) } };
  const page = { revision: 1, entries: [{ bytes: Buffer.from(JSON.stringify(object)) }] };
  const call = {
    clock: new SteppedClock(0),
    memory: new Memory(),
    query: new URLSearchParams(),
    search: '',
    userAgent: '',
  };
  const media = { format: 'json', as: 'Table', version: 'v1', pretty: false };
  const tables = Array.from({ length: 20 }, () =>
    render(
      call as unknown as RequestContext, // Safe because render uses only these fields.
      { type: 'list', page },
      // Safe because ConfigMaps are a built-in resource.
      { resource, subresource: undefined, media } as RenderTarget,
      {} as RenderDeps, // Safe because only watches and protobuf use these dependencies.
    ),
  );
  expect(
    await countLoopIterationsUntil(Promise.all(tables.map((table) => Promise.resolve(table)))),
  ).toBeGreaterThanOrEqual(20);
});

describe('a list of Pods that were loaded from the store', () => {
  const resource = builtInResources(kinds).find(({ plural }) => plural === 'pods');
  const withoutZeros = '{"containerStatuses":[{"name":"c"}]}';

  function entryOf(status) {
    const value = `{"kind":"Pod","apiVersion":"v1","metadata":{"name":"a"},"status":${status}}`;
    return new StoredEntry(
      { codec: codecFor(resource), memory: new Memory(), prefixLength: 0 },
      '/pods/a',
      7,
      Buffer.from(value),
    );
  }

  async function list(entries, media, search = '') {
    const context = {
      clock: new SteppedClock(0),
      memory: new Memory(),
      query: new URLSearchParams(search),
      search,
      userAgent: '',
    };
    const target = { resource, media: { format: 'json', version: 'v1', ...media } };
    const reply = { type: 'list', page: { revision: 7, entries } };
    return await render(context, reply, target, { protobuf: new ProtobufRenderer(context.memory) });
  }

  it.each([
    [{}, ''],
    [{ as: 'Table' }, 'includeObject=Object'],
  ])('adds zero values only once it shows them: %j %s', async (media, search) => {
    const entry = entryOf(withoutZeros);
    for (const other of [
      { as: 'Table' },
      { as: 'PartialObjectMetadataList' },
      { format: 'protobuf' },
    ])
      await list([entry], other);
    expect(entry.computedBytes).toBeUndefined();
    expect(entry.parse()).toHaveProperty('status.containerStatuses.0.restartCount', 0);
    expect(String((await list([entry], media, search)).body)).toContain('"restartCount":0');
    expect(entry.computedBytes).toBe(entry.sparseBytes);
  });

  it('has its declared length in protobuf, although another request adds zero values', async () => {
    const entry = entryOf(withoutZeros);
    const { length, chunks } = await list(Array(5000).fill(entry), { format: 'protobuf' });
    await list([entry], {});
    expect(Buffer.concat([...chunks])).toHaveLength(length);
  });

  it.each([{}, { as: 'Table' }, { format: 'protobuf' }])(
    'names the key of invalid JSON: %j',
    async (media) => {
      await expect(list([entryOf('{"phase":oops}')], media)).rejects.toThrow('/pods/a');
    },
  );
});
