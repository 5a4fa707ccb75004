// The parts of `serve --join` that concern the API server. store/member/join.ts has the join itself.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describeFailure } from '../../client/describe-failure.js';
import type { Config } from '../../cluster/flags/config.js';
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
    status: () =>
      client.status().catch((cause: unknown) => {
        throw new Error(
          `cannot join through ${kubeconfig}: ${describeFailure(cause).line} ` +
            '(--join needs the kubeconfig file of another member that is running. ' +
            'If that member has been replaced, copy the file again)',
          { cause },
        );
      }),
    async join(request) {
      const outcome = await client.join(request);
      if (outcome.result === 'done') warnOfNewCa(config);
      return outcome;
    },
  };
}

function warnOfNewCa({ dataDir = '', servingFiles, kubeconfigPath = '' }: Config): void {
  if (servingFiles || existsSync(join(dataDir, 'pki', 'ca.key'))) return;
  logLine('this member has a new CA', {
    effect:
      "copied kubeconfigs, including those of --join, and a load balancer's CA file do not trust this member",
    advice: `after this start, copy them again from ${kubeconfigPath}`,
  });
}
