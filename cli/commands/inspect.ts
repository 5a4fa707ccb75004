// `frontdesk inspect` shows the store's keys and values, like `etcdctl get /registry --prefix`.
// --watch is in inspect-watch.ts.
import type { ApiClient } from '../../client/api-client.js';
import { parseClientArguments, type ClientArguments } from '../client/flags.js';
import { watchChanges } from './inspect-watch.js';
import {
  describeKey,
  documentFormat,
  formatDocument,
  inspectKeysPath,
  filterKeyFields,
  listValueNotes,
  type InspectedKey,
} from './inspect-format.js';
import { printable } from '../../runtime/sanitize.js';
import { summaryText } from '../output/summary-text.js';
import type { KeySummary } from '../../apiserver/storage/key-summary.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { connect, type ClientHost } from '../client/host.js';
import { adviseOnPrefix, selectKeys, type KeySelection } from './inspect-selection.js';

type Flags = ClientArguments['flags'];

const defaultKeyLimit = 1000;

export async function inspect(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseClientArguments('inspect', argv);
  if (positionals.length > (positionals[0]?.includes('/') === true ? 1 : 2))
    throw new UsageError('inspect takes one prefix, or RESOURCE NAME');
  const client = await connect(host, flags);
  const selection = await selectKeys(client, positionals, flags.namespace);
  if (flags.namespace !== undefined && !selection.isOneKey)
    throw new UsageError('--namespace needs RESOURCE/NAME; a prefix contains its namespace');
  if (flags.history !== undefined) await showHistory(client, flags.history, flags, host);
  else if (flags.watch === true) await watchChanges(client, selection, flags, host);
  else if (host.screen.isTerminal && !selectsKeys(argv, positionals))
    await showSummary(client, host);
  else await showKeys(client, selection, flags, host);
  client.close();
  return 0;
}

/** Every argument but the connection flags asks for individual keys. */
const selectsKeys = (argv: readonly string[], words: readonly string[]): boolean =>
  words.length > 0 ||
  argv.some((it) => it.startsWith('-') && !/^--(?:kubeconfig|context|as)\b/.test(it));

async function showSummary(client: ApiClient, host: ClientHost): Promise<void> {
  // Safe because this is the response of our own endpoint.
  const summary = (await client.json({ path: `${inspectKeysPath}?summary=1` })) as KeySummary;
  host.stdout(`${summaryText(summary)}\nShow keys and values with: frontdesk inspect PREFIX\n`);
}

async function showKeys(
  client: ApiClient,
  { prefix, isOneKey }: KeySelection,
  flags: Flags,
  host: ClientHost,
): Promise<void> {
  const limit = isOneKey ? 1 : (flags.limit ?? defaultKeyLimit);
  const query = new URLSearchParams({ prefix, limit: String(limit) });
  const response = await client.json({ path: `${inspectKeysPath}?${query.toString()}` });
  // Safe because this is the response of our own endpoint.
  const { revision, ...found } = response as {
    revision: number;
    count: number;
    keys: readonly InspectedKey[];
  };
  const keys = found.keys.filter(({ key }) => !isOneKey || key === prefix);
  const count = isOneKey ? keys.length : found.count;
  for (const note of listValueNotes(keys, flags)) host.stderr(note);
  const entries = keys.map((key) => filterKeyFields(key, flags));
  const format = documentFormat(flags);
  if (format !== undefined) {
    host.stdout(formatDocument({ revision, count, keys: entries }, format));
    return;
  }
  const shownSuffix = count > keys.length ? `, ${keys.length} shown` : '';
  const advice = count === 0 ? await adviseOnPrefix(client, prefix) : undefined;
  if (advice !== undefined) host.stderr(`frontdesk: ${printable(advice)}\n`);
  host.stdout(`# revision ${revision}, ${count} ${count === 1 ? 'key' : 'keys'}${shownSuffix}\n`);
  for (const key of entries) host.stdout(describeKey(key, flags, host.screen));
}

async function showHistory(
  client: ApiClient,
  key: string,
  flags: Flags,
  host: ClientHost,
): Promise<void> {
  const query = new URLSearchParams({ history: key });
  const response = await client.json({ path: `${inspectKeysPath}?${query.toString()}` });
  // Safe because this is the response of our own endpoint.
  const { revision, compactRevision, events } = response as {
    revision: number;
    compactRevision: number;
    events: readonly { type: string; revision: number; kv?: InspectedKey }[];
  };
  const shown = events.slice(-(flags.limit ?? events.length));
  const values = shown.flatMap(({ kv }) => kv ?? []);
  for (const note of listValueNotes(values, flags)) host.stderr(note);
  const entries = shown.map(({ kv, ...event }) =>
    kv === undefined ? event : { ...event, kv: filterKeyFields(kv, flags) },
  );
  const format = documentFormat(flags);
  if (format !== undefined) {
    const document = { key, revision, compactRevision, events: entries };
    host.stdout(formatDocument(document, format));
    return;
  }
  const name = printable(key);
  if (events.length === 0 && compactRevision === 0)
    throw new Error(
      `no history for key ${name}; frontdesk inspect --keys-only lists the existing keys`,
    );
  const shownSuffix =
    entries.length < events.length ? `; last ${entries.length} of ${events.length} changes` : '';
  host.stdout(
    `# ${name} at revision ${revision}; compacted up to ${compactRevision}${shownSuffix}\n`,
  );
  if (events.length === 0)
    host.stdout(
      `no changes since the compaction; frontdesk inspect ${name} shows the current value\n`,
    );
  for (const event of entries) {
    const value = 'kv' in event ? describeKey(event.kv, flags, host.screen) : '';
    host.stdout(`${event.type} at revision ${event.revision}\n${value}`);
  }
}
