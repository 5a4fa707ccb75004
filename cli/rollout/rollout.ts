// frontdesk rollout status, history, undo and restart.
import { parseInt64 } from '../../apiserver/apimachinery/int64.ts';
import { getBool, getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import { switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import type { Flag, FlagTable, FlagValues } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { noteMissingControllers, withControllersNote } from '../client/missing-controllers.ts';
import { deadlineAfter, followTarget } from '../client/objects.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import { createReadPlanner, type Target } from '../client/targets.ts';
import { commonFlags, fileFlags, namespacedFlags, timeoutFlag } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';
import { formatValue } from '../commands/inspect-format.ts';
import { progressByKind } from './progress.ts';
import { createRollbackPatch, readRevisions, revisionNumberOf } from './revisions.ts';

const workloadFlags = { ...namespacedFlags, ...fileFlags, selector: clientFlags.selector };

function parseRevision(text: string): bigint {
  const revision = parseInt64(text);
  if (revision === undefined) throw new Error('expected a whole number');
  if (revision < 0n) throw new Error('must not be negative');
  return revision;
}

const revisionFlag = (help: string): Flag<bigint> => ({
  value: 'NUMBER',
  default: undefined,
  help,
  parse: parseRevision,
});

export const rolloutFlags = {
  status: {
    ...workloadFlags,
    watch: { ...switchFlag('Wait until the rollout is done.'), shorthand: 'w', default: 'true' },
    timeout: timeoutFlag('Time to wait. With 0, there is no limit.', '0s'),
    revision: revisionFlag('Fail unless the Deployment is rolling out this revision.'),
  },
  history: { ...workloadFlags, revision: revisionFlag('Print the Pod template of this revision.') },
  undo: {
    ...commonFlags,
    ...workloadFlags,
    'to-revision': revisionFlag('Revision to return to. Defaults to the previous one.'),
  },
  restart: { ...workloadFlags, output: commonFlags.output },
};

export const allRolloutFlags = { ...rolloutFlags.status, ...rolloutFlags.undo };

/** One workload, and what a subcommand needs to act on it. */
interface RolloutContext {
  readonly target: Target;
  readonly workload: KubeObject;
  readonly kind: keyof typeof progressByKind;
  readonly client: ApiClient;
  readonly writer: Writer;
  readonly host: ClientHost;
}

type Flags<Name extends keyof typeof rolloutFlags> = FlagValues<(typeof rolloutFlags)[Name]>;

export function rollout(fullArgv: readonly string[], host: ClientHost): Promise<number> {
  const [name, argv] = chooseSubcommand('rollout', rolloutFlags, fullArgv);
  const run = async <Table extends FlagTable>(
    table: Table & typeof workloadFlags,
    act: (context: RolloutContext, flags: FlagValues<Table>) => Promise<void>,
  ): Promise<number> => {
    const { flags, positionals } = parseKubectlArguments(table, 'rollout', argv);
    // Safe because every subcommand has these flags.
    const args = { flags: flags as FlagValues<typeof workloadFlags>, positionals };
    const writer = new Writer('rollout', args.flags, host);
    const plan = await createReadPlanner('act on', args, argv, host);
    return writer.forEachTarget(plan, async (target, client) => {
      const kind = workloadKindOf(target);
      const workload = await readObject(client, target.path);
      await act({ target, workload, kind, client, writer, host }, flags);
    });
  };
  switch (name) {
    case 'status':
      return run(rolloutFlags.status, status);
    case 'history':
      return run(rolloutFlags.history, history);
    case 'undo':
      return run(rolloutFlags.undo, undo);
    case 'restart':
      return run(rolloutFlags.restart, restart);
  }
}

function workloadKindOf({ resource: { groupVersion, kind } }: Target): RolloutContext['kind'] {
  // Safe because the kind is one of the keys.
  if (groupVersion === 'apps/v1' && Object.hasOwn(progressByKind, kind))
    return kind as RolloutContext['kind'];
  throw new Error(`only a Deployment, DaemonSet or StatefulSet has rollouts, not a ${kind}`);
}

async function status(
  { target, kind, client, host }: RolloutContext,
  { watch, timeout: timeoutMs = 0, revision = 0n }: Flags<'status'>,
): Promise<void> {
  if (revision > 0 && kind !== 'Deployment') throw new Error('--revision needs a Deployment');
  const deadline = deadlineAfter(timeoutMs > 0 ? timeoutMs : Infinity);
  let printed = '';
  const states = followTarget(host, client, target, deadline);
  for await (const workload of withControllersNote(host, states)) {
    if (workload === undefined) throw new Error('object has been deleted');
    const running = revisionNumberOf(workload);
    if (revision > 0 && revision !== running)
      throw new Error(
        `desired revision (${revision}) is different from the running revision (${running})`,
      );
    const { isDone, message } = progressByKind[kind](workload);
    if (message !== printed) host.stdout(`${message}\n`);
    printed = message;
    if (isDone || watch === false) return;
  }
  throw new Error('timed out waiting for the condition');
}

async function history(
  { target, workload, client, host }: RolloutContext,
  { revision: wanted = 0n }: Flags<'history'>,
): Promise<void> {
  const name = formatObjectName(target.resource, target.name);
  const revisions = await readRevisions(client, workload);
  if (revisions.length === 0) noteMissingControllers(host, workload);
  if (wanted > 0) {
    const revision = revisions.find(({ number }) => number === wanted);
    if (revision === undefined) throw new Error('unable to find the specified revision');
    const template = formatValue({ 'Pod Template': revision.template }, 'yaml', true);
    host.stdout(`${name} with revision #${wanted}\n${template}\n`);
    return;
  }
  const rows = revisions.map(({ number, holder }) => {
    const cause = holder.metadata.annotations?.['kubernetes.io/change-cause'] ?? '<none>';
    return `${String(number).padEnd(10)}${printable(cause)}\n`;
  });
  const table =
    rows.length === 0 ? 'No rollout history found.' : `REVISION  CHANGE-CAUSE\n${rows.join('')}`;
  host.stdout(`${name} \n${table}\n`);
}

async function undo(
  { target, workload, client, writer, host }: RolloutContext,
  { 'to-revision': wanted = 0n }: Flags<'undo'>,
): Promise<void> {
  const revisions = await readRevisions(client, workload);
  const revision =
    wanted > 0 ? revisions.find(({ number }) => number === wanted) : revisions.at(-2);
  if (revision === undefined) {
    noteMissingControllers(host, workload);
    throw new Error(
      wanted > 0
        ? `unable to find specified revision ${wanted} in history`
        : `no rollout history found for ${target.resource.singular} "${target.name}"`,
    );
  }
  rejectIfPaused(workload, 'roll back');
  const { number, template } = revision;
  if (equalJson(template, getObject(workload, 'spec', 'template'))) {
    const result = `skipped rollback (current template already matches revision ${number})`;
    writer.print(target.resource, workload, result);
    return;
  }
  const patch = createRollbackPatch(workload, revision);
  const stored = await writer.endpoint(client, target.path).patch('json', patch);
  const preview = { ...workload, spec: { ...getObject(workload, 'spec'), template } };
  writer.print(target.resource, stored ?? preview, 'rolled back');
}

/** Any change to the Pod template starts a rollout. This annotation is the one that kubectl sets. */
async function restart({ target, workload, client, writer }: RolloutContext): Promise<void> {
  rejectIfPaused(workload, 'restart');
  const key = 'kubectl.kubernetes.io/restartedAt';
  const now = formatTime(Date.now());
  if (getObject(workload, 'spec', 'template', 'metadata', 'annotations')?.[key] === now)
    throw new Error('it was restarted within this second; wait before you restart it again');
  const patch = { spec: { template: { metadata: { annotations: { [key]: now } } } } };
  const stored = await writer.endpoint(client, target.path).patch('merge', patch);
  writer.print(target.resource, stored ?? workload, 'restarted');
}

function rejectIfPaused(workload: KubeObject, action: string): void {
  if (getBool(workload, 'spec', 'paused'))
    throw new Error(`cannot ${action} a paused deployment; set spec.paused to false first`);
}
