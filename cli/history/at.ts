// `frontdesk at REVISION` prints shell commands that point kubectl at a read-only view of a past
// revision. They select a temporary copy of the current kubeconfig, which has the /at/REVISION URL
// and records the original $KUBECONFIG.
import { formatAtCommand, shells, type Shell } from '../../runtime/shell/shells.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ClientConfig } from '../../client/transport/kubeconfig-loader.ts';
import { parseClientArguments, type ClientArguments } from '../client/flags.ts';
import { createClient, type ClientHost } from '../client/host.ts';
import { parsePointInTime, type PointInTime } from './parse-time.ts';

/** The extension that `at` adds to the kubeconfig's cluster entry. */
interface AtExtension {
  /** The $KUBECONFIG that `frontdesk at now` restores, or '' if it was unset. */
  readonly back: string;
}

const extensionName = 'frontdesk-at';

export async function at(argv: readonly string[], host: ClientHost): Promise<number> {
  // A terminal gets an instruction for its shell. Captured output depends only on --shell.
  let shell = host.screen.isTerminal ? host.shell : shells.posix;
  try {
    const args = parseClientArguments('at', argv);
    if (args.flags.shell !== undefined) shell = shells[args.flags.shell];
    return await switchKubeconfig(args, shell, host);
  } catch (error) {
    // The shell still points at the live cluster, so `eval "$(frontdesk at 7)" && kubectl delete …`
    // must not run its second command.
    if (!host.screen.isTerminal) host.stdout(`${shell.fail}\n`);
    throw error;
  }
}

type OpenClient = (config: ClientConfig) => Promise<ApiClient>;

async function switchKubeconfig(
  { flags, positionals }: ClientArguments,
  shell: Shell,
  host: ClientHost,
): Promise<number> {
  const [when = '', extra] = positionals;
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  const target = parsePointInTime(when, new Date());
  const isNow = target.type === 'now';
  const config = await host.kubeconfigs.read(flags.kubeconfig, flags);
  const open: OpenClient = (server) => createClient(host, server, flags);
  const activeExtension = readAtExtension(config);
  if (isNow && activeExtension === undefined) {
    host.stderr('kubectl already shows the live cluster\n');
    return 0;
  }
  const revision = isNow ? 0 : await resolveRevision(target, config, open);
  if (host.screen.isTerminal) {
    if (!isNow) await checkRevision(atRevision(config, revision, { back: '' }), open);
    host.stderr(`to switch this shell, run: ${formatAtCommand(shell, when)}\n`);
    return 0;
  }
  const currentPath = flags.kubeconfig ?? host.kubeconfigs.current;
  // With an empty $KUBECONFIG, `at now` would move kubectl from the local server to ~/.kube/config.
  const unnamedPath = flags.context === undefined ? host.kubeconfigs.findLocal() : '';
  const originalPath = activeExtension?.back ?? (currentPath || unnamedPath);
  const nextPath = isNow
    ? originalPath
    : await writeRevisionKubeconfig(config, revision, originalPath, host, open);
  const commands = [shell.setVariables({ KUBECONFIG: nextPath })];
  // The shell removes the previous temporary kubeconfig, because frontdesk cannot know whether its
  // output is evaluated.
  const previousDirectory = host.kubeconfigs.temporaryDirectoryOf(currentPath);
  if (previousDirectory !== undefined) commands.push(shell.removeDirectory(previousDirectory));
  host.stdout(`${commands.join(shell.separator)}\n`);
  const returnHint = `to return, run: ${formatAtCommand(shell, 'now')}`;
  host.stderr(
    `kubectl shows ${isNow ? 'now' : `revision ${revision} (read-only); ${returnHint}`}\n`,
  );
  return 0;
}

/** Throws the server's error if the revision is not available. */
async function checkRevision(historical: ClientConfig, open: OpenClient): Promise<void> {
  const client = await open(historical);
  await client.json({ path: '/api' });
  client.close();
}

function readAtExtension({ cluster: { extensions = [] } }: ClientConfig): AtExtension | undefined {
  const extension = extensions.find(({ name }) => name === extensionName)?.extension;
  return extension as AtExtension | undefined; // Safe because only `atRevision` writes this extension.
}

/** Writes a temporary kubeconfig for the revision and returns its path. */
async function writeRevisionKubeconfig(
  config: ClientConfig,
  revision: number,
  originalPath: string,
  host: ClientHost,
  open: OpenClient,
): Promise<string> {
  const historical = atRevision(config, revision, { back: originalPath });
  await checkRevision(historical, open);
  return host.kubeconfigs.writeTemporary(historical, `revision-${revision}`);
}

async function resolveRevision(
  target: Exclude<PointInTime, { type: 'now' }>,
  config: ClientConfig,
  open: OpenClient,
): Promise<number> {
  if (target.type === 'revision') return target.revision;
  const { cluster } = config;
  const liveConfig = { ...config, cluster: { ...cluster, server: liveUrl(cluster.server) } };
  const client = await open(liveConfig);
  const query = new URLSearchParams({ time: target.time.toISOString() });
  const response = await client.json({ path: `/inspect/v1/moment?${query.toString()}` });
  client.close();
  // Safe because this is the response of our own endpoint.
  return (response as { then: number }).then;
}

const liveUrl = (server: string): string => server.replace(/\/at\/\d+\/?$|\/$/, '');

export function atRevision(
  config: ClientConfig,
  revision: number,
  extension: AtExtension,
): ClientConfig {
  const { cluster } = config;
  // An exec plugin may read its configuration from one of the other extensions.
  const others = (cluster.extensions ?? []).filter(({ name }) => name !== extensionName);
  const extensions = [...others, { name: extensionName, extension }];
  return {
    ...config,
    cluster: { ...cluster, server: `${liveUrl(cluster.server)}/at/${revision}`, extensions },
  };
}
