// frontdesk delete. Every target is checked before the first one is deleted.
import { ServerError, type ApiClient } from '../../client/api-client.js';
import {
  deleteObject,
  waitUntilGone,
  warnOfFinalizers,
  type Deletion,
} from '../../client/apply/delete-object.js';
import { dryRunSuffixes } from '../../client/manifests/manifests.js';
import { formatObjectName } from '../../client/rest-mapper.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { parseClientArguments, selectorQuery, type ClientArguments } from '../client/flags.js';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.js';
import { createPlanner, isSelection, type Target } from '../client/targets.js';

type Flags = ClientArguments['flags'];

const propagationPolicies = {
  background: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
};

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
  const plan = await createPlanner('delete', args, argv, host);
  // The deletion of one selected object can remove another, as with a ReplicaSet and its Pods.
  const ignoresNotFound = flags['ignore-not-found'] === true || isSelection(flags);
  const client = await connect(host, flags);
  try {
    const { targets, isComplete } = await plan(client);
    let exitCode = isComplete ? 0 : 1;
    const deleted: [path: string, deletion: Deletion][] = [];
    if (targets.length === 0 && flags.filename === undefined) host.stdout('No resources found\n');
    const ignoresNamespace = targets.some(({ resource }) => !resource.namespaced);
    if (isSelection(flags) && flags.namespace !== undefined && ignoresNamespace)
      reportWarning(
        host,
        'deleting cluster-scoped resources, not scoped to the provided namespace',
      );
    // Manifests are deleted in the reverse of the apply order, with Namespaces and CRDs last.
    for (const target of flags.filename === undefined ? targets : targets.toReversed()) {
      try {
        deleted.push([target.path, await deleteTarget(client, target, flags, host)]);
      } catch (error) {
        if (!(error instanceof ServerError)) throw error;
        if (error.code === 404 && ignoresNotFound) continue;
        reportError(host, error, target.source);
        exitCode = 1;
      }
    }
    if (flags.wait === true && flags['dry-run'] === 'none')
      for (const [path, deletion] of deleted) await waitUntilGone(client, path, deletion);
    return exitCode;
  } finally {
    client.close();
  }
}

async function deleteTarget(
  client: ApiClient,
  target: Target,
  flags: Flags,
  host: ClientHost,
): Promise<Deletion> {
  const { 'dry-run': dryRun = 'none', cascade = 'background' } = flags;
  const onWarning = (text: string): void => {
    reportWarning(host, text);
  };
  const propagationPolicy = propagationPolicies[cascade];
  const deletion = await deleteObject(client, target.path, {
    dryRun,
    propagationPolicy,
    onWarning,
  });
  const label = formatObjectName(target.resource, target.name);
  host.stdout(`${label} deleted${dryRunSuffixes[dryRun]}\n`);
  if (flags.wait !== true) warnOfFinalizers(label, deletion, onWarning);
  return deletion;
}
