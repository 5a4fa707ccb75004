// Subcommands such as `frontdesk learn kill leader`, which send a control command to a running
// `frontdesk learn`. Its console URL and session cookie are read from a file next to $KUBECONFIG.
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../../apiserver/flags/config.js';
import type { Fault, ControlCommand } from '../../apiserver/console/events.js';

interface ConsoleAddress {
  readonly url: string;
  readonly cookie: string;
}

const addressFile = (dir: string): string => join(dir, 'page.json');

/** The file is as sensitive as the admin kubeconfig next to it. */
export const writeConsoleAddress = (dir: string, address: ConsoleAddress): Promise<void> =>
  writeFile(addressFile(dir), JSON.stringify(address), { mode: 0o600 });

const fault =
  (kind: Fault) =>
  (member: string): ControlCommand => ({ type: 'fault', member, fault: kind });

interface Subcommand {
  /** The kind of arguments. The command is sent once per argument, or once if it takes none. */
  readonly takes: 'members' | 'file' | 'nothing';
  readonly command: (word: string) => ControlCommand;
}

const subcommands: Readonly<Record<string, Subcommand>> = {
  kill: { takes: 'members', command: fault('kill') },
  pause: { takes: 'members', command: fault('pause') },
  'cut-off': { takes: 'members', command: fault('cut off') },
  'slow-disk': { takes: 'members', command: fault('slow disk') },
  heal: { takes: 'members', command: (member) => ({ type: 'heal', member }) },
  compact: { takes: 'nothing', command: () => ({ type: 'compact', revision: 0 }) },
  restore: { takes: 'file', command: (file) => ({ type: 'restore', file: resolve(file) }) },
};

const usage = `expected one of ${Object.keys(subcommands).join(', ')}`;
const argumentErrors = {
  members: 'specify a member: leader, follower, member-1, …',
  file: 'specify one snapshot file',
  nothing: 'compact takes no arguments',
} as const;

export async function runControlCommand([
  first = '',
  ...words
]: readonly string[]): Promise<number> {
  // `mend` is an alias of `heal`.
  const name = first === 'mend' ? 'heal' : first;
  const subcommand = Object.hasOwn(subcommands, name) ? subcommands[name] : undefined;
  if (subcommand === undefined) throw new UsageError(usage);
  const args = words.length === 0 && name === 'heal' ? ['all'] : words;
  const isValid = { members: args.length > 0, file: args.length === 1, nothing: !args.length };
  if (!isValid[subcommand.takes]) throw new UsageError(argumentErrors[subcommand.takes]);
  const address = await readConsoleAddress();
  for (const word of subcommand.takes === 'nothing' ? [''] : args)
    await sendCommand(address, subcommand.command(word));
  return 0;
}

async function readConsoleAddress(): Promise<ConsoleAddress> {
  const file = addressFile(dirname(resolve(process.env['KUBECONFIG'] ?? '.')));
  try {
    // Safe because `writeConsoleAddress` wrote this file.
    return JSON.parse(await readFile(file, 'utf8')) as ConsoleAddress;
  } catch (cause) {
    const advice = 'run the export KUBECONFIG line that it printed';
    throw new Error(`cannot find a running frontdesk learn: ${advice}`, { cause });
  }
}

async function sendCommand(
  { url, cookie }: ConsoleAddress,
  command: ControlCommand,
): Promise<void> {
  const headers = { 'Content-Type': 'application/json', Cookie: cookie };
  const request = { method: 'POST', headers, body: JSON.stringify(command) };
  const response = await fetch(new URL('commands', url), request).catch((cause: unknown) => {
    throw new Error('frontdesk learn is no longer running', { cause });
  });
  if (response.ok) return;
  // Safe because the console's error responses have this shape.
  const { message } = (await response.json()) as { message: string };
  throw new Error(message);
}
