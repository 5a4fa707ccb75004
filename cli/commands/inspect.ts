// `frontdesk inspect` shows the store's keys and values, like `etcdctl get /registry --prefix`.
// --watch is in inspect-watch.ts, and --history in inspect-history.ts.
import type { ApiClient } from '../../client/api-client.ts';
import { parseClientArguments, type ClientArguments } from '../client/flags.ts';
import { allowBareHistoryFlag, showHistory } from './inspect-history.ts';
import { watchChanges } from './inspect-watch.ts';
import {
  describeKey,
  documentFormat,
  formatDocument,
  filterKeyFields,
  listValueNotes,
} from './inspect-format.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { summaryText } from '../output/summary-text.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { connect, type ClientHost } from '../client/host.ts';
import {
  adviseOnPrefix,
  readKeys,
  readKeySummary,
  selectKeys,
  type KeySelection,
} from './inspect-selection.ts';

type Flags = ClientArguments['flags'];

const defaultKeyLimit = 1000;

export async function inspect(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseClientArguments('inspect', allowBareHistoryFlag(argv));
  if (positionals.length > (positionals[0]?.includes('/') === true ? 1 : 2))
    throw new UsageError('inspect takes one prefix, or RESOURCE NAME');
  const client = await connect(host, flags);
  // The stored values include Secrets.
  if (flags['keys-only'] !== true) host.protectStdout?.();
  try {
    if (flags.history !== undefined) {
      await showHistory(client, { flags, positionals }, host);
      return 0;
    }
    const selection = await selectKeys(client, positionals, flags.namespace);
    if (flags.watch === true) await watchChanges(client, selection, flags, host);
    else if (host.screen.isTerminal && !selectsKeys(argv, positionals))
      await showSummary(client, host);
    else await showKeys(client, selection, flags, host);
    return 0;
  } finally {
    client.close();
  }
}

/** Every argument but the connection flags asks for individual keys. */
const selectsKeys = (argv: readonly string[], words: readonly string[]): boolean =>
  words.length > 0 ||
  argv.some((it) => it.startsWith('-') && !/^--(?:kubeconfig|context|as)\b/.test(it));

async function showSummary(client: ApiClient, host: ClientHost): Promise<void> {
  const summary = await readKeySummary(client);
  host.stdout(`${summaryText(summary)}\nShow keys and values with: frontdesk inspect PREFIX\n`);
}

async function showKeys(
  client: ApiClient,
  { prefix, isOneKey }: KeySelection,
  flags: Flags,
  host: ClientHost,
): Promise<void> {
  const limit = isOneKey ? 1 : (flags.limit ?? defaultKeyLimit);
  const { revision, ...found } = await readKeys(client, prefix, limit);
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
