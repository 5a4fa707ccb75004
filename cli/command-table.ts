// The table of commands, used for dispatch, help and shell completion. A command's module is
// imported only when it is needed.
import type { FlagTable } from '../runtime/options/flag-parser.ts';
import { clientCommands, type RunClientCommand } from './client-commands.ts';
import type { Command, RunCommand } from './command.ts';
import { helpOf } from './help-of.ts';

const serverFlags = async (): Promise<FlagTable> =>
  (await import('../cluster/flags/config.ts')).flags;

function withLocalHost(command: Command<RunClientCommand>): Command {
  const load = async (): Promise<RunCommand> => {
    const run = await command.load();
    const { createLocalHost } = await import('./client/local-host.ts');
    return (argv) => run(argv, createLocalHost());
  };
  return { ...command, load, bundle: 'client-commands' };
}

export const commands: Readonly<Record<string, Command>> = {
  serve: {
    group: 'Run a server',
    usage: '[FLAGS]',
    summary: 'Run the Kubernetes API server with its built-in store (default).',
    help: helpOf('serve'),
    load: async () => (await import('./commands/serve.ts')).serve,
    flags: serverFlags,
    envPrefix: 'FRONTDESK',
  },
  learn: {
    group: 'Learn how state is stored',
    usage: '[FLAGS] | SUBCOMMAND',
    summary: 'Run a local cluster with a web console that shows how it works.',
    help: helpOf('learn'),
    load: async () => (await import('./learn/learn.ts')).learn,
    flags: async () => (await import('./learn/flags.ts')).learnFlags,
  },
  try: {
    group: 'Find bugs',
    usage: '[PATH...] [-f FILE|DIR|-] [-o json|junit] [FLAGS] [-- COMMAND]',
    summary: 'Install and upgrade in a simulated cluster, and report what would break.',
    help: async () => (await import('./try/help.ts')).tryHelp,
    load: async () => (await import('./try/try.ts')).tryWorkloads,
    flags: async () => (await import('./try/flags.ts')).tryFlags,
  },
  'test-controller': {
    group: 'Find bugs',
    usage: '[-f FILE|DIR] --sample FILE... | --scenario FILE [FLAGS] -- COMMAND',
    summary: 'Find bugs in a controller by running it under crashes and API faults.',
    help: async () => (await import('./test-controller/help.ts')).testControllerHelp,
    load: async () => (await import('./test-controller/test-controller.ts')).testController,
    flags: async () => (await import('./test-controller/flags.ts')).testControllerFlags,
  },
  validate: {
    group: 'Validate and apply manifests',
    usage: 'PATH... | -k DIR [FLAGS]',
    summary: "Check manifests with the API server's rules, without a cluster.",
    help: async () => (await import('./validate/flags.ts')).validateHelp,
    load: async () => (await import('./validate/validate.ts')).validate,
    flags: async () => (await import('./validate/flags.ts')).validateFlags,
    bundle: 'validate',
  },
  lsp: {
    group: 'Validate and apply manifests',
    usage: '[FLAGS]',
    summary: "Show validate's errors and quick fixes in an editor, as a language server.",
    help: async () => (await import('./lsp/flags.ts')).lspHelp,
    load: async () => (await import('./lsp/lsp.ts')).lsp,
    flags: async () => (await import('./lsp/flags.ts')).lspFlags,
    bundle: 'lsp',
  },
  ...Object.fromEntries(
    Object.entries(clientCommands).map(([name, command]) => [name, withLocalHost(command)]),
  ),
  open: {
    group: 'Learn how state is stored',
    usage: 'PATH [FLAGS]',
    summary: 'Serve an etcd snapshot or data directory as a read-only Kubernetes API.',
    help: helpOf('open'),
    load: async () => (await import('./commands/open.ts')).open,
    flags: async () => (await import('./commands/open-flags.ts')).openFlags,
  },
  snapshot: {
    group: 'Learn how state is stored',
    usage: 'save|status|restore FILE | key [FLAGS]',
    summary: 'Save, inspect or restore a snapshot, or create a recovery key.',
    help: helpOf('snapshot'),
    load: async () => (await import('./commands/snapshot.ts')).snapshot,
    flags: async () => (await import('./commands/snapshot-flags.ts')).snapshotFlags,
    subcommands: async () => (await import('./commands/snapshot-flags.ts')).flagsBySubcommand,
  },
  member: {
    group: 'Run a server',
    usage: 'list | token | remove NAME [FLAGS]',
    summary: "List a cluster's members, remove one, or create a token to join.",
    help: helpOf('member'),
    load: async () => (await import('./commands/member.ts')).member,
    flags: async () => (await import('./commands/member.ts')).flagsBySubcommand.list,
    subcommands: async () => (await import('./commands/member.ts')).flagsBySubcommand,
  },
  keys: {
    group: 'Run a server',
    usage: 'status | encrypt | replace [FLAGS]',
    summary: "Show a cluster's keys, encrypt its Secrets, or replace leaked keys.",
    help: helpOf('keys'),
    load: async () => (await import('./commands/keys.ts')).keys,
    flags: async () => (await import('./commands/keys.ts')).keysFlags,
    subcommands: async () => (await import('./commands/keys.ts')).flagsBySubcommand,
  },
  recover: {
    group: 'Run a server',
    usage: '[--data-dir DIR] [--from SNAPSHOT] [--recovery-key FILE] [--force]',
    summary: 'Make a stopped server a new cluster, from its own data or a snapshot.',
    help: helpOf('recover'),
    load: async () => (await import('./commands/recover.ts')).recover,
    flags: async () => (await import('./commands/recover.ts')).recoverFlags,
  },
  etcd: {
    group: 'Run a server',
    usage: '[FLAGS]',
    summary: "Run only the store, with etcd's API and flags.",
    help: helpOf('etcd'),
    load: async () => (await import('./etcd/etcd.ts')).etcd,
    flags: async () => (await import('./etcd/settings.ts')).allFlags,
    envPrefix: 'ETCD',
  },
  apiserver: {
    group: 'Run a server',
    usage: '--etcd-servers URL,... [FLAGS]',
    summary: 'Run only the API server, backed by an external etcd.',
    help: helpOf('apiserver'),
    load: async () => (await import('./commands/apiserver.ts')).apiserver,
    flags: serverFlags,
    envPrefix: 'FRONTDESK',
  },
  'kube-apiserver': {
    group: 'Run a server',
    usage: '--etcd-servers URL,... [FLAGS]',
    summary: 'Run as a stand-in for kube-apiserver, with its flags and no data directory.',
    help: helpOf('kube-apiserver'),
    load: async () => (await import('./kube-apiserver/kube-apiserver.ts')).kubeApiserver,
    flags: async () => (await import('./kube-apiserver/flags.ts')).kubeApiserverFlags,
  },
  'envtest-assets': {
    group: 'Set up other tools',
    usage: '[DIR]',
    summary: "Set up Go's envtest: KUBEBUILDER_ASSETS=$(frontdesk envtest-assets).",
    help: helpOf('envtest-assets'),
    load: async () => {
      const { envtestAssets } = await import('./envtest/assets.ts');
      return (argv) => envtestAssets(commands, argv);
    },
    flags: async () => (await import('./envtest/assets.ts')).envtestAssetsFlags,
  },
  kubeconfig: {
    group: 'Set up other tools',
    usage: '[--data-dir DIR] [--token TOKEN]',
    summary: 'Print the admin kubeconfig, or build one from a token or certificate.',
    help: helpOf('kubeconfig'),
    load: async () => (await import('./commands/kubeconfig.ts')).kubeconfig,
    flags: async () => (await import('./commands/kubeconfig.ts')).kubeconfigFlags,
  },
  completion: {
    group: 'Set up other tools',
    usage: 'bash|zsh|fish',
    summary: 'Print a shell completion script.',
    help: helpOf('completion'),
    load: async () => {
      const { completion } = await import('./commands/completion.ts');
      return (argv) => completion(commands, argv);
    },
    flags: () => Promise.resolve({}),
    subcommands: () => Promise.resolve({ bash: {}, zsh: {}, fish: {} }),
  },
  version: {
    group: 'Set up other tools',
    usage: '',
    summary: 'Print the frontdesk version, the Kubernetes API version and the commit.',
    help: helpOf('version'),
    load: async () => (await import('./commands/version.ts')).version,
    flags: () => Promise.resolve({}),
    bundle: 'overview',
  },
};
