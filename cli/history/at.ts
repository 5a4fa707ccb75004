// `frontdesk at REVISION` prints shell commands that point kubectl at a read-only view of a past
// revision. They select a temporary copy of the current kubeconfig, which has the /at/REVISION URL
// and records the original $KUBECONFIG.
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../apiserver/flags/config.js';
import { shellWord } from '../../apiserver/apimachinery/shell-quote.js';
import { ApiClient } from '../client/api-client.js';
import { readClientConfig, type ClientConfig } from '../client/kubeconfig-loader.js';
import { parseClientArguments } from '../client/flags.js';
import { kubeconfigText } from '../client/kubeconfig-writer.js';
import { readMoment, type Moment } from './parse-time.js';

/** The extension that `at` adds to the kubeconfig's cluster entry. */
interface Way {
  /** The original $KUBECONFIG, or '' if it was unset. */
  readonly back: string;
}

const extensionName = 'frontdesk-at';
const folderPrefix = 'frontdesk-at-';
const way = 'to return, run: eval "$(frontdesk at now)"';

export async function at(argv: readonly string[]): Promise<number> {
  try {
    return await lead(argv);
  } catch (error) {
    // The shell still points at the live cluster, so `eval "$(frontdesk at 7)" && kubectl delete …`
    // must not run its second command.
    if (!process.stdout.isTTY) process.stdout.write('false\n');
    throw error;
  }
}

async function lead(argv: readonly string[]): Promise<number> {
  const { flags, words } = parseClientArguments('at', argv);
  const [when = '', extra] = words;
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  const moment = readMoment(when, new Date());
  const isNow = moment.type === 'now';
  const config = await readClientConfig(flags.kubeconfig);
  const before = wayOf(config);
  if (isNow && before === undefined) {
    process.stderr.write('kubectl already shows the live cluster\n');
    return 0;
  }
  const revision = isNow ? 0 : await revisionOf(moment, config);
  if (process.stdout.isTTY) {
    if (!isNow) await check(atRevision(config, revision, { back: '' }));
    process.stderr.write(`to switch this shell, run: eval "$(frontdesk at ${when})"\n`);
    return 0;
  }
  const used = flags.kubeconfig ?? process.env['KUBECONFIG'] ?? '';
  const back = before?.back ?? used;
  const next = isNow ? back : await writePast(config, revision, back);
  process.stdout.write(`export KUBECONFIG=${shellWord(next)}${cleaning(used)}\n`);
  process.stderr.write(
    `kubectl shows ${isNow ? 'now' : `revision ${revision} (read-only); ${way}`}\n`,
  );
  return 0;
}

/** Throws the server's error if the revision is not available. */
async function check(past: ClientConfig): Promise<void> {
  const client = await ApiClient.with(past);
  await client.json({ path: '/api' });
  client.close();
}

function wayOf({ cluster: { extensions = [] } }: ClientConfig): Way | undefined {
  const extension = extensions.find(({ name }) => name === extensionName)?.extension;
  return extension as Way | undefined; // Safe because only `atRevision` writes this extension.
}

/** Writes a temporary kubeconfig for the revision and returns its path. */
async function writePast(config: ClientConfig, revision: number, back: string): Promise<string> {
  const past = atRevision(config, revision, { back });
  await check(past);
  const file = join(await mkdtemp(join(tmpdir(), folderPrefix)), 'kubeconfig');
  await writeFile(file, kubeconfigText(past, `revision-${revision}`), { mode: 0o600 });
  return file;
}

/**
 * Returns a shell command that removes the previous temporary kubeconfig. The shell does this,
 * because frontdesk cannot know whether its output is evaluated.
 */
function cleaning(used: string): string {
  const folder = dirname(used);
  const isOurs = dirname(folder) === tmpdir() && basename(folder).startsWith(folderPrefix);
  return isOurs ? `; rm -rf ${shellWord(folder)}` : '';
}

async function revisionOf(
  moment: Exclude<Moment, { type: 'now' }>,
  config: ClientConfig,
): Promise<number> {
  if (moment.type === 'revision') return moment.revision;
  const { cluster } = config;
  const present = { ...config, cluster: { ...cluster, server: presentUrl(cluster.server) } };
  const client = await ApiClient.with(present);
  const query = new URLSearchParams({ time: moment.time.toISOString() });
  const answer = await client.json({ path: `/inspect/v1/moment?${query.toString()}` });
  client.close();
  // Safe because this is the response of our own endpoint.
  return (answer as { then: number }).then;
}

const presentUrl = (server: string): string => server.replace(/\/at\/\d+\/?$|\/$/, '');

export function atRevision(config: ClientConfig, revision: number, extension: Way): ClientConfig {
  const { cluster } = config;
  // An exec plugin may read its configuration from one of the other extensions.
  const others = (cluster.extensions ?? []).filter(({ name }) => name !== extensionName);
  const extensions = [...others, { name: extensionName, extension }];
  return {
    ...config,
    cluster: { ...cluster, server: `${presentUrl(cluster.server)}/at/${revision}`, extensions },
  };
}
