// Determines which command a command line invokes.
import { flagNameOf, includesFlag, kubectlFlags } from './kubectl-names.ts';

const serverCommands: readonly (string | undefined)[] = [
  'serve',
  'apiserver',
  'kube-apiserver',
  'etcd',
];

const historyFlags = ['--history=', '--keys-only', '--limit=', '--reverse', '--shell='];
const watchFlags = ['--resource-version=', '--show-resource-version'];
const clientFlags = [...Object.values(kubectlFlags).flat(), ...historyFlags, ...watchFlags];

/** Returns the command name and its arguments. Without a name, the default is `serve`. */
export function splitCommand(argv: readonly string[]): readonly [string, readonly string[]] {
  const [name = 'serve', args] = splitFirstWord(argv);
  return [name, args];
}

/** Takes a command or a subcommand out of the arguments. Only client flags can precede it. */
export function splitFirstWord(
  argv: readonly string[],
): readonly [string | undefined, readonly string[]] {
  let index = 0;
  // A flag that is listed with `=` takes a value, which is the next word unless it is attached.
  while (includesFlag(clientFlags, flagNameOf(argv[index] ?? '')))
    index += clientFlags.includes(`${argv[index] ?? ''}=`) ? 2 : 1;
  const name = argv[index] ?? '';
  if (name === '' || name.startsWith('-')) return [undefined, argv];
  return [name, [...argv.slice(0, index), ...argv.slice(index + 1)]];
}

export function asksForHelp(args: readonly string[]): boolean {
  return ownArguments(args).some((word) => word === '--help' || word === '-h');
}

/** The arguments after `--` belong to another program. */
export const ownArguments = (args: readonly string[]): readonly string[] =>
  args.includes('--') ? args.slice(0, args.indexOf('--')) : args;

export const isServerCommand = (argv: readonly string[]): boolean =>
  serverCommands.includes(splitCommand(argv)[0]);

/** The completion scripts run `frontdesk completion __arguments LINE`, and discard its errors. */
export const argumentsRequest = '__arguments';
