// Starts the temporary cluster in which `try` and `test-controller` run the user's manifests and
// programs. It is an API server in this process, with simulated Nodes and a recorder of all
// requests. The checkers reach the server only through this interface.
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { authenticatedGroup, mastersGroup } from '../../apiserver/apimachinery/user-info.ts';
import { configFromOptions, type FlagOptions } from '../../cluster/flags/library-options.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { startServer, type RunningServer } from '../../cluster/server/server.ts';
import type { ServerDeps } from '../../cluster/server/server-context.ts';
import { ClusterRecorder } from './recorder.ts';

export interface CheckedCluster extends Pick<
  RunningServer,
  | 'url'
  | 'kubeconfigs'
  | 'resources'
  | 'observeWrites'
  | 'simulation'
  | 'settled'
  | 'idle'
  | 'testControls'
  | 'startRequestLog'
  | 'openConsole'
  | 'consoleLink'
  | 'failureReports'
  | 'stop'
> {
  readonly recorder: ClusterRecorder;
  /** Returns an in-process client with all permissions. The name tells its requests apart. */
  adminClient(name: string): LocalClient;
}

/** @throws UsageError if an option is invalid. */
export async function startCheckedCluster(
  options: FlagOptions,
  deps: Partial<ServerDeps> = {},
): Promise<CheckedCluster> {
  // No real Node can join, so the address of a Pod is made up or belongs to another cluster. The
  // server must therefore never proxy a request to it.
  const serverDeps = { ...deps, neverProxies: true };
  const noAbortSignal = undefined;
  const server = await keepProcessAlive(
    startServer(configFromOptions(options), noAbortSignal, serverDeps),
  );
  const groups = [mastersGroup, authenticatedGroup];
  return {
    ...server,
    recorder: new ClusterRecorder(server),
    adminClient: (name) => server.client({ name, uid: '', groups, extra: {} }),
  };
}
