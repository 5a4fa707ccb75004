// Subcommands such as `frontdesk learn kill leader`, which send a control command to a running
// `frontdesk learn`. Its console URL and session cookie are read from a file next to $KUBECONFIG.
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../../apiserver/flags/config.js';
import type { Fault, Order } from '../../apiserver/console/events.js';

interface Page {
  readonly url: string;
  readonly cookie: string;
}

const pageFile = (folder: string): string => join(folder, 'page.json');

/** The file is as sensitive as the admin kubeconfig next to it. */
export const tellWhereThePageIs = (folder: string, page: Page): Promise<void> =>
  writeFile(pageFile(folder), JSON.stringify(page), { mode: 0o600 });

const fault =
  (kind: Fault) =>
  (member: string): Order => ({ type: 'fault', member, fault: kind });

interface Verb {
  /** The kind of arguments. The command is sent once per argument, or once if it takes none. */
  readonly takes: 'members' | 'file' | 'nothing';
  readonly order: (word: string) => Order;
}

const verbs: Readonly<Record<string, Verb>> = {
  kill: { takes: 'members', order: fault('kill') },
  pause: { takes: 'members', order: fault('pause') },
  'cut-off': { takes: 'members', order: fault('cut off') },
  'slow-disk': { takes: 'members', order: fault('slow disk') },
  heal: { takes: 'members', order: (member) => ({ type: 'mend', member }) },
  compact: { takes: 'nothing', order: () => ({ type: 'compact', revision: 0 }) },
  restore: { takes: 'file', order: (file) => ({ type: 'restore', file: resolve(file) }) },
};

const usage = `expected one of ${Object.keys(verbs).join(', ')}`;
const wanted = {
  members: 'specify a member: leader, follower, member-1, …',
  file: 'specify one snapshot file',
  nothing: 'compact takes no arguments',
} as const;

export async function giveOrders([first = '', ...words]: readonly string[]): Promise<number> {
  // `mend` is an alias of `heal`.
  const name = first === 'mend' ? 'heal' : first;
  const verb = Object.hasOwn(verbs, name) ? verbs[name] : undefined;
  if (verb === undefined) throw new UsageError(usage);
  const given = words.length === 0 && name === 'heal' ? ['all'] : words;
  const isRight = { members: given.length > 0, file: given.length === 1, nothing: !given.length };
  if (!isRight[verb.takes]) throw new UsageError(wanted[verb.takes]);
  const page = await findPage();
  for (const word of verb.takes === 'nothing' ? [''] : given) await give(page, verb.order(word));
  return 0;
}

async function findPage(): Promise<Page> {
  const file = pageFile(dirname(resolve(process.env['KUBECONFIG'] ?? '.')));
  try {
    // Safe because `writeConsoleAddress` wrote this file.
    return JSON.parse(await readFile(file, 'utf8')) as Page;
  } catch (cause) {
    const advice = 'run the export KUBECONFIG line that it printed';
    throw new Error(`cannot find a running frontdesk learn: ${advice}`, { cause });
  }
}

async function give({ url, cookie }: Page, order: Order): Promise<void> {
  const headers = { 'Content-Type': 'application/json', Cookie: cookie };
  const asked = { method: 'POST', headers, body: JSON.stringify(order) };
  const answer = await fetch(new URL('orders', url), asked).catch((cause: unknown) => {
    throw new Error('frontdesk learn is no longer running', { cause });
  });
  if (answer.ok) return;
  // Safe because the console's error responses have this shape.
  const { message } = (await answer.json()) as { message: string };
  throw new Error(message);
}
