// The commands: what they do, how they are called, and where they live. Dispatch (main.ts), help and shell completion read
// this table; a command's module is loaded when it is asked for.
import type { FlagTable } from '../apiserver/flags/parser/parse.js';

export type Run = (argv: readonly string[]) => Promise<number>;

export interface Command {
  /** What follows the name on the command line. */
  readonly usage: string;
  readonly does: string;
  readonly load: () => Promise<Run>;
  /** Of a command with verbs: all of theirs. */
  readonly flags: () => Promise<FlagTable>;
  /** Also read from the environment: PREFIX_NAME. */
  readonly variables?: string;
  /** Commands of the command, each with flags of its own. */
  readonly verbs?: () => Promise<Readonly<Record<string, FlagTable>>>;
}

const serverFlags = async (): Promise<FlagTable> =>
  (await import('../apiserver/flags/config.js')).flags;

const clientFlags =
  (command: ClientCommand): Command['flags'] =>
  async () =>
    (await import('./client/flags.js')).flagsOf(command);

type ClientCommand = 'apply' | 'get' | 'delete' | 'watch' | 'inspect' | 'at' | 'log' | 'blame';

export const commands: Readonly<Record<string, Command>> = {
  serve: {
    usage: '[FLAGS]',
    does: 'run a server: the Kubernetes API and its store (the default)',
    load: async () => (await import('./commands/serve.js')).serve,
    flags: serverFlags,
    variables: 'FRONTDESK',
  },
  learn: {
    usage: '[FLAGS] | kill|pause|cut-off|slow-disk|mend MEMBER | compact | restore FILE',
    does: 'run a cluster on this machine and see inside it, on a page in your browser',
    load: async () => (await import('./learn/learn.js')).learn,
    flags: async () => (await import('./learn/flags.js')).learnFlags,
  },
  apply: {
    usage: '-f FILE|DIR|- [-R] [-n NAMESPACE] [--dry-run=server]',
    does: 'create or change what manifests describe',
    load: async () => (await import('./commands/apply.js')).apply,
    flags: clientFlags('apply'),
  },
  get: {
    usage: 'RESOURCE [NAME] [-n NAMESPACE|-A] [-l LABELS] [-w] [-o FORM]',
    does: 'show objects; -w follows them',
    load: async () => (await import('./commands/get.js')).get,
    flags: clientFlags('get'),
  },
  delete: {
    usage: 'RESOURCE NAME... | -f FILE|DIR|- [-n NAMESPACE]',
    does: 'delete objects',
    load: async () => (await import('./commands/delete.js')).deleteObjects,
    flags: clientFlags('delete'),
  },
  watch: {
    usage: 'RESOURCE [NAME] [-n NAMESPACE|-A] [-l LABELS] [-o FORM]',
    does: 'follow objects, with what happened to each',
    load: async () => (await import('./commands/get.js')).watch,
    flags: clientFlags('watch'),
  },
  inspect: {
    usage: '[PREFIX] [--watch] [--history KEY]',
    does: "show the store's keys and revisions; --watch: what changes in them",
    load: async () => (await import('./commands/inspect.js')).inspect,
    flags: clientFlags('inspect'),
  },
  at: {
    usage: 'REVISION|10m|14:30|now',
    does: 'show kubectl the cluster as it was: eval "$(frontdesk at 1234)"; now: back again',
    load: async () => (await import('./history/at.js')).at,
    flags: clientFlags('at'),
  },
  log: {
    usage: 'KIND/NAME [-n NAMESPACE] [--limit N] [--reverse]',
    does: 'tell what became of an object: what changed, when, and by whom',
    load: async () => (await import('./history/log.js')).log,
    flags: clientFlags('log'),
  },
  blame: {
    usage: 'KIND/NAME [-n NAMESPACE]',
    does: 'show an object with who set each line, when, and in which revision',
    load: async () => (await import('./history/blame.js')).blame,
    flags: clientFlags('blame'),
  },
  open: {
    usage: 'PATH [FLAGS]',
    does: 'serve an etcd snapshot or data directory as a read-only Kubernetes API',
    load: async () => (await import('./commands/open.js')).open,
    flags: async () => (await import('./commands/open-flags.js')).openFlags,
  },
  snapshot: {
    usage: 'save|status|restore FILE [FLAGS]',
    does: 'back up and restore a store',
    load: async () => (await import('./commands/snapshot.js')).snapshot,
    flags: async () => (await import('./commands/snapshot-flags.js')).snapshotFlags,
    verbs: async () => (await import('./commands/snapshot-flags.js')).flagsOfVerbs,
  },
  etcd: {
    usage: '[FLAGS]',
    does: "run the store alone, with etcd's API and flags",
    load: async () => (await import('./etcd/etcd.js')).etcd,
    flags: async () => (await import('./etcd/settings.js')).allFlags,
    variables: 'ETCD',
  },
  apiserver: {
    usage: '--etcd-servers URL,... [FLAGS]',
    does: 'run the API server alone, over an etcd',
    load: async () => (await import('./commands/apiserver.js')).apiserver,
    flags: serverFlags,
    variables: 'FRONTDESK',
  },
  'kube-apiserver': {
    usage: '--etcd-servers URL,... [FLAGS]',
    does: "the same with kube-apiserver's flags alone, and no folder of its own",
    load: async () => (await import('./kube-apiserver/kube-apiserver.js')).kubeApiserver,
    flags: async () => (await import('./kube-apiserver/flags.js')).kubeApiserverFlags,
  },
  'envtest-assets': {
    usage: '[DIR]',
    does: "make the folder for Go's envtest: KUBEBUILDER_ASSETS=$(frontdesk envtest-assets)",
    load: async () => (await import('./envtest/assets.js')).envtestAssets,
    flags: () => Promise.resolve({}),
  },
  kubeconfig: {
    usage: '[--data-dir DIR] [--token TOKEN]',
    does: "print the admin's kubeconfig, or one for whoever has a token or certificate",
    load: async () => (await import('./commands/kubeconfig.js')).kubeconfig,
    flags: async () => (await import('./commands/kubeconfig.js')).kubeconfigFlags,
  },
  completion: {
    usage: 'bash|zsh|fish',
    does: 'print the completion script of a shell',
    load: async () => {
      const { completion } = await import('./commands/completion.js');
      return (argv) => completion(commands, argv);
    },
    flags: () => Promise.resolve({}),
    verbs: () => Promise.resolve({ bash: {}, zsh: {}, fish: {} }),
  },
  version: {
    usage: '',
    does: 'print versions',
    load: async () => (await import('./commands/version.js')).version,
    flags: () => Promise.resolve({}),
  },
};
