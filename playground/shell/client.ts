// The `frontdesk` and `kubectl` commands of the shell. They run the real client commands, with the
// shell's files and streams and the page's cluster as their host.
import { shells } from '../../apiserver/apimachinery/shells.js';
import { defaultRelease } from '../../apiserver/releases/release.js';
import { clientCommands } from '../../cli/client-commands.js';
import { reportError, reportWarning, type ClientHost } from '../../cli/client/host.js';
import { KubectlOnlyError } from '../../cli/client/kubectl-advice.js';
import { commandHelp } from '../../cli/command-help.js';
import { splitCommand } from '../../cli/command-name.js';
import { describeCommand, maxWidth } from '../../cli/commands/describe-command.js';
import { runControlCommand } from '../../cli/learn/control-commands.js';
import type { ClientConfig, ConfigOverrides } from '../../cluster/client/kubeconfig-loader.js';
import type { ClientTransport } from '../../cluster/client/transport.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import type { ControlCommand } from '../../console/events.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { didYouMean } from '../../runtime/suggest.js';
import { readAll } from './pipe.js';
import { requireStdin, type ProgramContext } from './program.js';
import type { ShellHost } from './types.js';

/** Only the path of this URL is used. */
const serverUrl = 'https://playground.invalid';
const liveConfig: ClientConfig = { cluster: { server: serverUrl }, user: {}, namespace: 'default' };

export const clientCommandNames = [
  ...Object.keys(clientCommands),
  'learn',
  'snapshot save',
  'version',
];

export class ClientProgram {
  readonly #cluster: ShellHost;
  /** The kubeconfigs that `at` has written, by the value of $KUBECONFIG that selects them. */
  readonly #kubeconfigs = new Map<string, ClientConfig>();

  constructor(cluster: ShellHost) {
    this.#cluster = cluster;
  }

  async run(
    name: ClientHost['name'],
    argv: readonly string[],
    context: ProgramContext,
  ): Promise<number> {
    const host = this.#createHost(name, context);
    try {
      return await this.#dispatch(argv, host, context);
    } catch (error) {
      const advice = '; the playground has only a part of kubectl';
      reportError(
        host,
        error instanceof KubectlOnlyError ? new Error(error.message + advice) : error,
      );
      return describeFailure(error).code;
    }
  }

  async #dispatch(
    argv: readonly string[],
    host: ClientHost,
    context: ProgramContext,
  ): Promise<number> {
    const [first = 'help', topic] = argv;
    if (['help', '--help', '-h'].includes(first)) return showHelp(topic, host);
    const [name, args] = splitCommand(first === '--version' ? ['version'] : argv);
    const ownArgs = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
    if (ownArgs.includes('--help') || ownArgs.includes('-h')) return showHelp(name, host);
    if (name === 'version') return showVersion(host);
    if (name === 'learn')
      return runControlCommand(args, host, (command) => this.#control(command, context));
    if (name !== 'snapshot') return (await findCommand(name).load())(args, host);
    const [subcommand, file, extra] = args;
    if (subcommand !== 'save' || file === undefined || extra !== undefined)
      throw new UsageError(`the playground has only ${snapshotUsage}`);
    const snapshot = await this.#cluster.saveSnapshot();
    context.files.write(file, snapshot);
    host.stdout(`Snapshot saved at ${file}\n`);
    return 0;
  }

  #control(command: ControlCommand, { files }: ProgramContext): Promise<string> {
    if (command.type === 'link') throw new UsageError('the console is already on this page');
    return command.type === 'restore'
      ? this.#cluster.restoreSnapshot(files.read(command.file), command.file)
      : this.#cluster.control(command);
  }

  #createHost(name: ClientHost['name'], context: ProgramContext): ClientHost {
    const { stdout, stderr, signal, files, variables, onProblem } = context;
    const current = variables.get('KUBECONFIG') ?? '';
    const host: ClientHost = {
      name,
      stdout,
      stderr,
      onProblem,
      screen: context.screen,
      shell: shells.posix,
      signal,
      manifests: {
        exists: (path) => files.has(path),
        read: (argument) => readManifests(argument, context),
        onWarning: (text) => {
          reportWarning(host, text);
        },
      },
      readFile: (path) => Promise.resolve(files.read(path)),
      listFiles: (path) => Promise.resolve(path === '.' ? files.names : undefined),
      kubeconfigs: {
        current,
        read: (path, overrides) => Promise.resolve(this.#readConfig(path ?? current, overrides)),
        writeTemporary: (config, contextName) => {
          this.#kubeconfigs.set(contextName, config);
          return Promise.resolve(contextName);
        },
        temporaryDirectoryOf: () => undefined,
      },
      connect: (config) => Promise.resolve(this.#connect(config)),
    };
    return host;
  }

  #readConfig(path: string, { context, as }: ConfigOverrides): ClientConfig {
    const config = path === '' ? liveConfig : this.#kubeconfigs.get(path);
    if (config === undefined || context !== undefined)
      throw new UsageError('the playground has one cluster, and takes no kubeconfig or context');
    return as === undefined ? config : { ...config, user: { as } };
  }

  #connect({ cluster, user }: ClientConfig): ClientTransport {
    const impersonation = user.as === undefined ? {} : { 'Impersonate-User': user.as };
    return {
      request: (request) =>
        this.#cluster.request({
          ...request,
          path: cluster.server.slice(serverUrl.length) + request.path,
          headers: { ...request.headers, ...impersonation },
        }),
      close: () => undefined,
    };
  }
}

