// frontdesk delete. Every target is checked before the first one is deleted.
import { ApiClient, ServerError } from '../client/api-client.js';
import { parseClientArguments, type ClientArguments } from '../client/flags.js';
import {
  dryRunSuffixes,
  loadManifests,
  nameOf,
  namespaceOf,
  reportError,
} from '../client/manifests.js';
import {
  checkName,
  resourcePath,
  RestMapper,
  formatObjectName,
  splitResourceAndName,
} from '../client/rest-mapper.js';
import { UsageError } from '../../apiserver/flags/config.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';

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

const propagationPolicies = {
  background: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
};

export async function deleteObjects(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('delete', argv);
  if (flags.filename !== undefined && positionals.length > 0)
    throw new UsageError('specify either resource names or -f, not both');
  const names = flags.filename === undefined ? parseNames(positionals) : undefined;
  const manifests = names === undefined ? await loadNamedManifests(flags) : [];
  const client = await ApiClient.open(flags.kubeconfig);
  try {
    const { targets, isComplete } =
      names === undefined
        ? await planManifests(client, manifests, flags)
        : await planNames(client, names, flags);
    let exitCode = isComplete ? 0 : 1;
    for (const target of targets) {
      try {
        await deleteTarget(client, target, flags);
      } catch (error) {
        if (!(error instanceof ServerError)) throw error;
        if (error.code === 404 && flags['ignore-not-found'] === true) continue;
        reportError(error, target.source);
        exitCode = 1;
      }
    }
    return exitCode;
  } finally {
    client.close();
  }
}

async function deleteTarget(client: ApiClient, target: Target, flags: Flags): Promise<void> {
  const { 'dry-run': dryRun = 'none', cascade = 'background' } = flags;
  if (dryRun !== 'client') {
    const body = JSON.stringify({
      propagationPolicy: propagationPolicies[cascade],
      dryRun: dryRun === 'server' ? ['All'] : undefined,
    });
    const { warnings } = await client.send({ method: 'DELETE', path: target.path, body });
    for (const warning of warnings) process.stderr.write(`Warning: ${warning}\n`);
  }
  process.stdout.write(`${target.label} deleted${dryRunSuffixes[dryRun]}\n`);
}

type ResourceAndName = readonly [resource: string, name: string];

/** Parses `RESOURCE NAME...` or `RESOURCE/NAME...`. */
function parseNames(words: readonly string[]): ResourceAndName[] {
  const [first = '', ...names] = words;
  if (first.includes('/')) return words.map(splitResourceAndName);
  if (names.length === 0) throw new UsageError('specify what to delete: RESOURCE NAME, or -f FILE');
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

/** Throws unless every file is valid and every object has a usable name. */
async function loadNamedManifests(flags: Flags): Promise<readonly SourceManifest[]> {
  const { manifests, errors } = await loadManifests(flags);
  if (errors[0] !== undefined) throw errors[0];
  for (const { object, source } of manifests) withSource(source, () => nameOf(object));
  return manifests;
}

/** Plans in the reverse of the apply order, so that Namespaces and CRDs are deleted last. */
async function planManifests(
  client: ApiClient,
  manifests: readonly SourceManifest[],
  flags: Flags,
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
        reportError(error, source);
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
