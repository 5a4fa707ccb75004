// frontdesk delete. Every target is checked before the first one is deleted.
import { ServerError, type ApiClient } from '../../cluster/client/api-client.js';
import {
  parseClientArguments,
  selectorQuery,
  splitShorthands,
  type ClientArguments,
} from '../client/flags.js';
import { KubectlOnlyError } from '../client/kubectl-advice.js';
import {
  dryRunSuffixes,
  nameOf,
  namespaceOf,
  readManifestSet,
} from '../../cluster/client/manifests.js';
import {
  checkName,
  resourcePath,
  RestMapper,
  formatObjectName,
  splitResourceAndName,
} from '../../cluster/client/rest-mapper.js';
import { flagNameOf } from '../kubectl-names.js';
import { UsageError } from '../../runtime/flag-parser.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.js';

type Flags = ClientArguments['flags'];

interface Target {
  readonly path: string;
  readonly label: string;
  /** The position of the manifest, if the target comes from one. */
  readonly source?: string;
}

interface Plan {
  readonly targets: readonly Target[];
  /** False if a manifest was skipped because the server does not serve its kind. */
  readonly isComplete: boolean;
}

const waitIntervalMs = 100;

const propagationPolicies = {
  background: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
};

export async function deleteObjects(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseClientArguments('delete', argv);
  const { flags } = args;
  const plan = await createPlanner(args, argv, host);
  // The deletion of one selected object can remove another, as with a ReplicaSet and its Pods.
  const ignoresNotFound = flags['ignore-not-found'] === true || selectorQuery(flags).size > 0;
  const client = await connect(host, flags);
  try {
    const { targets, isComplete } = await plan(client);
    let exitCode = isComplete ? 0 : 1;
    const deleted: [path: string, uid: string | undefined][] = [];
    for (const target of targets) {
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

/** Checks the arguments and reads the files, so that their errors do not depend on a server. */
async function createPlanner(
  args: ClientArguments,
  argv: readonly string[],
  host: ClientHost,
): Promise<(client: ApiClient) => Promise<Plan>> {
  const { flags, positionals } = args;
  if (selectorQuery(flags).size > 0) {
    const words = parseSelectedResources(args, argv);
    return (client) => planSelection(client, words, flags, host);
  }
  if (flags.filename === undefined) {
    const names = parseNames(positionals);
    return (client) => planNames(client, names, flags);
  }
  if (positionals.length > 0) throw new UsageError('specify either resource names or -f, not both');
  const manifests = await loadNamedManifests(flags, host);
  return (client) => planManifests(client, manifests, flags, host);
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
  host.stdout(`${target.label} deleted${dryRunSuffixes[dryRun]}\n`);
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

type ResourceAndName = readonly [resource: string, name: string];

/** Parses `RESOURCE NAME...` or `RESOURCE/NAME...`. */
function parseNames(words: readonly string[]): ResourceAndName[] {
  const [first = '', ...names] = words;
  if (first.includes('/')) return words.map(splitResourceAndName);
  if (names.length === 0)
    throw new UsageError('specify what to delete: RESOURCE NAME, RESOURCE -l LABELS, or -f FILE');
  for (const name of names) checkName(name);
  return names.map((name) => [first, name]);
}

async function planNames(
  client: ApiClient,
  names: readonly ResourceAndName[],
  flags: Flags,
): Promise<Plan> {
  const resources = new RestMapper(client);
  const targets: Target[] = [];
  for (const [word, name] of names) {
    const resource = await resources.resolveName(word);
    const path = resourcePath(resource, flags.namespace ?? client.namespace, name);
    targets.push({ path, label: formatObjectName(resource, name) });
  }
  return { targets, isComplete: true };
}

/** Parses the `RESOURCE[,RESOURCE...]` that a selector applies to. */
function parseSelectedResources(
  { flags, positionals }: ClientArguments,
  argv: readonly string[],
): string[] {
  if (flags.filename !== undefined) throw new KubectlOnlyError('-f does not take a selector');
  const [first = ''] = positionals;
  if (first === '') throw new UsageError('specify the resource to delete: RESOURCE -l LABELS');
  if (positionals.length > 1 || first.includes('/'))
    throw new UsageError('specify either resource names or a selector, not both');
  // The server reads a blank selector as one that matches every object.
  if ([...selectorQuery(flags).values()].some((selector) => !/\w/.test(selector)))
    throw new UsageError('a selector may not be blank');
  // Only the last value of a flag counts, so more would be deleted than all of them select.
  const names = splitShorthands(argv).map((word) => flagNameOf(word).replace(/^-l$/, '--selector'));
  for (const flag of ['--selector', '--field-selector'])
    if (names.indexOf(flag) !== names.lastIndexOf(flag))
      throw new UsageError(`${flag} may be given only once; separate its requirements with commas`);
  return first.split(',');
}

async function planSelection(
  client: ApiClient,
  words: readonly string[],
  flags: Flags,
  host: ClientHost,
): Promise<Plan> {
  const resources = new RestMapper(client);
  const namespace = flags.namespace ?? client.namespace;
  const query = selectorQuery(flags).toString();
  const targets: Target[] = [];
  for (const word of words) {
    for (const resource of await resources.resolveNameOrCategory(word)) {
      const list = await client.json({ path: `${resourcePath(resource, namespace)}?${query}` });
      // Safe because the server responds with a list.
      for (const { metadata } of (list as { items: { metadata: { name: string } }[] }).items) {
        const path = resourcePath(resource, namespace, metadata.name);
        targets.push({ path, label: formatObjectName(resource, metadata.name) });
      }
    }
  }
  if (targets.length === 0) host.stdout('No resources found\n');
  return { targets, isComplete: true };
}

/** Throws unless every file is valid and every object has a usable name. */
async function loadNamedManifests(
  flags: Flags,
  host: ClientHost,
): Promise<readonly SourceManifest[]> {
  const { manifests, errors } = await readManifestSet(flags, host.manifests);
  if (errors[0] !== undefined) throw errors[0];
  for (const { object, source } of manifests) withSource(source, () => nameOf(object));
  return manifests;
}

/** Plans in the reverse of the apply order, so that Namespaces and CRDs are deleted last. */
async function planManifests(
  client: ApiClient,
  manifests: readonly SourceManifest[],
  flags: Flags,
  host: ClientHost,
): Promise<Plan> {
  const resources = new RestMapper(client);
  const namespaces = { flag: flags.namespace, context: client.namespace };
  const targets: Target[] = [];
  let isComplete = true;
  for (const { object, source } of manifests) {
    const resource = await resources
      .resolveKind(object.apiVersion, object.kind)
      .catch((error: unknown) => {
        if (!(error instanceof UsageError)) throw error;
        reportError(host, error, source);
        isComplete = false;
      });
    if (resource === undefined) continue;
    const name = nameOf(object);
    const path = withSource(source, () =>
      resourcePath(resource, namespaceOf(object, resource, namespaces), name),
    );
    targets.push({ path, label: formatObjectName(resource, name), source });
  }
  return { targets: targets.reverse(), isComplete };
}

function withSource<T>(source: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${source}: ${error.message}`) : error;
  }
}
