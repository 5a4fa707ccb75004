// The `frontdesk` and `kubectl` commands of the shell. They run the real client commands, with the
// shell's files and streams and the page's cluster as their host.
import { posix } from 'node:path';
import { shells } from '../../runtime/shell/shells.ts';
import { defaultRelease } from '../../apiserver/releases/release.ts';
import { clientCommands } from '../../cli/client-commands.ts';
import { reportError, reportWarning, type ClientHost } from '../../cli/client/host.ts';
import { KubectlOnlyError } from '../../cli/client/kubectl-only-error.ts';
import { commandHelp } from '../../cli/command-help.ts';
import { splitCommand } from '../../cli/command-name.ts';
import { completeArgument, completeSyntax } from '../../cli/commands/complete-argument.ts';
import { describeCommand, maxWidth } from '../../cli/commands/describe-command.ts';
import { kubectlCommands } from '../../cli/kubectl-names.ts';
import { runControlCommand } from '../../cli/learn/control-commands.ts';
import type { ClientConfig, ConfigOverrides } from '../../client/transport/kubeconfig-loader.ts';
import type { ClientTransport } from '../../client/transport/transport.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import type { ControlCommand } from '../../console/events.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { defaultEndpoint } from '../cluster/etcd-protocol.ts';
import { adminKubeconfigPath, adviseOnEtcdPod } from './etcd-pod.ts';
import type { Files } from './files.ts';
import { replaceGoTemplate } from './go-template.ts';
import { readAll } from './pipe.ts';
import { requireStdin, type ProgramContext } from './program.ts';
import type { EditText, HttpRequest, ShellHost } from './types.ts';

/** Only the path of this URL is used. */
const serverUrl = 'https://playground.invalid';
const liveConfig: ClientConfig = { cluster: { server: serverUrl }, user: {}, namespace: 'default' };

const clientCommandNames = [...Object.keys(clientCommands), 'learn', 'snapshot save', 'version'];

const controllersAdvice = 'To start the controllers, type: frontdesk learn start-controllers';
const imageNote =
  'Note: no image is pulled here, so even a missing one starts. To make the pull fail, use kubectl edit to give the Pod template the annotation frontdesk.test/behavior: image-pull-error\n';
const draftFile = 'edited.yaml';

/** Matches a request that changes a workload, which has no effect until a controller acts on it. */
const changesWorkload = ({ method, path }: HttpRequest): boolean =>
  ['POST', 'PUT', 'PATCH'].includes(method) &&
  /^\/apis\/(?:apps|batch)\//.test(path) &&
  !path.includes('dryRun=');

function setsImage(argv: readonly string[]): boolean {
  const [name, args] = splitCommand(argv);
  return name === 'set' && args.includes('image');
}

export class ClientProgram {
  readonly #cluster: ShellHost;
  readonly #editText: EditText;
  /** The kubeconfigs that `at` has written, by the value of $KUBECONFIG that selects them. */
  readonly #kubeconfigs = new Map<string, ClientConfig>();

  constructor(cluster: ShellHost, editText: EditText) {
    this.#editText = editText;
    this.#cluster = cluster;
  }

