// Lists that have to be made for whoever asks are begun in turns, however many ask at once.
import { expect, it } from '@jest/globals';
import {
  render,
  type Rendered,
  type RenderParts,
} from '../../../../apiserver/http/response/render.js';
import type { Call } from '../../../../apiserver/http/request-context.js';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.js';
import { kinds } from '../../../support/kinds.js';
import { SteppedClock } from '../../../support/stepped-clock.js';
import { turnsUntil } from '../../rest/turns.js';

it('tables of large objects take a turn each', async () => {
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
      call as unknown as Call, // as: no more of it is looked at
      { type: 'list', page },
      { resource, subresource: undefined, media } as Rendered, // as: there are ConfigMaps
      {} as RenderParts, // as: neither a watch nor protobuf
    ),
  );
  expect(
    await turnsUntil(Promise.all(tables.map((table) => Promise.resolve(table)))),
  ).toBeGreaterThanOrEqual(20);
});
