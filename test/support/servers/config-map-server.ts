// A server for malformed-request tests. It has one ConfigMap, `taken`, and must still be ready
// after the last test.
import assert from 'node:assert/strict';
import type { ApiClient } from '../clients/api-client.ts';
import type { Failure } from '../clients/failure.ts';
import { ownMapsOnly } from './flags.ts';
import { TestServer } from './running-server.ts';

export const configMaps = '/api/v1/namespaces/default/configmaps';

export const configMap = (name: string, more: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { k: 'v' },
  ...more,
});

/** One row in a table of rejected requests. */
export type Case = readonly [what: string, failure: Failure, message: string];

/** Call once at the top of a test file. `api` is available once the tests start. */
export function servedConfigMaps(): { readonly api: ApiClient } {
  let server: TestServer;
  beforeAll(async () => {
    server = await TestServer.start([ownMapsOnly]);
    await server.api.post(configMaps, configMap('taken'));
  });
  afterAll(async () => {
    // An `expect` here would count as the assertion of the test that starts the server.
    assert.equal((await server.api.get('/readyz')).text, 'ok');
    await server.stop();
  });
  return {
    get api() {
      return server.api;
    },
  };
}
