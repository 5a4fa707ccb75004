// frontdesk delete. Every target is checked before the first one is deleted.
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import {
  deleteObject,
  waitUntilGone,
  warnOfFinalizers,
  type Deletion,
} from '../../client/apply/delete-object.ts';
import { dryRunSuffixes } from '../../client/manifests/manifests.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseClientArguments, selectorQuery, type ClientArguments } from '../client/flags.ts';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.ts';
import { deadlineAfter } from '../client/objects.ts';
import { createPlanner, isSelection, type Target } from '../client/targets.ts';

type Flags = ClientArguments['flags'];

const propagationPolicies = {
  background: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
};

const forceWarning =
  'Immediate deletion does not wait for confirmation that the running resource has been terminated. The resource may continue to run on the cluster indefinitely.';

/** A deletion that takes longer than this gets a note, so that the command does not seem to hang. */
const quietWaitMs = 3000;

/** As in kubectl, only --force deletes at once. Undefined leaves the choice to the server. */
function gracePeriodOf({ force, 'grace-period': seconds = -1 }: Flags): number | undefined {
  if (force === true) return 0;
  return seconds < 0 ? undefined : Math.max(seconds, 1);
}

export async function deleteObjects(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseClientArguments('delete', argv);
  const { flags } = args;
  if (flags.all === true && selectorQuery(flags).size > 0)
    throw new UsageError('cannot set --all and a selector at the same time');
  if (flags['all-namespaces'] === true && !isSelection(flags))
    throw new UsageError('--all-namespaces needs --all or a selector');
  // kubectl ignores the namespace, and deletes far more than the command line suggests.
  if (flags['all-namespaces'] === true && flags.namespace !== undefined)
    throw new UsageError('cannot set --all-namespaces and --namespace at the same time');
  if (flags.force === true && (flags['grace-period'] ?? 0) > 0)
    throw new UsageError('--force and --grace-period greater than 0 cannot be specified together');
  const plan = await createPlanner('delete', args, argv, host);
  if (flags.force === true) reportWarning(host, forceWarning);
  if (flags.wait === false && flags.timeout !== undefined)
    reportWarning(host, '--timeout has no effect with --wait=false');
  // The deletion of one selected object can remove another, as with a ReplicaSet and its Pods.
  const ignoresNotFound = flags['ignore-not-found'] === true || isSelection(flags);
  const client = await connect(host, flags);
  try {
    const { targets, isComplete } = await plan(client);
    let exitCode = isComplete ? 0 : 1;
    const deleted: [Target, Deletion][] = [];
    if (targets.length === 0 && flags.filename === undefined) host.stdout('No resources found\n');
    checkClusterScoped(targets, flags, host);
    // Manifests are deleted in the reverse of the apply order, with Namespaces and CRDs last.
    for (const target of flags.filename === undefined ? targets : targets.toReversed()) {
      try {
        deleted.push([target, await deleteTarget(client, target, flags, host)]);
      } catch (error) {
        if (!(error instanceof ServerError)) throw error;
        if (error.code === 404 && ignoresNotFound) continue;
        reportError(host, error, target.source);
        exitCode = 1;
      }
    }
    if (flags.wait === false || flags['dry-run'] !== 'none') return exitCode;
    return Math.max(exitCode, await waitForAll(client, deleted, flags, host));
  } finally {
    client.close();
  }
}

/** Resolves to the exit code. All objects share one timeout. */
async function waitForAll(
  client: ApiClient,
  deleted: readonly [Target, Deletion][],
  { timeout: timeoutMs = 0 }: Flags,
  host: ClientHost,
): Promise<number> {
  const deadline = deadlineAfter(timeoutMs === 0 ? Infinity : timeoutMs);
  let exitCode = 0;
  for (const [target, deletion] of deleted) {
    if ((await waitForOne(client, target, deletion, deadline, host)) !== 'timed-out') continue;
    const problem = `timed out waiting for the condition on ${target.resource.plural}/${target.name}`;
    reportError(host, new Error(problem));
    exitCode = 1;
  }
  return exitCode;
}

async function waitForOne(
  client: ApiClient,
  { path, resource, name }: Target,
  deletion: Deletion,
  deadline: AbortSignal,
  host: ClientHost,
): Promise<'gone' | 'timed-out' | 'unreadable'> {
  const label = formatObjectName(resource, name);
  const { finalizers } = deletion;
  const cause = finalizers.length === 0 ? '' : ` (finalizers: ${finalizers.join(', ')})`;
  const note = `Note: waiting until ${label} is gone${cause}. The deletion goes on if you interrupt this, and --wait=false skips the wait.\n`;
  const timer = setTimeout(host.stderr, quietWaitMs, note);
  try {
    return await waitUntilGone(client, path, deletion, deadline);
  } catch (error) {
    // As in kubectl, the permission to delete is enough for success.
    if (!(error instanceof ServerError && [403, 405].includes(error.code))) throw error;
    reportWarning(host, `cannot wait until ${label} is gone: ${error.message}`);
    return 'unreadable';
  } finally {
    clearTimeout(timer);
  }
}

/** kubectl only warns, and `delete pv,pvc --all -n dev` then deletes the volumes of every namespace. */
function checkClusterScoped(targets: readonly Target[], flags: Flags, host: ClientHost): void {
  const plural = targets.find(({ resource }) => !resource.namespaced)?.resource.plural;
  if (plural === undefined || flags.namespace === undefined || !isSelection(flags)) return;
  if (flags.all === true)
    throw new UsageError(
      `${plural} are cluster-scoped, so --namespace does not limit --all; to delete all of them, leave --namespace out`,
    );
  reportWarning(host, 'deleting cluster-scoped resources, not scoped to the provided namespace');
}

async function deleteTarget(
  client: ApiClient,
  target: Target,
  flags: Flags,
  host: ClientHost,
): Promise<Deletion> {
  const { 'dry-run': dryRun = 'none', cascade = 'background', force = false } = flags;
  const onWarning = (text: string): void => {
    reportWarning(host, text);
  };
  const propagationPolicy = propagationPolicies[cascade];
  const deletion = await deleteObject(client, target.path, {
    dryRun,
    propagationPolicy,
    gracePeriodSeconds: gracePeriodOf(flags),
    onWarning,
  });
  const label = formatObjectName(target.resource, target.name);
  const result = `${force ? 'force deleted' : 'deleted'}${dryRunSuffixes[dryRun]}`;
  host.stdout(flags.output === 'name' ? `${label}\n` : `${label} ${result}\n`);
  if (flags.wait === false) warnOfFinalizers(label, deletion, onWarning);
  return deletion;
}