const snapshotUsage = 'snapshot save FILE, and learn restore FILE to restore it';

function findCommand(name: string): (typeof clientCommands)[string] {
  const command = Object.hasOwn(clientCommands, name) ? clientCommands[name] : undefined;
  if (command !== undefined) return command;
  const available = clientCommandNames.join(', ');
  const hint =
    name === 'describe'
      ? '; use get -o yaml to see a whole object.'
      : didYouMean(name, clientCommandNames) || '.';
  throw new UsageError(
    `the playground has no command ${JSON.stringify(name)}${hint} It has: ${available}`,
  );
}

async function* readManifests(
  argument: string,
  context: ProgramContext,
): AsyncGenerator<[name: string, bytes: Uint8Array]> {
  const { files } = context;
  if (/^https?:\/\//.test(argument))
    throw new UsageError('the playground downloads nothing; paste the manifest into the editor');
  if (argument === '-') yield ['standard input', Buffer.from(await readAll(requireStdin(context)))];
  else if (argument !== '.') yield [argument, files.read(argument)];
  else
    for (const name of files.names)
      if (/\.(?:ya?ml|json)$/.test(name)) yield [name, files.read(name)];
}

async function showHelp(name: string | undefined, { stdout, screen }: ClientHost): Promise<number> {
  if (name === undefined) {
    for (const [each, { summary }] of Object.entries(clientCommands))
      stdout(`${each.padEnd(10)}${summary}\n`);
    stdout(`${'learn'.padEnd(10)}Kill, pause, slow down and heal members.\n`);
    stdout(`${'snapshot'.padEnd(10)}Save a snapshot of the store.\n`);
    stdout("\nfrontdesk help COMMAND shows a command's examples and flags.\n");
  } else if (name === 'learn') stdout(`${commandHelp.learn.details.replace(/^.*\n/, '')}\n`);
  else if (name === 'snapshot') stdout(`The playground has ${snapshotUsage}.\n`);
  else stdout(await describeCommand(name, findCommand(name), Math.min(screen.columns, maxWidth)));
  return 0;
}

function showVersion({ name, stdout }: ClientHost): number {
  if (name === 'kubectl')
    stdout("This is not the real kubectl. Here, it is another name for frontdesk's own client.\n");
  stdout(`frontdesk playground\nKubernetes API v${defaultRelease.name}.0\n`);
  return 0;
}
