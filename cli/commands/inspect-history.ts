// `frontdesk inspect --history` shows the revisions of one key that have not been compacted.
import type { ApiClient } from '../../client/api-client.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { ClientArguments } from '../client/flags.ts';
import { reportWarning, type ClientHost } from '../client/host.ts';
import {
  describeKey,
  documentFormat,
  filterKeyFields,
  formatDocument,
  inspectKeysPath,
  listValueNotes,
  type InspectedKey,
} from './inspect-format.ts';
import { findObject, listPrefixes, readKeys } from './inspect-selection.ts';

interface HistoryResponse {
  readonly revision: number;
  readonly compactRevision: number;
  readonly events: readonly { type: string; revision: number; kv?: InspectedKey }[];
}

interface KeyHistory extends HistoryResponse {
  readonly key: string;
  /** Whether the key has a value or any retained revision. */
  readonly isKnown: boolean;
}

const listKeysAdvice = 'frontdesk inspect --keys-only lists the existing keys';

/** Gives the flag an empty value if it has none, as in `inspect deploy/web --history`. */
export const allowBareHistoryFlag = (argv: readonly string[]): string[] =>
  argv.map((word, index) =>
    word === '--history' && (argv[index + 1]?.startsWith('-') ?? true) ? '--history=' : word,
  );

export async function showHistory(
  client: ApiClient,
  args: ClientArguments,
  host: ClientHost,
): Promise<void> {
  const { flags } = args;
  const subject = subjectOf(args);
  const history = await findHistory(client, subject, flags.namespace);
  const ignored = args.positionals.filter((word) => !subject.includes(word));
  if (ignored.length > 0)
    reportWarning(host, `--history shows one key, and ignores ${printable(ignored.join(' '))}`);
  if (flags.watch === true) reportWarning(host, '--watch has no effect with --history');
  const { key, revision, compactRevision, events } = history;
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
  // A script that reads the history of a deleted key must not start to fail after a compaction.
  const mayBeCompactedKey = compactRevision > 0 && key === subject[0];
  if (!history.isKnown && !mayBeCompactedKey) {
    const since =
      compactRevision === 0 ? '' : ` since the compaction at revision ${compactRevision}`;
    throw new Error(`no history for key ${name}${since}; ${listKeysAdvice}`);
  }
  const shownSuffix =
    entries.length < events.length ? `; last ${entries.length} of ${events.length} changes` : '';
  host.stdout(
    `# ${name} at revision ${revision}; compacted up to ${compactRevision}${shownSuffix}\n`,
  );
  if (events.length === 0) {
    const state = history.isKnown
      ? `frontdesk inspect ${name} shows the current value`
      : `the key does not exist; ${listKeysAdvice}`;
    host.stdout(`no changes since the compaction; ${state}\n`);
  }
  for (const event of entries) {
    const value = 'kv' in event ? describeKey(event.kv, flags, host.screen) : '';
    host.stdout(`${event.type} at revision ${event.revision}\n${value}`);
  }
}

/** Returns the words that name the key or the object. */
function subjectOf({ flags: { history = '' }, positionals }: ClientArguments): readonly string[] {
  if (history === '') return positionals;
  const words = [history, ...positionals];
  // Only `--history RESOURCE NAME` continues in an argument. Otherwise, the flag overrides a prefix.
  return words.some((word) => word.includes('/')) ? [history] : words;
}

/** As in `selectKeys`, a key that a client of the etcd API wrote comes before an object's name. */
async function findHistory(
  client: ApiClient,
  words: readonly string[],
  namespace: string | undefined,
): Promise<KeyHistory> {
  const [first = ''] = words;
  if (first === '') throw new UsageError('--history needs a key or RESOURCE/NAME');
  const object = await findObject(client, words, namespace);
  if (object === undefined) return readHistory(client, first);
  const [usual, ...others] = listPrefixes(object.resource);
  const literal = words.length === 1 && namespace === undefined ? [first] : [];
  // After the deletion of a resource's last object, only the history tells which prefix it had.
  for (const key of [...literal, ...others.map((prefix) => prefix + object.path)]) {
    const history = await readHistory(client, key);
    if (history.isKnown) return history;
  }
  return readHistory(client, usual + object.path);
}

async function readHistory(client: ApiClient, key: string): Promise<KeyHistory> {
  const path = `${inspectKeysPath}?${new URLSearchParams({ history: key }).toString()}`;
  // Safe because this is the response of our own endpoint.
  const response = (await client.json({ path })) as HistoryResponse;
  const isKnown =
    response.events.length > 0 || (await readKeys(client, key, 1)).keys[0]?.key === key;
  return { ...response, key, isKnown };
}
