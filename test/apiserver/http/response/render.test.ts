// Concurrent lists that are rendered per request start in separate event-loop iterations.
import { expect, it } from '@jest/globals';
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
