// Keeps a client that found its cluster in the environment away from that cluster once a test has
// declared its own. A module that calls `connect()` while it is imported creates such a client.
import { UsageError } from '../runtime/options/flag-parser.ts';
import type { ClientTransport } from './transport/transport.ts';

/**
 * `testCluster` sets this variable along with KUBECONFIG. Unlike a module's state, it is shared by
 * every copy of this library: ESM and CommonJS, a user's bundle, and each of Jest's registries.
 */
export const testClusterVariable = 'FRONTDESK_TEST_CLUSTER';

export const isTestClusterDeclared = (): boolean => testClusterVariable in process.env;

/** Returns a transport whose requests and open watches fail once a test cluster is declared. */
export function untilTestClusterIsDeclared(transport: ClientTransport): ClientTransport {
  function check(): void {
    if (!isTestClusterDeclared()) return;
    throw new UsageError(
      "this client was created before the call of testCluster, so it would not reach the test's cluster; call connect() in a test or a hook, and not during an import",
    );
  }
  async function* checkChunks(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of body) {
      check();
      yield chunk;
    }
  }
  return {
    async request(request) {
      check();
      const response = await transport.request(request);
      return { ...response, body: checkChunks(response.body) };
    },
    close() {
      transport.close();
    },
  };
}
