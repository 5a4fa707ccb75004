// Starts the web console for a running server. Its code is loaded on demand.
import type { ConsoleOptions, ConsoleServer } from '../../../console/console-server.ts';
import { LocalMemberLink, type MemberLink } from '../../../console/member-link.ts';
import type { RecorderSource } from '../../../console/recorder.ts';
import type { Config } from '../../flags/config.ts';
import type { TestHooks } from '../../../apiserver/http/filter-chain.ts';
import type {
  FaultHandle,
  TestFailure,
} from '../../../apiserver/apimachinery/test-control-types.ts';
import type { TestSupport } from './test-controls.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import { terminalShell } from '../../../runtime/shell/terminal-shell.ts';
import type { AccessControl } from '../create-api.ts';
import type { ServerContext } from '../server-context.ts';
import { FailureReports } from './failure-reports.ts';
import { createKeyToResource } from './key-to-resource.ts';

interface OpenConsoleOptions {
  readonly port: number;
  readonly mayControl: boolean;
  readonly opensOn?: ConsoleOptions['opensOn'];
  /** Records from now on, even while no page is open. */
  readonly alwaysRecord?: boolean;
}

export type OpenedConsole = Pick<ConsoleServer, 'newLink' | 'close'>;

/**
 * The store knows a member's name only from its first start until its removal. The leader exchanges
 * messages with it before and after that, so this also uses --initial-cluster and earlier answers.
 */
function createMemberNamer(
  node: ServerContext['node'],
  { initialCluster }: Config['store']['peers'],
): RecorderSource['nameOf'] {
  const names = new Map<bigint, string>();
  return (id) => {
    const { name = '', peerUrls: [url = ''] = [] } =
      node?.knownMembers.find((each) => each.id === id) ?? {};
    const found = name || initialCluster.find(({ peerUrls }) => peerUrls.includes(url))?.name;
    if (found !== undefined) names.set(id, found);
    return names.get(id) ?? id.toString(16);
  };
}

/** Returns the server state that the console and /debug/trace observe. */
export const createRecorderSource = (
  { store }: Config,
  {
    clock,
    trace,
    node,
    faultInjector,
  }: Pick<ServerContext, 'clock' | 'trace' | 'node' | 'faultInjector'>,
): RecorderSource => ({
  name: node === undefined ? 'frontdesk' : store.name,
  clock,
  trace,
  node,
  faultInjector,
  nameOf: createMemberNamer(node, store.peers),
});

/** Returns the console's connection to this server. */
export function createMemberLink(
  recorderSource: RecorderSource,
  { simulation, encryption }: ServerContext,
  { caches }: Pick<ApiDeps, 'caches'>,
  { testControls }: TestSupport,
): MemberLink {
  let lag: FaultHandle | undefined;
  return new LocalMemberLink(recorderSource, {
    setControllersEnabled: (isEnabled) => simulation?.setEnabled(isEnabled),
    reconfigureEncryption: encryption?.reconfigure,
    dropWatchHistory: (revision) => {
      caches.dropHistory(revision);
    },
    setWatchLag: (ms) => {
      lag?.remove();
      lag =
        ms === 0
          ? undefined
          : testControls?.inject({ optional: true, action: { type: 'watch-lag', ms } });
    },
  });
}

/** The console of one server, which is started at most once. */
export interface ConsoleHost {
  /** Starts the web console. A later call ignores its options. */
  readonly openConsole: (options: OpenConsoleOptions) => Promise<OpenedConsole>;
  /**
   * Returns a new single-use link. It starts a read-only console if there is none. With a failure,
   * the console opens on it until the next reset.
   */
  readonly consoleLink: (failure?: TestFailure) => Promise<string>;
  readonly failureReports: FailureReports;
}

/** The console in which a test is inspected. */
export const debuggingConsole = {
  port: 0,
  mayControl: false,
  opensOn: 'requests',
  alwaysRecord: true,
} as const;

/** Administrators can ask for a link once the console runs, or at any time with test controls. */
export function createConsoleHost(
  deps: Omit<OpenConsoleDeps, keyof OpenConsoleOptions>,
  testSupport: TestSupport,
  hooks: TestHooks,
): ConsoleHost {
  const { startRequestLog, testControls } = testSupport;
  const failureReports = new FailureReports(deps, testSupport);
  let opening: Promise<OpenedConsole> | undefined;
  const start = async (options: OpenConsoleOptions): Promise<OpenedConsole> => {
    const log = await startRequestLog();
    const consoleServer = await openConsole({
      ...deps,
      ...options,
      requests: () => log.find(),
      report: (isLive) => failureReports.forConsole(isLive),
    });
    hooks.consoleLink = consoleLink;
    return consoleServer;
  };
  const open = (options: OpenConsoleOptions): Promise<OpenedConsole> =>
    (opening ??= start(options).catch((error: unknown) => {
      opening = undefined;
      throw error;
    }));
  const consoleLink = async (failure?: TestFailure): Promise<string> => {
    if (failure) await failureReports.show(failure);
    return (await open(debuggingConsole)).newLink();
  };
  if (testControls) {
    hooks.consoleLink = consoleLink;
    hooks.failureReport = (failure) => failureReports.toHtml(failure);
  }
  return { openConsole: open, consoleLink, failureReports };
}

interface OpenConsoleDeps
  extends OpenConsoleOptions, Pick<ConsoleOptions, 'links' | 'requests' | 'report'> {
  readonly context: ServerContext;
  readonly access: AccessControl;
  readonly deps: Pick<ApiDeps, 'resources' | 'layout' | 'store'>;
  readonly keyRoot: string;
  readonly kubeconfigPath: string | undefined;
}

export async function openConsole({
  context,
  access,
  deps,
  alwaysRecord = false,
  ...options
}: OpenConsoleDeps): Promise<OpenedConsole> {
  const { ConsoleServer } = await import('../../../console/console-server.ts');
  const consoleServer = await ConsoleServer.listen({
    ...options,
    ...context,
    responses: context.memory.responses,
    store: deps.store,
    users: {
      authorizer: access.authorizer,
      resourceOf: createKeyToResource(deps.resources, deps.layout),
      userOfToken: (token) => access.authenticator.userOfToken(token),
    },
    authorOf: (revision) => context.timeline.authorOf(revision)?.user,
    hasLog: context.node !== undefined,
    hasSimulation: context.simulation !== undefined,
    alwaysRecord,
    shell: terminalShell().name,
  });
  context.lifetime.defer(() => consoleServer.close());
  context.keyUsers?.onReplaced(() => {
    consoleServer.endSessions();
  });
  return consoleServer;
}
