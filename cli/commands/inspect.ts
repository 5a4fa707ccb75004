// `frontdesk inspect` shows the store's keys and values, like `etcdctl get /registry --prefix`.
// --watch is in inspect-watch.ts.
import { ApiClient } from '../../cluster/client/api-client.js';
import { parseClientArguments, type ClientArguments } from '../client/flags.js';
import { watchChanges } from './inspect-watch.js';
import {
  describeKey,
  documentFormat,
  formatDocument,
  inspectKeysPath,
  filterKeyFields,
  type InspectedKey,
} from './inspect-format.js';
import { printable } from '../../runtime/sanitize.js';
import { summaryText } from '../output/summary-text.js';
import type { KeySummary } from '../../apiserver/storage/key-summary.js';
import { UsageError } from '../../cluster/flags/config.js';

type Flags = ClientArguments['flags'];

const defaultKeyLimit = 1000;

export async function inspect(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('inspect', argv);
  if (positionals.length > 1) throw new UsageError('inspect takes one prefix');
  const client = await ApiClient.open(flags.kubeconfig, flags);
  const [prefix = '/registry/'] = positionals;
  if (flags.history !== undefined) await showHistory(client, flags.history, flags);
  else if (flags.watch === true) await watchChanges(client, prefix, flags);
  else if (process.stdout.isTTY && !selectsKeys(argv, positionals)) await showSummary(client);
  else await showKeys(client, prefix, flags);
  client.close();
  return 0;
}

/** Every argument but the connection flags asks for individual keys. */
const selectsKeys = (argv: readonly string[], words: readonly string[]): boolean =>
  words.length > 0 ||
  argv.some((it) => it.startsWith('-') && !/^--(?:kubeconfig|context|as)\b/.test(it));

async function showSummary(client: ApiClient): Promise<void> {
  // Safe because this is the response of our own endpoint.
  const summary = (await client.json({ path: `${inspectKeysPath}?summary=1` })) as KeySummary;
  process.stdout.write(
    `${summaryText(summary)}\nShow keys and values with: frontdesk inspect PREFIX\n`,
  );
}

async function showKeys(client: ApiClient, prefix: string, flags: Flags): Promise<void> {
  const query = new URLSearchParams({ prefix, limit: String(flags.limit ?? defaultKeyLimit) });
  const response = await client.json({ path: `${inspectKeysPath}?${query.toString()}` });
  // Safe because this is the response of our own endpoint.
  const { revision, count, keys } = response as {
    revision: number;
    count: number;
    keys: readonly InspectedKey[];
  };
  const entries = keys.map((key) => filterKeyFields(key, flags));
  const format = documentFormat(flags);
  if (format !== undefined) {
    process.stdout.write(formatDocument({ revision, count, keys: entries }, format));
    return;
  }
  const shownSuffix = count > keys.length ? `, ${keys.length} shown` : '';
  if (count === 0 && !prefix.startsWith('/'))
    process.stderr.write(`frontdesk: keys begin with /registry/, such as /registry/${prefix}\n`);
  process.stdout.write(
    `# revision ${revision}, ${count} ${count === 1 ? 'key' : 'keys'}${shownSuffix}\n`,
  );
  for (const key of entries) process.stdout.write(describeKey(key, flags));
}

async function showHistory(client: ApiClient, key: string, flags: Flags): Promise<void> {
  const query = new URLSearchParams({ history: key });
  const response = await client.json({ path: `${inspectKeysPath}?${query.toString()}` });
  // Safe because this is the response of our own endpoint.
  const { revision, compactRevision, events } = response as {
    revision: number;
    compactRevision: number;
    events: readonly { type: string; revision: number; kv?: InspectedKey }[];
  };
  const entries = events
    .slice(-(flags.limit ?? events.length))
    .map(({ kv, ...event }) =>
      kv === undefined ? event : { ...event, kv: filterKeyFields(kv, flags) },
    );
  const format = documentFormat(flags);
  if (format !== undefined) {
    const document = { key, revision, compactRevision, events: entries };
    process.stdout.write(formatDocument(document, format));
    return;
  }
  const name = printable(key);
  if (events.length === 0 && compactRevision === 0)
    throw new Error(
      `no history for key ${name}; frontdesk inspect --keys-only lists the existing keys`,
    );
  const shownSuffix =
    entries.length < events.length ? `; last ${entries.length} of ${events.length} changes` : '';
  process.stdout.write(
    `# ${name} at revision ${revision}; compacted up to ${compactRevision}${shownSuffix}\n`,
  );
  if (events.length === 0)
    process.stdout.write(
      `no changes since the compaction; frontdesk inspect ${name} shows the current value\n`,
    );
  for (const event of entries) {
    const value = 'kv' in event ? describeKey(event.kv, flags) : '';
    process.stdout.write(`${event.type} at revision ${event.revision}\n${value}`);
  }
}
