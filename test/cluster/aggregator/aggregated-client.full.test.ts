import { createAggregatedClient } from '../../../cluster/aggregator/aggregated-client.ts';
import { controllerUser } from '../../../controllers/framework/client.ts';
import { startBackend } from '../../support/mock-servers/backend-server.ts';

it('a request of a controller times out if the backend never finishes its response', async () => {
  const backend = await startBackend();
  backend.handle = (request, response) => {
    if (request.method === 'GET') response.write('{');
  };
  const endpoint = {
    host: '127.0.0.1',
    port: backend.port,
    authority: 'api',
    connectTimeoutMs: 5_000,
  };
  const user = controllerUser('generic-garbage-collector');
  const client = createAggregatedClient(() => endpoint, user, new AbortController().signal);
  const ref = { resource: { group: 'example.com', version: 'v1', plural: 'widgets' }, name: 'a' };
  const outcomes = await Promise.allSettled([client.get(ref), client.delete(ref, {})]);
  expect(outcomes.map(({ reason }) => [reason.code, reason.message])).toEqual([
    [503, 'example.com/v1: unexpected EOF'],
    [503, 'example.com/v1: context deadline exceeded'],
  ]);
});
