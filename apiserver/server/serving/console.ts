// Starts the web console for a running server. Its code is loaded on demand.
import type { ConsoleServer } from '../../console/console-server.js';
import type { MemberLink } from '../../console/member-link.js';
import type { Recorded } from '../../console/recorder.js';
import type { Config } from '../../flags/config.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { Access } from '../create-api.js';
import type { Ground } from '../server-context.js';
import { resourcesOfKeys } from './key-to-resource.js';

export interface ConsoleChoice {
  readonly port: number;
  readonly mayControl: boolean;
}

export type OpenedConsole = Pick<ConsoleServer, 'newLink' | 'close'>;

/** Returns the server state that the console and /debug/trace observe. */
export const recordedOf = (
  { store }: Config,
  { clock, trace, node, obstacles }: Pick<Ground, 'clock' | 'trace' | 'node' | 'obstacles'>,
): Recorded => ({
  name: node === undefined ? 'frontdesk' : store.name,
  ...{ clock, trace, node, obstacles },
  nameOf: (member) => node?.nameOf(member) ?? member.toString(16),
});

interface ConsoleParts extends ConsoleChoice {
  readonly ground: Ground;
  readonly access: Access;
  readonly deps: Pick<RestDeps, 'catalog' | 'layout' | 'store'>;
  readonly link: MemberLink;
  readonly keyRoot: string;
  readonly kubeconfigPath: string | undefined;
}

export async function openConsole({
  ground,
  access,
  deps,
  link,
  ...choice
}: ConsoleParts): Promise<OpenedConsole> {
  const { ConsoleServer } = await import('../../console/console-server.js');
  const opened = await ConsoleServer.listen({
    ...choice,
    ...ground,
    store: deps.store,
    links: [link],
    users: {
      authorizer: access.authorizer,
      resourceOf: resourcesOfKeys(deps.catalog, deps.layout),
      userOfToken: (token) => access.authenticator.userOfToken(token),
    },
    remembers: false,
  });
  ground.lifetime.closesLater(() => opened.close());
  return opened;
}
