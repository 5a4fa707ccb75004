// Finds the objects that a command acts on: by name, by selector or from manifests.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nameOf, namespaceOf, readManifestSet } from '../../client/manifests/manifests.ts';
import { resourcePath, RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { flagNameOf } from '../kubectl-names.ts';
import { selectorQuery, splitShorthands, type ClientArguments } from './flags.ts';
import { createMapper, reportError, type ClientHost } from './host.ts';
import { KubectlOnlyError } from './kubectl-only-error.ts';
import {
  checkNamedObject,
  parseTypeArguments,
  resolveTypeArgument,
  type TypeArgument,
} from './resource-args.ts';

type FlagName =
  | 'namespace'
  | 'all-namespaces'
  | 'filename'
  | 'recursive'
  | 'selector'
  | 'field-selector'
  | 'all';
type Flags = Partial<Pick<ClientArguments['flags'], FlagName>>;

interface TargetArguments {
  readonly flags: Flags;
  readonly positionals: readonly string[];
}

export interface Target {
  readonly path: string;
  readonly resource: ServedResource;
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined;
  readonly name: string;
  /** The position of the manifest, if the target comes from one. */
  readonly source?: string;
}

export interface Plan {
  readonly targets: readonly Target[];
  /** False if a manifest was skipped because the server does not serve its kind. */
  readonly isComplete: boolean;
}

export type Planner = (client: ApiClient) => Promise<Plan>;

/** Whether the targets come from a list, and not from names or manifests. */
export const isSelection = (flags: Flags): boolean =>
  selectorQuery(flags).size > 0 || flags.all === true;

function targetOf(resource: ServedResource, namespace: string | undefined, name: string): Target {
  const path = resourcePath(resource, namespace, name);
  return { path, resource, namespace: resource.namespaced ? namespace : undefined, name };
}

/** Like `createPlanner`, but a resource without a name selects all of its objects. */
export async function createReadPlanner(
  verb: string,
  { flags, positionals }: TargetArguments,
  argv: readonly string[],
  host: ClientHost,
): Promise<Planner> {
  const all = positionals.length === 1 && !positionals[0]?.includes('/');
  const plan = await createPlanner(verb, { flags: { ...flags, all }, positionals }, argv, host);
  return async (client) => {
    const result = await plan(client);
    const namespace = flags.namespace ?? client.namespace;
    const place = flags['all-namespaces'] === true ? '' : ` in ${namespace} namespace.`;
    if (result.targets.length === 0 && result.isComplete)
      host.stderr(`No resources found${place}\n`);
    return result;
  };
}

/** Checks the arguments and reads the files, so that their errors do not depend on a server. */
export async function createPlanner(
  verb: string,
  args: TargetArguments,
  argv: readonly string[],
  host: ClientHost,
): Promise<Planner> {
  const { flags, positionals } = args;
  if (isSelection(flags)) {
    const words = parseSelectedResources(verb, args, argv);
    return (client) => planSelection(client, createMapper(host, client), words, flags);
  }
  if (flags.filename === undefined) {
    const names = parseNames(verb, positionals);
    return (client) => planNames(client, createMapper(host, client), names, flags);
  }
  if (positionals.length > 0) throw new UsageError('specify either resource names or -f, not both');
  const manifests = await loadNamedManifests(flags, host);
  return (client) => planManifests(client, manifests, flags, host);
}

function parseNames(verb: string, words: readonly string[]): TypeArgument[] {
  const parsed = parseTypeArguments(words);
  if (parsed.some(({ name }) => name === undefined))
    throw new UsageError(
      `specify what to ${verb}: RESOURCE NAME, ${['patch', 'expose'].includes(verb) ? '' : 'RESOURCE -l LABELS, '}or -f FILE`,
    );
  return parsed;
}

async function planNames(
  client: ApiClient,
  resources: RestMapper,
  names: readonly TypeArgument[],
  flags: Flags,
): Promise<Plan> {
  const targets: Target[] = [];
  for (const argument of names) {
    for (const resource of await resolveTypeArgument(resources, argument)) {
      checkNamedObject(resource, flags);
      targets.push(targetOf(resource, flags.namespace ?? client.namespace, argument.name ?? ''));
    }
  }
  return { targets, isComplete: true };
}

/** Parses the `RESOURCE[,RESOURCE...]` that a selector applies to. */
function parseSelectedResources(
  verb: string,
  { flags, positionals }: TargetArguments,
  argv: readonly string[],
): string[] {
  if (flags.filename !== undefined && selectorQuery(flags).size === 0)
    throw new UsageError('specify either a resource or -f, not both');
  if (flags.filename !== undefined) throw new KubectlOnlyError('-f does not take a selector');
  const [first = ''] = positionals;
  if (first === '') throw new UsageError(`specify the resource to ${verb}: RESOURCE -l LABELS`);
  if (positionals.length > 1 || first.includes('/'))
    throw new UsageError(
      `specify either resource names or ${flags.all === true ? '--all' : 'a selector'}, not both`,
    );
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
  resources: RestMapper,
  words: readonly string[],
  flags: Flags,
): Promise<Plan> {
  const namespace =
    flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
  const query = selectorQuery(flags).toString();
  const targets: Target[] = [];
  for (const word of words) {
    for (const resource of await resources.resolveNameOrCategory(word)) {
      const list = await client.json({ path: `${resourcePath(resource, namespace)}?${query}` });
      // Safe because the server responds with a list.
      for (const { metadata } of (list as { items: KubeObject[] }).items)
        targets.push(targetOf(resource, metadata.namespace, metadata.name ?? ''));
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
    const target = withSource(source, () =>
      targetOf(resource, namespaceOf(object, resource, namespaces), nameOf(object)),
    );
    targets.push({ ...target, source });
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