  async run(
    name: ClientHost['name'],
    argv: readonly string[],
    context: ProgramContext,
  ): Promise<number> {
    const accepted: HttpRequest[] = [];
    const host = this.#createHost(name, context, (request) => accepted.push(request));
    try {
      const exitCode = await this.#dispatch(argv, host, context);
      if (accepted.some(changesWorkload) && !(await this.#cluster.areControllersRunning()))
        host.stderr(`Note: no Pods change yet. ${controllersAdvice}\n`);
      if (accepted.some(changesWorkload) && setsImage(argv)) host.stderr(imageNote);
      host.stderr(adviseOnEtcdPod(argv, exitCode));
      return exitCode;
    } catch (error) {
      const isKubectlOnly = error instanceof KubectlOnlyError;
      reportError(host, isKubectlOnly ? new Error(`${error.message}; ${adviseOn(argv)}`) : error);
      const { code } = describeFailure(error);
      host.stderr(adviseOnEtcdPod(argv, code));
      return code;
    }
  }

  /** Returns the words that can complete a command line, which starts with the program's name. */
  async complete(line: string, context: ProgramContext): Promise<string[]> {
    const fixed = await completeSyntax(clientCommands, line);
    if (fixed.length > 0) return fixed;
    const host = this.#createHost('frontdesk', context, () => undefined);
    return completeArgument(clientCommands, line, host);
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
      return runControlCommand(args, host, {
        send: (command) => this.#control(command, context),
        readServerUrl: () => Promise.resolve(serverUrl),
        writeFile: (file, text) => {
          context.files.write(file, text);
        },
        saveSnapshot: (file) => this.#saveSnapshot(file, context),
      });
    if (name === 'get') return (await findCommand(name).load())(replaceGoTemplate(args), host);
    if (name !== 'snapshot') return (await findCommand(name).load())(args, host);
    const [subcommand, file, extra] = args;
    if (subcommand !== 'save' || file === undefined || extra !== undefined)
      throw new UsageError(`the playground has only ${snapshotUsage}`);
    await this.#saveSnapshot(file, context);
    return 0;
  }

  async #saveSnapshot(file: string, context: ProgramContext): Promise<void> {
    const call = { endpoints: [defaultEndpoint], method: 'snapshot', request: undefined } as const;
    for await (const snapshot of this.#cluster.callEtcd(call, context.signal))
      context.files.write(file, snapshot);
    context.stdout(`Snapshot saved at ${file}\n`);
  }

  #control(command: ControlCommand, { files }: ProgramContext): Promise<string> {
    if (command.type === 'link') throw new UsageError('the console is already on this page');
    return command.type === 'restore'
      ? this.#cluster.restoreSnapshot(files.read(command.file), command.file)
      : this.#cluster.control(command);
  }

  /** @param onAccepted Receives each request that succeeds. */
  #createHost(
    name: ClientHost['name'],
    context: ProgramContext,
    onAccepted: (request: HttpRequest) => void,
  ): ClientHost {
    const { stdout, stderr, signal, files, variables, onProblem } = context;
    const current = variables.get('KUBECONFIG') ?? '';
    const host: ClientHost = {
      name,
      stdout,
      stderr,
      onProblem,
      screen: context.screen,
      // After Apply, the editor marks the mistakes, so the terminal needs no excerpts.
      ...(onProblem === undefined && { errorScreen: context.screen }),
      shell: shells.posix,
      signal,
      manifests: {
        exists: (path) => files.has(path),
        rejectsLostContent: true,
        read: (argument, isRecursive) => readManifests(argument, isRecursive, context),
        onWarning: (text, diagnostic) => {
          reportWarning(host, text, diagnostic);
        },
      },
      renderKustomization: () =>
        Promise.reject(
          new UsageError('the playground has no kustomize; use -f with the manifests'),
        ),
      readFile: (path) => Promise.resolve(files.read(path)),
      listFiles: (path) =>
        Promise.resolve(files.isDirectory(path) ? filesIn(path, files) : undefined),
      kubeconfigs: {
        current,
        findLocal: () => '',
        read: (path, overrides) => Promise.resolve(this.#readConfig(path ?? current, overrides)),
        readCurrentContext: (path = current) =>
          Promise.resolve(this.#readConfig(path, {}) === liveConfig ? 'frontdesk' : path),
        writeTemporary: (config, contextName) => {
          this.#kubeconfigs.set(contextName, config);
          return Promise.resolve(contextName);
        },
        temporaryDirectoryOf: () => undefined,
      },
      connect: (config) => Promise.resolve(this.#connect(config, onAccepted)),
      openEditor: () =>
        Promise.resolve({
          edit: async (text, title) => {
            stderr(`${title} is open in the editor. Press Save or Cancel there.\n`);
            return Buffer.from(await this.#editText(text, title, signal));
          },
          saveDraft: (text) => {
            files.write(draftFile, text);
            return Promise.resolve(draftFile);
          },
        }),
      controllersAdvice,
    };
    return host;
  }

  #readConfig(path: string, { context, as }: ConfigOverrides): ClientConfig {
    const config =
      path === '' || path === adminKubeconfigPath ? liveConfig : this.#kubeconfigs.get(path);
    if (config === undefined || context !== undefined)
      throw new UsageError('the playground has one cluster, and takes no kubeconfig or context');
    return as === undefined ? config : { ...config, user: { as } };
  }

  #connect(
    { cluster, user }: ClientConfig,
    onAccepted: (request: HttpRequest) => void,
  ): ClientTransport {
    const impersonation = user.as === undefined ? {} : { 'Impersonate-User': user.as };
    return {
      request: async (request) => {
        const response = await this.#cluster.request({
          ...request,
          path: cluster.server.slice(serverUrl.length) + request.path,
          headers: { ...request.headers, ...impersonation },
        });
        if (response.code < 400) onAccepted(request);
        return response;
      },
      close: () => undefined,
    };
  }
}

