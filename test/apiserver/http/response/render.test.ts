import { expect, it } from '@jest/globals';
import { codecFor } from '../../../../apiserver/storage/cache/watch-cache-manager.js';
import { StoredEntry } from '../../../../apiserver/storage/cache/entry.js';
import {
  render,
  type RenderTarget,
  type RenderDeps,
} from '../../../../apiserver/http/response/render.js';
import type { RequestContext } from '../../../../apiserver/http/request-context.js';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.js';
import { kinds } from '../../../support/objects/kinds.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';
import { countLoopIterationsUntil } from '../../rest/loop-iterations.js';

it('each Table of large objects takes its own event-loop iteration', async () => {
  const [resource] = builtInResources(kinds).filter(({ plural }) => plural === 'configmaps');
  const object = { metadata: { name: 'a' }, data: { a: 'x'.repeat(200_000) } };
  const page = { revision: 1, entries: [{ bytes: Buffer.from(JSON.stringify(object)) }] };
  const call = {
    clock: new SteppedClock(0),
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

it('a Pod that was stored without zero values is checked only for a list that shows them', async () => {
  const resource = builtInResources(kinds).find(({ plural }) => plural === 'pods');
  const status = { containerStatuses: [{ name: 'c' }] };
  const value = Buffer.from(
    JSON.stringify({ kind: 'Pod', apiVersion: 'v1', metadata: { name: 'a' }, status }),
  );
  for (const [as, search] of [
    [undefined, ''],
    ['Table', 'includeObject=Object'],
  ]) {
    const entry = new StoredEntry({ codec: codecFor(resource), prefixLength: 0 }, 'a', 7, value);
    async function list(kind, query = '') {
      const context = {
        clock: new SteppedClock(0),
        query: new URLSearchParams(query),
        search: query,
        userAgent: '',
      };
      const target = { resource, media: { format: 'json', as: kind, version: 'v1' } };
      const reply = await render(
        context,
        { type: 'list', page: { revision: 7, entries: [entry] } },
        target,
        {},
      );
      return Buffer.from(reply.body).toString();
    }
    for (const kind of ['Table', 'PartialObjectMetadataList'])
      expect(await list(kind)).toContain('"name":"a"');
    expect(entry.computedBytes).toBeUndefined();
    expect(entry.parse()).toHaveProperty('status.containerStatuses.0.restartCount', 0);
    expect(await list(as, search)).toContain('"restartCount":0');
    expect(entry.computedBytes).toBe(entry.sparseBytes);
  }
});
