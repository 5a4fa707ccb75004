// frontdesk at REVISION: shell lines that lead kubectl to the cluster as it was then. They name a kubeconfig of their own: the one in
// use with another URL, and with the way back in it. Whoever may use the cluster may look at its past; nobody changes it.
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

/** What `at` writes into a kubeconfig, where kubeconfigs have room for others' data. */
interface Way {
  /** $KUBECONFIG as it was; '': it was not set. */
  readonly back: string;
}

const extensionName = 'frontdesk-at';
const folderPrefix = 'frontdesk-at-';
const way = 'eval "$(frontdesk at now)" leads back';

export async function at(argv: readonly string[]): Promise<number> {
  try {
    return await lead(argv);
  } catch (error) {
    // The shell stays in the present: with `eval "$(frontdesk at 7)" && kubectl delete …` it must not go on.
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
    process.stderr.write('kubectl shows the cluster as it is now already\n');
    return 0;
  }
  const revision = isNow ? 0 : await revisionOf(moment, config);
  if (process.stdout.isTTY) {
    if (!isNow) await check(atRevision(config, revision, { back: '' }));
    process.stderr.write(`to do it, type: eval "$(frontdesk at ${when})"\n`);
    return 0;
  }
  const used = flags.kubeconfig ?? process.env['KUBECONFIG'] ?? '';
  const back = before?.back ?? used;
  const next = isNow ? back : await writePast(config, revision, back);
  process.stdout.write(`export KUBECONFIG=${shellWord(next)}${cleaning(used)}\n`);
  process.stderr.write(
    `kubectl shows ${isNow ? 'now' : `revision ${revision}, to be read only; ${way}`}\n`,
  );
  return 0;
}

/** Throws what the server says of a revision that is not there. */
async function check(past: ClientConfig): Promise<void> {
  const client = await ApiClient.with(past);
  await client.json({ path: '/api' });
  client.close();
}

function wayOf({ cluster: { extensions = [] } }: ClientConfig): Way | undefined {
  const extension = extensions.find(({ name }) => name === extensionName)?.extension;
  return extension as Way | undefined; // as: written below
}

/** The path of a new kubeconfig. */
async function writePast(config: ClientConfig, revision: number, back: string): Promise<string> {
  const past = atRevision(config, revision, { back });
  await check(past);
  const file = join(await mkdtemp(join(tmpdir(), folderPrefix)), 'kubeconfig');
  await writeFile(file, kubeconfigText(past, `revision-${revision}`), { mode: 0o600 });
  return file;
}

/** What the shell has left for good: only it knows whether these lines are carried out. */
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
  return (answer as { then: number }).then; // as: our own endpoint's answer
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
