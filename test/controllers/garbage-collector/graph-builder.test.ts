import { setMaxListeners } from 'node:events';
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';
import { GraphBuilder } from '../../../controllers/garbage-collector/graph-builder.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { widget, widgetCrd } from '../../support/objects/owners.ts';
import { openFixture } from '../restart-fixture.ts';

const owner = { namespace: 'default' };

/** Starts a builder alone, on a server that has one Widget. */
async function open() {
  const fixture = await openFixture();
  await fixture.client.create(widgetCrd);
  await fixture.settle(0);
  await fixture.client.create(widget('a'));
  fixture.stop();
  const term = new AbortController();
  setMaxListeners(0, term.signal);
  onTestFinished(() => term.abort());
  const api = createControllerApi(fixture.rest.deps);
  const builder = new GraphBuilder({ api, clock: api.clock, signal: term.signal }, undefined, {
    onKnown() {},
  });
  builder.start();
  return { fixture, api, builder, term };
}

it('GraphBuilder knows all objects only from its first lists to the end of its term', async () => {
  const { fixture, builder, term } = await open();
  expect(builder.findUnseen(owner).state).toBe('unknown');
  expect(builder.local.isListing(fixture.rest.resource({ resource: 'bindings' }))).toBe(false);
  await builder.local.synced();
  await expect(builder.syncLocalDependents(owner)).resolves.toBeUndefined();
  term.abort();
  await fixture.settle(0);
  expect(builder.findUnseen(owner).state).toBe('unknown');
});

it('GraphBuilder looks for unserved objects again if the resources change during a list', async () => {
  const { api, builder } = await open();
  await builder.local.synced();
  const catchUp = jest
    .spyOn(api, 'catchUp')
    .mockImplementationOnce(() => api.resources.remove('example.com', 'widgets'));
  await expect(builder.syncLocalDependents(owner)).rejects.toThrow('it serves no version');
  expect(catchUp).toHaveBeenCalledTimes(2);
});
