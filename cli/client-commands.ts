// The part of the command table that talks to a server. These commands use only their host, so the
// playground runs them too.
import type { ClientCommand } from './client/flags.js';
import type { ClientHost } from './client/host.js';
import type { writeFlags as writeFlagTables } from './client/write-flags.js';
import type { Command } from './command.js';
import { helpOf } from './help-of.js';

export type RunClientCommand = (argv: readonly string[], host: ClientHost) => Promise<number>;

const clientFlags =
  (command: ClientCommand): Command['flags'] =>
  async () =>
    (await import('./client/flags.js')).flagsForCommand(command);

const writeFlags =
  (command: keyof typeof writeFlagTables): Command['flags'] =>
  async () =>
    (await import('./client/write-flags.js')).writeFlags[command];

export const clientCommands: Readonly<Record<string, Command<RunClientCommand>>> = {
  apply: {
    group: 'Work with objects',
    usage: '-f FILE|DIR|- [-R] [-n NAMESPACE] [--dry-run=server]',
    summary: 'Create or update objects from manifests.',
    help: helpOf('apply'),
    load: async () => (await import('./commands/apply.js')).apply,
    flags: clientFlags('apply'),
  },
  get: {
    group: 'Work with objects',
    usage: 'RESOURCE [NAME] | -f FILE|DIR|- [-n NAMESPACE|-A] [-l LABELS] [-w] [-o FORMAT]',
    summary: 'Display objects, and watch them with -w.',
    help: helpOf('get'),
    load: async () => (await import('./commands/get.js')).get,
    flags: clientFlags('get'),
  },
  delete: {
    group: 'Work with objects',
    usage: 'RESOURCE NAME... | RESOURCE -l LABELS|--all | -f FILE|DIR|- [-n NAMESPACE]',
    summary: 'Delete objects by name, by selector or from manifests.',
    help: helpOf('delete'),
    load: async () => (await import('./commands/delete.js')).deleteObjects,
    flags: clientFlags('delete'),
  },
  watch: {
    group: 'Work with objects',
    usage: 'RESOURCE [NAME] [-n NAMESPACE|-A] [-l LABELS] [-o FORMAT]',
    summary: 'Watch objects and print the type of each event.',
    help: helpOf('watch'),
    load: async () => (await import('./commands/get.js')).watch,
    flags: clientFlags('watch'),
  },
  create: {
    group: 'As in kubectl',
    usage: 'KIND NAME [FLAGS] | -f FILE|DIR|-',
    summary: 'Create an object from flags, or objects from manifests.',
    help: helpOf('create'),
    load: async () => (await import('./commands/create.js')).create,
    flags: writeFlags('create'),
  },
  run: {
    group: 'As in kubectl',
    usage: 'NAME --image IMAGE [FLAGS] [-- ARGUMENT...]',
    summary: 'Create a Pod with one container.',
    help: helpOf('run'),
    load: async () => (await import('./commands/create.js')).run,
    flags: writeFlags('run'),
  },
  label: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME... KEY=VALUE... [KEY-...] [--overwrite]',
    summary: 'Add, change or remove labels.',
    help: helpOf('label'),
    load: async () => (await import('./commands/label.js')).label,
    flags: writeFlags('label'),
  },
  patch: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME -p PATCH [--type strategic|merge|json]',
    summary: 'Change some fields of an object.',
    help: helpOf('patch'),
    load: async () => (await import('./commands/patch.js')).patch,
    flags: writeFlags('patch'),
  },
  replace: {
    group: 'As in kubectl',
    usage: '-f FILE|DIR|-',
    summary: 'Replace objects with their manifests.',
    help: helpOf('replace'),
    load: async () => (await import('./commands/replace.js')).replace,
    flags: writeFlags('replace'),
  },
  scale: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME... --replicas COUNT',
    summary: 'Set the number of replicas of a workload.',
    help: helpOf('scale'),
    load: async () => (await import('./commands/patch.js')).scale,
    flags: writeFlags('scale'),
  },
  annotate: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME... KEY=VALUE... [KEY-...] [--overwrite]',
    summary: 'Add, change or remove annotations.',
    help: helpOf('annotate'),
    load: async () => (await import('./commands/label.js')).annotate,
    flags: writeFlags('annotate'),
  },
  expose: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME [--port PORT] [--target-port PORT] [--type TYPE]',
    summary: 'Create a Service for a Pod or a workload.',
    help: helpOf('expose'),
    load: async () => (await import('./commands/expose.js')).expose,
    flags: async () => (await import('./commands/expose.js')).exposeFlags,
  },
  set: {
    group: 'As in kubectl',
    usage: 'image RESOURCE NAME CONTAINER=IMAGE...',
    summary: 'Change the images of a Pod or a workload.',
    help: helpOf('set'),
    load: async () => (await import('./commands/set-image.js')).set,
    flags: async () => (await import('./commands/set-image.js')).setFlags.image,
    subcommands: async () => (await import('./commands/set-image.js')).setFlags,
  },
  edit: {
    group: 'As in kubectl',
    usage: 'RESOURCE NAME',
    summary: 'Change an object in an editor.',
    help: helpOf('edit'),
    load: async () => (await import('./commands/edit.js')).edit,
    flags: async () => (await import('./commands/edit.js')).editFlags,
  },
  rollout: {
    group: 'As in kubectl',
    usage: 'status|history|undo|restart RESOURCE NAME',
    summary: 'Follow, list, undo or restart the rollouts of a workload.',
    help: helpOf('rollout'),
    load: async () => (await import('./rollout/rollout.js')).rollout,
    flags: async () => (await import('./rollout/rollout.js')).allRolloutFlags,
    subcommands: async () => (await import('./rollout/rollout.js')).rolloutFlags,
  },
  wait: {
    group: 'As in kubectl',
    usage: '--for CONDITION RESOURCE NAME... | RESOURCE -l LABELS | -f FILE|DIR|-',
    summary: 'Wait until objects meet a condition, exist or are gone.',
    help: helpOf('wait'),
    load: async () => (await import('./commands/wait.js')).wait,
    flags: async () => (await import('./commands/wait.js')).waitFlags,
  },
  diff: {
    group: 'As in kubectl',
    usage: '-f FILE|DIR|-',
    summary: 'Show what apply would change.',
    help: helpOf('diff'),
    load: async () => (await import('./commands/diff.js')).diff,
    flags: async () => (await import('./commands/diff.js')).diffFlags,
  },
  describe: {
    group: 'As in kubectl',
    usage: 'RESOURCE [NAME...] [-n NAMESPACE|-A] [-l LABELS]',
    summary: 'Show objects with what they own and their Events.',
    help: helpOf('describe'),
    load: async () => (await import('./commands/describe.js')).describe,
    flags: async () => (await import('./commands/describe.js')).describeFlags,
  },
  logs: {
    group: 'As in kubectl',
    usage: 'POD|TYPE/NAME|-l LABELS [-c CONTAINER] [-f]',
    summary: 'Print the log of a container.',
    help: helpOf('logs'),
    load: async () => (await import('./commands/logs.js')).logs,
    flags: async () => (await import('./commands/logs.js')).logsFlags,
  },
  explain: {
    group: 'As in kubectl',
    usage: 'RESOURCE[.FIELD...] [--recursive]',
    summary: 'Describe the fields of a resource.',
    help: helpOf('explain'),
    load: async () => (await import('./commands/explain.js')).explain,
    flags: async () => (await import('./commands/explain.js')).explainFlags,
  },
  'api-resources': {
    group: 'As in kubectl',
    usage: '[FLAGS]',
    summary: 'List the resources that the server has.',
    help: helpOf('api-resources'),
    load: async () => (await import('./commands/api-resources.js')).apiResources,
    flags: async () => (await import('./commands/api-resources.js')).apiResourcesFlags,
  },
  inspect: {
    group: 'Explore the store',
    usage: '[PREFIX|KIND/NAME] [--watch] [--history KEY]',
    summary: "Show the store's keys and revisions, or stream changes with --watch.",
    help: helpOf('inspect'),
    load: async () => (await import('./commands/inspect.js')).inspect,
    flags: clientFlags('inspect'),
  },
  at: {
    group: 'Explore the store',
    usage: 'REVISION|10m|14:30|now',
    summary: 'Point kubectl at a past revision: eval "$(frontdesk at 1234)".',
    help: helpOf('at'),
    load: async () => (await import('./history/at.js')).at,
    flags: clientFlags('at'),
  },
  log: {
    group: 'Explore the store',
    usage: 'KIND/NAME [-n NAMESPACE] [--limit N] [--reverse]',
    summary: 'Show the history of an object: what changed, when, and by whom.',
    help: helpOf('log'),
    load: async () => (await import('./history/log.js')).log,
    flags: clientFlags('log'),
  },
  blame: {
    group: 'Explore the store',
    usage: 'KIND/NAME [-n NAMESPACE]',
    summary: 'Show the revision, time and field manager that set each line of an object.',
    help: helpOf('blame'),
    load: async () => (await import('./history/blame.js')).blame,
    flags: clientFlags('blame'),
  },
};