const snapshotUsage = 'snapshot save FILE; etcdutl has snapshot status and snapshot restore';

function findCommand(name: string): (typeof clientCommands)[string] {
  const command = Object.hasOwn(clientCommands, name) ? clientCommands[name] : undefined;
  if (command !== undefined) return command;
  const problem = `the playground has no command ${JSON.stringify(name)}`;
  if (kubectlCommands.includes(name)) throw new KubectlOnlyError(problem);
  const hint = didYouMean(name, clientCommandNames) || '.';
  throw new UsageError(`${problem}${hint} It has: ${clientCommandNames.join(', ')}`);
}

/** The advice for a command line that the client cannot run. The first match counts. */
const alternatives: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [
    /^(?:attach|cp|debug|exec|port-forward|proxy|top)\b/,
    "it needs the real kubectl and real containers, and the playground's Pods are simulated",
  ],
  [/^config use(?:-context)?\b/, 'skip this step, because there is only one cluster'],
  [/go-template|--template/, "use jsonpath here, as in -o jsonpath='{.items[*].metadata.name}'"],
  [/^rollout\b.* (?:pause|resume)\b/, 'set spec.paused with kubectl edit or kubectl patch here'],
  [/^set\b(?!.* image\b)/, 'use kubectl edit here'],
  [/^(?:autoscale|create)\b/, 'write its manifest in the editor, and press Apply'],
];

function adviseOn(argv: readonly string[]): string {
  const line = splitCommand(argv).flat().join(' ');
  const [, advice = 'this needs the real kubectl, and a local cluster from `frontdesk learn`'] =
    alternatives.find(([pattern]) => pattern.test(line)) ?? [];
  return advice;
}

async function* readManifests(
  argument: string,
  isRecursive: boolean,
  context: ProgramContext,
): AsyncGenerator<[name: string, bytes: Uint8Array]> {
  const { files } = context;
  if (/^https?:\/\//.test(argument))
    throw new UsageError('the playground downloads nothing; paste the manifest into the editor');
  if (argument === '-') yield ['standard input', Buffer.from(await readAll(requireStdin(context)))];
  else if (!files.isDirectory(argument)) yield [argument, files.read(argument)];
  else
    for (const name of files.list(argument)) {
      const path = posix.join(argument, name);
      if (files.isDirectory(path)) {
        if (isRecursive) yield* readManifests(path, isRecursive, context);
      } else if (/\.(?:ya?ml|json)$/.test(name)) yield [path, files.read(path)];
    }
}

const filesIn = (directory: string, files: Files): string[] =>
  files.list(directory).filter((name) => files.has(`${directory}/${name}`));

async function showHelp(name: string | undefined, { stdout, screen }: ClientHost): Promise<number> {
  if (name === undefined) {
    for (const [each, { summary }] of Object.entries(clientCommands))
      stdout(`${each.padEnd(15)}${summary}\n`);
    stdout(`${'learn'.padEnd(15)}Kill, pause, slow down and heal members.\n`);
    stdout(`${'snapshot'.padEnd(15)}Save a snapshot of the store.\n`);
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
