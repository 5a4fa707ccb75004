// `frontdesk at REVISION` prints shell commands that point kubectl at a read-only view of a past
// revision. They select a temporary copy of the current kubeconfig, which has the /at/REVISION URL
// and records the original $KUBECONFIG.
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../cluster/flags/config.js';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import { ApiClient } from '../../cluster/client/api-client.js';
import { readClientConfig, type ClientConfig } from '../../cluster/client/kubeconfig-loader.js';
import { parseClientArguments } from '../client/flags.js';
import { formatKubeconfig } from '../client/kubeconfig-writer.js';
import { parsePointInTime, type PointInTime } from './parse-time.js';

/** The extension that `at` adds to the kubeconfig's cluster entry. */
interface AtExtension {
  /** The $KUBECONFIG that `frontdesk at now` restores, or '' if it was unset. */
  readonly back: string;
}

const extensionName = 'frontdesk-at';
const tempDirPrefix = 'frontdesk-at-';
const returnHint = 'to return, run: eval "$(frontdesk at now)"';

export async function at(argv: readonly string[]): Promise<number> {
  try {
    return await switchKubeconfig(argv);
  } catch (error) {
    // The shell still points at the live cluster, so `eval "$(frontdesk at 7)" && kubectl delete …`
    // must not run its second command.
    if (!process.stdout.isTTY) process.stdout.write('false\n');
    throw error;
  }
}

async function switchKubeconfig(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('at', argv);
  const [when = '', extra] = positionals;
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  const target = parsePointInTime(when, new Date());
  const isNow = target.type === 'now';
  const config = await readClientConfig(flags.kubeconfig, flags);
  const activeExtension = readAtExtension(config);
  if (isNow && activeExtension === undefined) {
    process.stderr.write('kubectl already shows the live cluster\n');
    return 0;
  }
  const revision = isNow ? 0 : await resolveRevision(target, config);
  if (process.stdout.isTTY) {
    if (!isNow) await checkRevision(atRevision(config, revision, { back: '' }));
    process.stderr.write(`to switch this shell, run: eval "$(frontdesk at ${when})"\n`);
    return 0;
  }
  const currentPath = flags.kubeconfig ?? process.env['KUBECONFIG'] ?? '';
  const originalPath = activeExtension?.back ?? currentPath;
  const nextPath = isNow
    ? originalPath
    : await writeRevisionKubeconfig(config, revision, originalPath);
  process.stdout.write(`export KUBECONFIG=${shellQuote(nextPath)}${cleanupCommand(currentPath)}\n`);
  process.stderr.write(
    `kubectl shows ${isNow ? 'now' : `revision ${revision} (read-only); ${returnHint}`}\n`,
  );
  return 0;
}

/** Throws the server's error if the revision is not available. */
async function checkRevision(historical: ClientConfig): Promise<void> {
  const client = await ApiClient.with(historical);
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
): Promise<string> {
  const historical = atRevision(config, revision, { back: originalPath });
  await checkRevision(historical);
  const file = join(await mkdtemp(join(tmpdir(), tempDirPrefix)), 'kubeconfig');
  await writeFile(file, formatKubeconfig(historical, `revision-${revision}`), { mode: 0o600 });
  return file;
}

/**
 * Returns a shell command that removes the previous temporary kubeconfig. The shell does this,
 * because frontdesk cannot know whether its output is evaluated.
 */
function cleanupCommand(currentPath: string): string {
  const dir = dirname(currentPath);
  const isOurs = dirname(dir) === tmpdir() && basename(dir).startsWith(tempDirPrefix);
  return isOurs ? `; rm -rf ${shellQuote(dir)}` : '';
}

async function resolveRevision(
  target: Exclude<PointInTime, { type: 'now' }>,
  config: ClientConfig,
): Promise<number> {
  if (target.type === 'revision') return target.revision;
  const { cluster } = config;
  const liveConfig = { ...config, cluster: { ...cluster, server: liveUrl(cluster.server) } };
  const client = await ApiClient.with(liveConfig);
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
