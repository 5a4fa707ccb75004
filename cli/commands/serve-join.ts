// The parts of `serve --join` that concern the API server. store/member/join.ts has the join itself.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Config } from '../../cluster/flags/config.js';
import { withListenFlags } from '../../runtime/net/listen-error.js';
import { listenTo } from '../../runtime/net/listen.js';
import type { JoinTarget } from '../../store/index.js';
import { StoreClient } from '../client/store-client.js';
import { logLine } from '../output/stderr-log.js';

export function createJoinTarget(
  config: Config,
  kubeconfig: string,
  signal: AbortSignal,
): JoinTarget {
  const client = new StoreClient(kubeconfig, signal);
  return {
    status: () => client.status(),
    async join(request) {
      await checkPortsAreFree(config);
      const outcome = await client.join(request);
      if (outcome.result === 'done') warnOfNewCa(config);
      return outcome;
    },
  };
}

/**
 * The server opens these ports only after its promotion. A second member that failed then would
 * leave the first one without a quorum.
 */
async function checkPortsAreFree({ bindAddress, port, store }: Config): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(port, bindAddress);
  await once(server, 'listening').catch((error: unknown) => {
    throw withListenFlags(error, 'secure-port', 'bind-address');
  });
  await once(server.close(), 'close');
  const { listenUrls, metricsUrls } = store.clients;
  const plainUrls = [...listenUrls, ...metricsUrls].map((url) => url.replace(/s:\/\//, '://'));
  const listeners = await listenTo(plainUrls, {
    protocols: [],
    serve: (socket) => socket.destroy(),
  });
  listeners.destroy();
  await listeners.stop();
}

function warnOfNewCa({ dataDir = '', servingFiles, kubeconfigPath = '' }: Config): void {
  if (servingFiles || existsSync(join(dataDir, 'pki', 'ca.key'))) return;
  logLine('this member has a new CA', {
    effect: "copied kubeconfigs and a load balancer's CA file do not trust this member",
    advice: `once it is ready, copy them again from ${kubeconfigPath}`,
  });
}
