// The `etcdctl` and `etcdutl` commands of the shell. This finds the subcommand, and applies the
// global flags.
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { describeFlags } from '../../../cluster/flags/parser/help.ts';
import { durationIn, list } from '../../../cluster/flags/parser/value-parsers.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { parseArguments } from '../../../runtime/options/flag-parser.ts';
import { didYouMean } from '../../../runtime/text/suggest.ts';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { clusterVersion, etcdVersion } from '../../../store/etcd-server/version.ts';
import { defaultEndpoint } from '../../cluster/etcd-protocol.ts';
import type { ProgramContext } from '../program.ts';
import type { ShellHost } from '../types.ts';
import { EtcdClient } from './client.ts';
import type { EtcdctlCommand, RunProgram } from './command.ts';
import { commands } from './commands.ts';
import { EtcdctlError, exitCodes } from './errors.ts';
import { parseKeyRange } from './operations.ts';
import { formats } from './output.ts';

const maxTimeoutMs = 86_400_000;
const maxHelpColumns = 100;

/** Tutorials are written for members that require TLS. */
const connectionFlags = {
  cacert: textFlag('FILE', 'Not needed, because the playground has no TLS.'),
  cert: textFlag('FILE', 'Not needed.'),
  key: textFlag('FILE', 'Not needed.'),
  'insecure-skip-tls-verify': switchFlag('Not needed.'),
  'insecure-transport': switchFlag('Not needed.'),
  'dial-timeout': textFlag('DURATION', 'Not needed, because a member that is down fails at once.'),
};

const globalFlags = {
  endpoints: {
    ...textFlag('LIST', 'Members to ask, such as member-2. The default leads to the leader.'),
    default: defaultEndpoint,
    isRepeated: true,
    parse: list,
  },
  'write-out': {
    ...textFlag('FORMAT', `Output format: ${formats.join(', ')}.`),
    shorthand: 'w',
    default: 'simple',
  },
  hex: switchFlag('Print keys and values in hexadecimal.'),
  'command-timeout': {
    ...textFlag('DURATION', 'Time to wait for a response.'),
    default: '5s',
    parse: durationIn(0, maxTimeoutMs),
  },
  ...connectionFlags,
};

/** The words of a subcommand can be told from the values of flags only with all flags at hand. */
const allFlags = {
  ...Object.fromEntries([...commands.values()].flatMap(({ flags }) => Object.entries(flags))),
  ...globalFlags,
};

/** The first words of the commands that only the real etcdctl has. */
const otherCommands = ['auth', 'check', 'downgrade', 'make-mirror', 'member', 'role', 'user'];

/** The commands of etcd's API version 2, which Kubernetes does not use, with their successors. */
const version2Commands = new Map([
  ['ls', 'get / --prefix --keys-only'],
  ['set', 'put KEY VALUE'],
  ['rm', 'del KEY'],
  ['cluster-health', 'endpoint health --cluster'],
  ['backup', 'snapshot save FILE'],
]);

type ProgramName = 'etcdctl' | 'etcdutl';
type Commands = ReadonlyMap<string, EtcdctlCommand>;

/** Since etcd 3.6, only etcdutl reads snapshot files. The exam's answers use both programs. */
const commandsOf = (program: string): Commands =>
  program === 'etcdutl'
    ? new Map([...commands].filter(([name]) => /^snapshot (?:status|restore)$/.test(name)))
    : commands;

export class Etcdctl {
  readonly #host: ShellHost;
  readonly #runProgram: RunProgram;
  #hasExplainedTls = false;

  constructor(host: ShellHost, runProgram: RunProgram) {
    this.#runProgram = runProgram;
    this.#host = host;
  }

  async run(
    program: ProgramName,
    argv: readonly string[],
    context: ProgramContext,
  ): Promise<number> {
    try {
      return await this.#dispatch(program, argv, context);
    } catch (error) {
      context.signal.throwIfAborted();
      context.stderr(`Error: ${errorMessage(error)}\n`);
      return error instanceof EtcdctlError ? error.exitCode : exitCodes.error;
    }
  }

