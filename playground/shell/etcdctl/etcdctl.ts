// The `etcdctl` command of the shell. It finds the subcommand, and applies the global flags.
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.js';
import { describeFlags } from '../../../cluster/flags/parser/help.js';
import { durationIn, list } from '../../../cluster/flags/parser/value-parsers.js';
import { errorMessage } from '../../../runtime/error-message.js';
import { parseArguments } from '../../../runtime/flag-parser.js';
import { didYouMean } from '../../../runtime/suggest.js';
import { defaultEndpoint } from '../../cluster/etcd-protocol.js';
import type { ProgramContext } from '../program.js';
import type { ShellHost } from '../types.js';
import { EtcdClient } from './client.js';
import { commands, type EtcdctlCommand } from './commands.js';
import { EtcdctlError, exitCodes } from './errors.js';
import { formats } from './output.js';

const maxTimeoutMs = 86_400_000;
const maxHelpColumns = 100;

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
};

/** The words of a subcommand can be told from the values of flags only with all flags at hand. */
const allFlags = {
  ...Object.fromEntries([...commands.values()].flatMap(({ flags }) => Object.entries(flags))),
  ...globalFlags,
};

/** The first words of the commands that only the real etcdctl has. */
const otherCommands = [
  ...['alarm', 'auth', 'check', 'defrag', 'elect', 'endpoint', 'lease', 'lock', 'make-mirror'],
  ...['member', 'move-leader', 'role', 'snapshot', 'user'],
];

const commandList = [...commands.keys()].join(', ');

export async function etcdctl(
  host: Pick<ShellHost, 'callEtcd'>,
  argv: readonly string[],
  context: ProgramContext,
): Promise<number> {
  try {
    return await dispatch(host, argv, context);
  } catch (error) {
    context.signal.throwIfAborted();
    context.stderr(`Error: ${errorMessage(error)}\n`);
    return error instanceof EtcdctlError ? error.exitCode : exitCodes.error;
  }
}

async function dispatch(
  host: Pick<ShellHost, 'callEtcd'>,
  argv: readonly string[],
  context: ProgramContext,
): Promise<number> {
  const ownArgs = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  const isHelpFlag = (word: string): boolean => word === '--help' || word === '-h';
  if (argv[0] === undefined || argv[0] === 'help') return showHelp(argv.slice(1), context);
  if (ownArgs.some(isHelpFlag))
    return showHelp(
      argv.filter((it) => !it.startsWith('-')),
      context,
    );
  if (argv[0] === 'version') {
    context.stdout(`This is not the real etcdctl. It has: ${commandList}\n`);
    return 0;
  }
  rejectUnavailable(ownArgs);
  const [name, command] = findCommand(parseArguments(allFlags, argv).positionals);
  const variables = Object.fromEntries(context.variables);
  const table = { ...command.flags, ...globalFlags };
  const { flags, positionals } = parseArguments(table, argv, variables, 'ETCDCTL_');
  const format = formats.find((each) => each === flags['write-out']);
  if (format === undefined) throw new EtcdctlError('badFeature', 'unsupported output format');
  if (format === 'table' && !command.hasTable)
    throw new EtcdctlError('badFeature', 'table not supported as output format');
  const { endpoints = [], 'command-timeout': timeoutMs = 0 } = flags;
  return command.run(
    { flags, positionals: positionals.slice(name.split(' ').length) },
    {
      ...context,
      client: new EtcdClient(host, { endpoints, timeoutMs, signal: context.signal }),
      output: {
        format,
        isHex: flags.hex === true,
        printsOnlyValues: false,
        maxTableWidth: context.screen.isTerminal ? context.screen.columns : Infinity,
      },
    },
  );
}

/** Explains what tutorials use and the page lacks, before its flags are reported as unknown. */
function rejectUnavailable(args: readonly string[]): void {
  const flag = args.find((word) => /^--(?:cacert|cert|key|user|password)(?:=|$)/.test(word));
  if (flag !== undefined)
    throw new Error(`the playground has no TLS or users; leave out ${flag.replace(/=.*/s, '')}`);
  if (args.some((word) => /^--lease(?:=|$)/.test(word))) throw needsLocalCluster('--lease');
  if (args[0] === 'snapshot' && args[1] === 'restore')
    throw new Error('to restore a snapshot in the playground, type: frontdesk learn restore FILE');
}

const needsLocalCluster = (subject: string): Error =>
  new Error(`${subject} needs the real etcdctl, and a local cluster from \`frontdesk learn\``);

function findCommand(words: readonly string[]): [name: string, command: EtcdctlCommand] {
  // etcdctl accepts a prefix of a command's name, and etcd's documentation uses this one.
  const [first = ''] = words[0] === 'compact' ? ['compaction'] : words;
  const firstTwo = words.slice(0, 2).join(' ');
  const found = [...commands].find(([name]) => name === first || name === firstTwo);
  if (found !== undefined) return found;
  if (otherCommands.includes(first)) throw needsLocalCluster(`"${firstTwo}"`);
  const hint = didYouMean(first, [...commands.keys()]) || '.';
  throw new Error(`unknown command "${first}" for "etcdctl"${hint} It has: ${commandList}`);
}

function showHelp(words: readonly string[], { stdout, screen }: ProgramContext): number {
  if (words.length === 0) {
    for (const [name, { summary }] of commands) stdout(`${name.padEnd(17)}${summary}\n`);
    stdout("\netcdctl help COMMAND shows a command's flags.\n");
    return 0;
  }
  const [name, { usage, summary, flags }] = findCommand(words);
  const width = Math.min(screen.columns, maxHelpColumns);
  stdout(`etcdctl ${name} ${usage}\n  ${summary}\n\nFlags:\n`);
  stdout(`${describeFlags({ ...flags, ...globalFlags }, width)}\n`);
  return 0;
}
