// The handle that `startServer` returns, through which the CLI and the library use a server.
import type { MemberLink } from '../../console/member-link.ts';
import type { RecorderSource } from '../../console/recorder.ts';
import type { Trace } from '../../store/index.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { ServerRegistration } from '../../apiserver/bootstrap/server-registration.ts';
import type { Config } from '../flags/config.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { localClient } from '../../apiserver/rest/local-client.ts';
import type { WriteObserver } from '../../apiserver/rest/rest-deps.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import type { Kubeconfigs } from './certs/kubeconfigs.ts';
import type { AccessControl } from './create-api.ts';
import type { ServerContext } from './server-context.ts';
import {
  createConsoleHost,
  createMemberLink,
  createRecorderSource,
  type ConsoleHost,
} from './serving/console.ts';
import type { ServedApi } from './serving/serve-api.ts';
import type { TestSupport } from './serving/test-controls.ts';
import {
  settle,
  waitUntilIdle,
  type SettleOptions,
  type WaitOptions,
} from '../test-controls/settle.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';

export interface RunningServer extends TestSupport, ConsoleHost, Pick<ServerContext, 'memory'> {
  /** The store, if it is in this server's memory. */
  readonly memoryStore: ServerContext['inMemory'];
  readonly url: string;
  /** The path of the admin kubeconfig, or undefined if none was written. */
  readonly kubeconfigPath: string | undefined;
  readonly kubeconfigs: Kubeconfigs;
  client(user: UserInfo): LocalClient;
  /** Undefined unless the cluster has simulated nodes. */
  readonly simulation: Simulation | undefined;
  /** Resolves when the cluster is at rest. Rejects with a ClusterError on timeout. */
  settled(options: SettleOptions): Promise<void>;
  /** Resolves when no simulated controller is busy. Rejects with a ClusterError on timeout. */
  idle(options: WaitOptions): Promise<void>;
  /** Calls `observer` for each write request from now on. */
  observeWrites(observer: WriteObserver): void;
  /** Calls `observer` for each get, list and watch from now on. */
  observeReads(observer: WriteObserver): void;
  /** Returns the custom resources that are served now, and the built-in ones of every release. */
  resources(): readonly Resource[];
  /** Rejects when the store has failed and the process must exit. */
  readonly failed: Promise<never>;
  /**
   * Resolves when the store's member is removed from its cluster. The caller should then stop the
   * server.
   */
  readonly removed: Promise<void>;
  /** Emits the trace events of every request. */
  readonly trace: Trace;
  /** The state that the console and /debug/trace observe. */
  readonly recorderSource: RecorderSource;
  /** The console's connection to this member, for observing it and injecting faults. */
  readonly link: MemberLink;
  /**
   * Lists the requests that ran at or after the monotonic time `sinceMs`, longest first, as `PATCH
   * /path`.
   */
  requestsSince(sinceMs: number): readonly string[];
  /**
   * Keeps serving for --shutdown-delay-duration while /readyz fails, and then lets the requests in
   * flight finish. Without that flag it does nothing.
   */
  drain(): Promise<void>;
  /** Drains, and then closes the server. */
  stop(): Promise<void>;
  /** Closes the port, the watches and the store within a second, without the shutdown delay. */
  close(): Promise<void>;
}

/** The results of the steps of startup. */
interface RunningServerDeps extends Pick<RunningServer, 'kubeconfigPath' | 'kubeconfigs'> {
  readonly deps: ApiDeps;
  readonly access: AccessControl;
  readonly served: ServedApi;
  readonly registration: ServerRegistration | undefined;
  readonly testSupport: TestSupport;
}

export function createRunningServer(
  config: Config,
  context: ServerContext,
  started: RunningServerDeps,
): RunningServer {
  const { deps, access, served, testSupport, kubeconfigPath, kubeconfigs } = started;
  const { simulation } = context;
  const recorderSource = createRecorderSource(config, context);
  const link = createMemberLink(recorderSource, context, deps, testSupport);
  const consoleHost = createConsoleHost(
    { context, access, deps, links: [link], kubeconfigPath, keyRoot: config.keyRoot },
    testSupport,
    served.testHooks,
  );
  let draining: Promise<void> | undefined;
  const drain = () => (draining ??= drainServer(config, context, started));
  const close = async (): Promise<void> => {
    served.state.isStopping = true;
    testSupport.testControls?.stop();
    await context.lifetime.end();
  };
  return {
    ...testSupport,
    ...consoleHost,
    memory: context.memory,
    memoryStore: context.inMemory,
    url: served.url,
    kubeconfigPath,
    kubeconfigs,
    client: (user) =>
      localClient(deps, user, { onAnyWarning: context.onWarning, isExternal: true }),
    simulation,
    settled: (options) => settle(deps, simulation, options),
    idle: async (options) => simulation && waitUntilIdle(deps, simulation, options),
    observeWrites: (observer) => deps.writeObservers?.add(observer),
    observeReads: (observer) => deps.readObservers?.add(observer),
    resources: () => deps.resources.all(),
    failed: context.failed,
    removed: context.removed,
    trace: context.trace,
    recorderSource,
    link,
    requestsSince: (sinceMs) => served.metrics.recent.namesSince(sinceMs),
    drain,
    stop: async () => {
      if (config.shutdownDelayMs > 0) await drain();
      await close();
    },
    close,
  };
}

async function drainServer(
  { shutdownDelayMs }: Config,
  { log, resign }: ServerContext,
  { served: { state, listener }, registration }: RunningServerDeps,
): Promise<void> {
  if (shutdownDelayMs === 0) return;
  log('shutdown delay started', { delayMs: String(shutdownDelayMs) });
  state.isStopping = true;
  // The server leaves the `kubernetes` Service and hands over the controllers while it still responds.
  await Promise.all([registration?.withdraw(), resign?.(), listener.drain(shutdownDelayMs)]);
}
