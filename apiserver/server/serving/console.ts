// Starts the web console for a running server. Its code is loaded on demand.
import type { ConsoleOptions, ConsoleServer } from '../../../console/console-server.js';
import { LocalMemberLink, type MemberLink } from '../../../console/member-link.js';
import type { RecorderSource } from '../../../console/recorder.js';
import type { Config } from '../../flags/config.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { AccessControl } from '../create-api.js';
import type { ServerContext } from '../server-context.js';
import { createKeyToResource } from './key-to-resource.js';

export interface OpenConsoleOptions {
  readonly port: number;
  readonly mayControl: boolean;
  readonly opensOn?: ConsoleOptions['opensOn'];
  /** Records from now on, even while no page is open. */
  readonly alwaysRecord?: boolean;
}

export type OpenedConsole = Pick<ConsoleServer, 'newLink' | 'close'>;

/** Returns the server state that the console and /debug/trace observe. */
export const recordedOf = (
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
  nameOf: (member) => node?.nameOf(member) ?? member.toString(16),
});

/** Returns the console's connection to this server. */
export const createMemberLink = (
  recorded: RecorderSource,
  { simulation }: ServerContext,
  { caches }: RestDeps,
): MemberLink =>
  new LocalMemberLink(recorded, {
    setControllersEnabled: (isEnabled) => simulation?.setEnabled(isEnabled),
    dropWatchHistory: (revision) => {
      caches.dropHistory(revision);
    },
  });

interface OpenConsoleDeps extends OpenConsoleOptions, Pick<ConsoleOptions, 'links' | 'requests'> {
  readonly context: ServerContext;
  readonly access: AccessControl;
  readonly deps: Pick<RestDeps, 'catalog' | 'layout' | 'store'>;
  readonly keyRoot: string;
  readonly kubeconfigPath: string | undefined;
}

export async function openConsole({
  context,
  access,
  deps,
  alwaysRecord = false,
  ...choice
}: OpenConsoleDeps): Promise<OpenedConsole> {
  const { ConsoleServer } = await import('../../../console/console-server.js');
  const opened = await ConsoleServer.listen({
    ...choice,
    ...context,
    store: deps.store,
    users: {
      authorizer: access.authorizer,
      resourceOf: createKeyToResource(deps.catalog, deps.layout),
      userOfToken: (token) => access.authenticator.userOfToken(token),
    },
    authorOf: (revision) => context.timeline.authorOf(revision)?.user,
    alwaysRecord,
  });
  context.lifetime.defer(() => opened.close());
  return opened;
}
