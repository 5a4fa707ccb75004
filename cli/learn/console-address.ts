// Reaches the console of a running `frontdesk learn`. Its URL and session cookie are in a file next
// to $KUBECONFIG.
import { readFile, writeFile } from 'node:fs/promises';
import { request, type IncomingMessage } from 'node:http';
import { dirname, join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import type { ControlCommand } from '../../console/events.ts';
import { snapshot } from '../commands/snapshot.ts';

interface ConsoleAddress {
  readonly url: string;
  readonly cookie: string;
  readonly serverUrl: string;
  readonly etcdEndpoint: string;
}

const addressFile = (dir: string): string => join(dir, 'page.json');

/** The file is as sensitive as the admin kubeconfig next to it. */
export const writeConsoleAddress = (dir: string, address: ConsoleAddress): Promise<void> =>
  writeFile(addressFile(dir), JSON.stringify(address), { mode: 0o600 });

async function readConsoleAddress(): Promise<ConsoleAddress> {
  const file = addressFile(dirname(resolve(process.env['KUBECONFIG'] ?? '.')));
  try {
    // Safe because `writeConsoleAddress` wrote this file.
    return JSON.parse(await readFile(file, 'utf8')) as ConsoleAddress;
  } catch (cause) {
    const advice = 'set KUBECONFIG with the line that it printed';
    throw new Error(`cannot find a running frontdesk learn: ${advice}`, { cause });
  }
}

/** Resolves to the console's confirmation. */
export async function sendToConsole(command: ControlCommand): Promise<string> {
  const { url, cookie } = await readConsoleAddress();
  // The console's process has another working directory.
  const sent = command.type === 'restore' ? { ...command, file: resolve(command.file) } : command;
  const headers = { 'Content-Type': 'application/json', Cookie: cookie };
  const response = await new Promise<IncomingMessage>((onResponse, onError) => {
    // With NODE_USE_ENV_PROXY, fetch() and the global agent would send the cookie to a proxy.
    request(new URL('commands', url), { method: 'POST', headers, agent: false }, onResponse)
      .on('error', onError)
      .end(JSON.stringify(sent));
  }).catch((cause: unknown) => {
    throw new Error('frontdesk learn is no longer running', { cause });
  });
  // Safe because the console's confirmations and errors have this shape.
  const { message } = (await json(response)) as { message: string };
  if (response.statusCode !== 200) throw new Error(message);
  return message;
}

export const readServerUrl = async (): Promise<string> => (await readConsoleAddress()).serverUrl;

/** Saves a snapshot of this cluster, even if $ETCDCTL_ENDPOINTS names another. */
export async function saveSnapshot(file: string): Promise<void> {
  const { etcdEndpoint } = await readConsoleAddress();
  await snapshot(['save', file, `--endpoints=${etcdEndpoint}`]);
}
