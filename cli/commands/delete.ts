// frontdesk delete. Every target is checked before the first one is deleted.
import { ServerError, type ApiClient } from '../../client/api-client.js';
import { dryRunSuffixes } from '../../client/manifests/manifests.js';
import { formatObjectName } from '../../client/rest-mapper.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { parseClientArguments, selectorQuery, type ClientArguments } from '../client/flags.js';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.js';
import { createPlanner, isSelection, type Target } from '../client/targets.js';

type Flags = ClientArguments['flags'];

const waitIntervalMs = 100;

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
    const deleted: [path: string, uid: string | undefined][] = [];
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
      for (const [path, uid] of deleted) await waitUntilGone(client, path, uid);
    return exitCode;
  } finally {
    client.close();
  }
}

/** Resolves to the object's UID if the server reports one. */
async function deleteTarget(
  client: ApiClient,
  target: Target,
  flags: Flags,
  host: ClientHost,
): Promise<string | undefined> {
  let uid: string | undefined;
  const { 'dry-run': dryRun = 'none', cascade = 'background' } = flags;
  if (dryRun !== 'client') {
    const body = JSON.stringify({
      propagationPolicy: propagationPolicies[cascade],
      dryRun: dryRun === 'server' ? ['All'] : undefined,
    });
    const response = await client.send({ method: 'DELETE', path: target.path, body });
    for (const warning of response.warnings) reportWarning(host, warning);
    if (flags.wait === true) uid = uidOf(JSON.parse(response.body));
  }
  host.stdout(
    `${formatObjectName(target.resource, target.name)} deleted${dryRunSuffixes[dryRun]}\n`,
  );
  return uid;
}

function uidOf(response: unknown): string | undefined {
  // Safe because the server responds with the object, or with a Status that describes it.
  const { metadata, details } = response as Record<string, { uid?: string } | undefined>;
  return metadata?.uid ?? details?.uid;
}

/** An object with the same name and another UID has replaced the deleted one. */
async function waitUntilGone(
  client: ApiClient,
  path: string,
  uid: string | undefined,
): Promise<void> {
  try {
    for (;;) {
      const current = uidOf(await client.json({ path }));
      if (uid !== undefined && current !== uid) return;
      await client.pause(waitIntervalMs);
    }
  } catch (error) {
    if (!(error instanceof ServerError && error.code === 404)) throw error;
  }
}
