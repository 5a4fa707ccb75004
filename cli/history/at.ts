// `frontdesk at REVISION` prints shell commands that point kubectl at a read-only view of a past
// revision. They select a temporary copy of the current kubeconfig, which has the /at/REVISION URL
// and records the original $KUBECONFIG.
import { UsageError } from '../../runtime/flag-parser.js';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import type { ClientConfig } from '../../cluster/client/kubeconfig-loader.js';
import { parseClientArguments } from '../client/flags.js';
import { createClient, type ClientHost } from '../client/host.js';
import { parsePointInTime, type PointInTime } from './parse-time.js';

/** The extension that `at` adds to the kubeconfig's cluster entry. */
interface AtExtension {
  /** The $KUBECONFIG that `frontdesk at now` restores, or '' if it was unset. */
  readonly back: string;
}

const extensionName = 'frontdesk-at';
const returnHint = 'to return, run: eval "$(frontdesk at now)"';

export async function at(argv: readonly string[], host: ClientHost): Promise<number> {
  try {
    return await switchKubeconfig(argv, host);
  } catch (error) {
    // The shell still points at the live cluster, so `eval "$(frontdesk at 7)" && kubectl delete …`
    // must not run its second command.
    if (!host.screen.isTerminal) host.stdout('false\n');
    throw error;
  }
}

async function switchKubeconfig(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseClientArguments('at', argv);
  const [when = '', extra] = positionals;
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  const target = parsePointInTime(when, new Date());
  const isNow = target.type === 'now';
  const config = await host.kubeconfigs.read(flags.kubeconfig, flags);
  const activeExtension = readAtExtension(config);
  if (isNow && activeExtension === undefined) {
    host.stderr('kubectl already shows the live cluster\n');
    return 0;
  }
  const revision = isNow ? 0 : await resolveRevision(target, config, host);
  if (host.screen.isTerminal) {
    if (!isNow) await checkRevision(atRevision(config, revision, { back: '' }), host);
    host.stderr(`to switch this shell, run: eval "$(frontdesk at ${when})"\n`);
    return 0;
  }
  const currentPath = flags.kubeconfig ?? host.kubeconfigs.current;
  const originalPath = activeExtension?.back ?? currentPath;
  const nextPath = isNow
    ? originalPath
    : await writeRevisionKubeconfig(config, revision, originalPath, host);
  host.stdout(`export KUBECONFIG=${shellQuote(nextPath)}${cleanupCommand(currentPath, host)}\n`);
  host.stderr(
    `kubectl shows ${isNow ? 'now' : `revision ${revision} (read-only); ${returnHint}`}\n`,
  );
  return 0;
}

/** Throws the server's error if the revision is not available. */
async function checkRevision(historical: ClientConfig, host: ClientHost): Promise<void> {
  const client = await createClient(host, historical);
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
): Promise<string> {
  const historical = atRevision(config, revision, { back: originalPath });
  await checkRevision(historical, host);
  return host.kubeconfigs.writeTemporary(historical, `revision-${revision}`);
}

/**
 * Returns a shell command that removes the previous temporary kubeconfig. The shell does this,
 * because frontdesk cannot know whether its output is evaluated.
 */
function cleanupCommand(currentPath: string, host: ClientHost): string {
  const dir = host.kubeconfigs.temporaryDirectoryOf(currentPath);
  return dir === undefined ? '' : `; rm -rf ${shellQuote(dir)}`;
}

async function resolveRevision(
  target: Exclude<PointInTime, { type: 'now' }>,
  config: ClientConfig,
  host: ClientHost,
): Promise<number> {
  if (target.type === 'revision') return target.revision;
  const { cluster } = config;
  const liveConfig = { ...config, cluster: { ...cluster, server: liveUrl(cluster.server) } };
  const client = await createClient(host, liveConfig);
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