  /** Returns commands, flags or keys for the last word. The first word is the program's name. */
  async complete(
    [program = '', ...argv]: readonly string[],
    { signal }: ProgramContext,
  ): Promise<string[]> {
    const current = argv.pop() ?? '';
    const typed = parseArguments(allFlags, argv)
      .positionals.map((word) => `${word} `)
      .join('');
    const own = [...commandsOf(program)];
    const [, command] = own.find(([name]) => typed.startsWith(`${name} `)) ?? [];
    if (current.startsWith('-'))
      return Object.keys({ ...command?.flags, ...globalFlags }).map((name) => `--${name}`);
    if (command === undefined)
      return own
        .filter(([name]) => name.startsWith(typed))
        .map(([name]) => name.slice(typed.length).replace(/ .*/, ''));
    if (!command.usage.startsWith('KEY')) return [];
    const client = new EtcdClient(this.#host, {
      endpoints: [defaultEndpoint],
      timeoutMs: maxTimeoutMs,
      signal,
    });
    const range = parseKeyRange('get', [current], { prefix: true });
    const { kvs = [] } = await client.call('range', {
      ...range,
      keysOnly: true,
      linearizable: false,
    });
    // Keys complete like paths, one segment at a time.
    return kvs.map(({ key = new Uint8Array(0) }) => {
      const text = decodeUtf8(key);
      return text.slice(0, text.indexOf('/', current.length) + 1 || undefined);
    });
  }

  async #dispatch(
    program: ProgramName,
    argv: readonly string[],
    context: ProgramContext,
  ): Promise<number> {
    const ownArgs = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
    const isHelpFlag = (word: string): boolean => word === '--help' || word === '-h';
    if (argv[0] === undefined || argv[0] === 'help')
      return showHelp(program, argv.slice(1), context);
    if (ownArgs.some(isHelpFlag))
      return showHelp(
        program,
        argv.filter((it) => !it.startsWith('-')),
        context,
      );
    if (argv[0] === '--version') return showVersion(program, context);
    rejectUnavailable(ownArgs);
    const words = parseArguments(allFlags, argv).positionals;
    if (words[0] === 'version') return showVersion(program, context);
    const [name, command] = findCommand(program, words);
    const variables = Object.fromEntries(context.variables);
    const table = { ...command.flags, ...globalFlags };
    const { flags, positionals } = parseArguments(table, argv, variables, 'ETCDCTL_');
    const format = formats.find((each) => each === flags['write-out']);
    if (format === undefined) throw new EtcdctlError('badFeature', 'unsupported output format');
    if (format === 'table' && !command.hasTable)
      throw new EtcdctlError('badFeature', 'table not supported as output format');
    if ((flags.cacert ?? flags.cert ?? flags.key) !== undefined && !this.#hasExplainedTls) {
      this.#hasExplainedTls = true;
      context.stderr(
        'Note: a real cluster needs these certificates. The playground does not read them.\n',
      );
    }
    const { endpoints = [], 'command-timeout': timeoutMs = 0 } = flags;
    return command.run(
      { flags, positionals: positionals.slice(name.split(' ').length) },
      {
        ...context,
        host: this.#host,
        runProgram: this.#runProgram,
        client: new EtcdClient(this.#host, { endpoints, timeoutMs, signal: context.signal }),
        output: {
          format,
          isHex: flags.hex === true,
          printsOnlyValues: false,
          maxTableWidth: context.screen.isTerminal ? context.screen.columns : Infinity,
        },
      },
    );
  }
}

/** Explains what tutorials use and the page lacks, before its flags are reported as unknown. */
function rejectUnavailable(args: readonly string[]): void {
  const flag = args.find((word) => /^--(?:user|password)(?:=|$)/.test(word));
  if (flag !== undefined)
    throw new Error(`the playground has no users; leave out ${flag.replace(/=.*/s, '')}`);
  if (args.some((word) => /^--(?:ca|cert|key)-file(?:=|$)/.test(word)))
    throw new Error(
      '--ca-file, --cert-file and --key-file belong to API version 2; leave them out',
    );
  // The shell drops an empty variable, so the flag would take the command as its value.
  const afterEndpoints = args.find((_word, index) => args[index - 1] === '--endpoints');
  const takesCommand = [...commands.keys()].some((name) => name.split(' ')[0] === afterEndpoints);
  if (takesCommand || args.includes('--endpoints='))
    throw new Error('--endpoints has no value; leave it out, or set its variable to member-1');
}

const needsLocalCluster = (subject: string): Error =>
  new Error(`${subject} needs the real etcdctl, and a local cluster from \`frontdesk learn\``);

function findCommand(
  program: ProgramName,
  words: readonly string[],
): [name: string, command: EtcdctlCommand] {
  // etcdctl accepts a prefix of a command's name, and etcd's documentation uses this one.
  const [first = ''] = words[0] === 'compact' ? ['compaction'] : words;
  const firstTwo = words.slice(0, 2).join(' ');
  const [found] = [...commands].filter(([name]) => name === first || name === firstTwo);
  const names = [...commandsOf(program).keys()];
  if (found !== undefined && names.includes(found[0])) return found;
  if (found !== undefined)
    throw new Error(`${program} only reads snapshots; type: etcdctl ${found[0]}`);
  if (otherCommands.includes(first)) throw needsLocalCluster(`"${firstTwo}"`);
  const successor = version2Commands.get(first);
  if (successor !== undefined)
    throw new Error(`"${first}" belongs to API version 2; type: etcdctl ${successor}`);
  const typed = names.some((name) => name.startsWith(`${first} `)) ? firstTwo : first;
  const hint = didYouMean(typed, names) || '.';
  throw new Error(`unknown command "${typed}" for "${program}"${hint} It has: ${names.join(', ')}`);
}

function showVersion(program: ProgramName, { stdout, stderr }: ProgramContext): number {
  stdout(
    `${program} version: ${etcdVersion}\nAPI version: ${clusterVersion.replace(/\.0$/, '')}\n`,
  );
  stderr(`Note: this is not the real ${program}. To see its commands, type: ${program} help\n`);
  return 0;
}

function showHelp(
  program: ProgramName,
  words: readonly string[],
  { stdout, screen }: ProgramContext,
): number {
  if (words.length === 0) {
    for (const [name, { summary }] of commandsOf(program)) stdout(`${name.padEnd(18)}${summary}\n`);
    stdout(`\n${program} help COMMAND shows a command's flags.\n`);
    return 0;
  }
  const [name, { usage, summary, flags }] = findCommand(program, words);
  const width = Math.min(screen.columns, maxHelpColumns);
  stdout(`${program} ${name} ${usage}\n  ${summary}\n\nFlags:\n`);
  stdout(`${describeFlags({ ...flags, ...globalFlags }, width)}\n`);
  return 0;
}
