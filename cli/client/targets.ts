// Finds the objects that a command acts on: by name, by selector or from manifests.
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import type { ApiClient } from '../../cluster/client/api-client.js';
import { nameOf, namespaceOf, readManifestSet } from '../../cluster/client/manifests.js';
import {
  checkName,
  resourcePath,
  RestMapper,
  splitResourceAndName,
  type ServedResource,
} from '../../cluster/client/rest-mapper.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { flagNameOf } from '../kubectl-names.js';
import { selectorQuery, splitShorthands, type ClientArguments } from './flags.js';
import { reportError, type ClientHost } from './host.js';
import { KubectlOnlyError } from './kubectl-advice.js';

type FlagName = 'namespace' | 'filename' | 'recursive' | 'selector' | 'field-selector';
type Flags = Partial<Pick<ClientArguments['flags'], FlagName>> & {
  readonly all?: boolean | undefined;
};

interface TargetArguments {
  readonly flags: Flags;
  readonly positionals: readonly string[];
}

export interface Target {
  readonly path: string;
  readonly resource: ServedResource;
  readonly name: string;
  /** The position of the manifest, if the target comes from one. */
  readonly source?: string;
}

export interface Plan {
  readonly targets: readonly Target[];
  /** False if a manifest was skipped because the server does not serve its kind. */
  readonly isComplete: boolean;
}

/** Checks the arguments and reads the files, so that their errors do not depend on a server. */
export async function createPlanner(
  verb: string,
  args: TargetArguments,
  argv: readonly string[],
  host: ClientHost,
): Promise<(client: ApiClient) => Promise<Plan>> {
  const { flags, positionals } = args;
  if (selectorQuery(flags).size > 0 || flags.all === true) {
    const words = parseSelectedResources(verb, args, argv);
    return (client) => planSelection(client, words, flags);
  }
  if (flags.filename === undefined) {
    const names = parseNames(verb, positionals);
    return (client) => planNames(client, names, flags);
  }
  if (positionals.length > 0) throw new UsageError('specify either resource names or -f, not both');
  const manifests = await loadNamedManifests(flags, host);
  return (client) => planManifests(client, manifests, flags, host);
}

type ResourceAndName = readonly [resource: string, name: string];

/** Parses `RESOURCE NAME...` or `RESOURCE/NAME...`. */
function parseNames(verb: string, words: readonly string[]): ResourceAndName[] {
  const [first = '', ...names] = words;
  if (first.includes('/')) return words.map(splitResourceAndName);
  if (names.length === 0)
    throw new UsageError(
      `specify what to ${verb}: RESOURCE NAME, ${verb === 'patch' ? '' : 'RESOURCE -l LABELS, '}or -f FILE`,
    );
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
    targets.push({ path, resource, name });
  }
  return { targets, isComplete: true };
}

/** Parses the `RESOURCE[,RESOURCE...]` that a selector applies to. */
function parseSelectedResources(
  verb: string,
  { flags, positionals }: TargetArguments,
  argv: readonly string[],
): string[] {
  if (flags.filename !== undefined) throw new KubectlOnlyError('-f does not take a selector');
  const [first = ''] = positionals;
  if (first === '') throw new UsageError(`specify the resource to ${verb}: RESOURCE -l LABELS`);
  if (positionals.length > 1 || first.includes('/'))
    throw new UsageError('specify either resource names or a selector, not both');
  // The server reads a blank selector as one that matches every object.
  if ([...selectorQuery(flags).values()].some((selector) => !/\w/.test(selector)))
    throw new UsageError('a selector may not be blank');
  // Only the last value of a flag counts, so more would be changed than all of them select.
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
        targets.push({ path, resource, name: metadata.name });
      }
    }
  }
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
    targets.push({ path, resource, name, source });
  }
  return { targets, isComplete };
}

function withSource<T>(source: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${source}: ${error.message}`) : error;
  }
}
