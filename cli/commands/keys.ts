// `frontdesk keys status|encrypt|replace` shows and changes the keys that a cluster manages.
import { createInterface } from 'node:readline/promises';
import type { KeyCommand, KeyProgress } from '../../apiserver/http/endpoints/key-types.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { parseArguments, UsageError } from '../../runtime/options/flag-parser.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { sleep, systemClock } from '../../runtime/time/clock.ts';
import { clientFlags } from '../client/flags.ts';
import { StoreClient } from '../client/store-client.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import { describeKeptFiles, describeReplacement, formatKeyStatus } from './keys-format.ts';

const { kubeconfig } = clientFlags;
const output = {
  ...textFlag('FORMAT', 'Output format of status: table or json.'),
  shorthand: 'o',
  parse: oneOf('table', 'json'),
};
const yes = switchFlag('Replace the keys without asking.');

export const keysFlags = { kubeconfig, output, yes };

export const flagsBySubcommand = {
  status: { kubeconfig, output },
  encrypt: { kubeconfig },
  replace: { kubeconfig, yes },
};

const detailIntervalMs = 2000;
const reconnectIntervalMs = 500;
/** A member that has crashed is usually back by then, or a load balancer has chosen another. */
const maxReconnectMs = 20_000;

export async function keys(argv: readonly string[]): Promise<number> {
  const [subcommand, args] = chooseSubcommand('keys', flagsBySubcommand, argv);
  await { status, encrypt, replace }[subcommand](args);
  return 0;
}

const print = (...lines: readonly string[]): void => {
  for (const line of lines) process.stdout.write(`${printable(line)}\n`);
};

async function status(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.status, argv);
  if (positionals.length > 0) throw new UsageError('keys status takes no arguments');
  const keyStatus = await new StoreClient(flags.kubeconfig).keyStatus();
  const text =
    flags.output === 'json'
      ? JSON.stringify(keyStatus, undefined, 2)
      : formatKeyStatus(keyStatus, systemClock.now());
  process.stdout.write(`${text}\n`);
}

async function encrypt(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.encrypt, argv);
  if (positionals.length > 0) throw new UsageError('keys encrypt takes no arguments');
  const result = await runToEnd(new StoreClient(flags.kubeconfig), 'encrypt', []);
  print(
    'Every Secret is encrypted with a new key. Delete your own earlier backups once you have a new one.',
    ...describeKeptFiles(result),
  );
}

async function replace(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.replace, argv);
  if (positionals.length > 0) throw new UsageError('keys replace takes no arguments');
  const client = new StoreClient(flags.kubeconfig);
  const before = await client.keyStatus();
  const memberIds = before.members.map(({ id }) => id);
  await client.checkKeyReplacement(memberIds);
  print(...describeReplacement(before));
  if (flags.yes !== true) await confirm();
  const result = await runToEnd(client, 'replace', memberIds);
  print(
    'The earlier certificates and tokens are invalid. Each member has written a new kubeconfig.',
    'For what an attacker can have left behind, see "Replace a compromised key" in docs/reference/security.md',
    ...describeKeptFiles(result),
  );
}

async function confirm(): Promise<void> {
  if (!process.stdin.isTTY) throw new UsageError('nothing was changed. To confirm, add --yes');
  using prompt = createInterface({ input: process.stdin, output: process.stdout });
  // Ctrl-C and Ctrl-D reject.
  const answer = await prompt.question('Replace the keys? [y/N] ').catch(() => '');
  if (!/^y(?:es)?$/i.test(answer.trim())) throw new Error('nothing was changed');
}

/** Each new connection reads the kubeconfig again, which a member rewrites in `keys replace`. */
async function runToEnd(
  client: StoreClient,
  command: KeyCommand,
  memberIds: readonly string[],
): Promise<KeyProgress> {
  const printer = new ProgressPrinter();
  let failure = 'the connection has ended';
  const onError = (error: unknown): void => {
    // A request that has shown no progress was refused, or may not have arrived.
    if (printer.last === undefined) throw error;
    failure = describeFailure(error).line;
  };
  await client.runKeyCommand(command, memberIds, printer.show).catch(onError);
  while (printer.last?.running !== null) {
    if (printer.last === undefined) throw new Error(`${failure}. Repeat the command`);
    if (systemClock.monotonic() - printer.lastAtMs > maxReconnectMs)
      throw new Error(
        `cannot follow the progress: ${failure}\nThe cluster goes on. To see whether it has finished, ` +
          "run frontdesk keys status with the kubeconfig in a member's data directory",
      );
    await keepProcessAlive(sleep(systemClock, reconnectIntervalMs));
    await client.followKeyCommand(printer.show).catch(onError);
  }
  return printer.last;
}

/** Prints each step, and the details of one that takes long. */
class ProgressPrinter {
  last: KeyProgress | undefined;
  lastAtMs = 0;
  #printedDetail = '';
  #printedAtMs = 0;

  readonly show = (progress: KeyProgress): void => {
    const { running } = progress;
    const isNewStep = running?.step !== this.last?.running?.step;
    this.last = progress;
    this.lastAtMs = systemClock.monotonic();
    if (running === null) return;
    const isDue = this.lastAtMs - this.#printedAtMs >= detailIntervalMs;
    const hasNewDetail = running.detail !== '' && running.detail !== this.#printedDetail;
    if (!isNewStep && !(isDue && hasNewDetail)) return;
    print(isNewStep ? running.step : `  ${running.detail}`);
    this.#printedDetail = isNewStep ? '' : running.detail;
    this.#printedAtMs = this.lastAtMs;
  };
}
