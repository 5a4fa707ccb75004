// Resolves the arguments of a read command: `pods`, `pod web` or `deploy/web`.
import { UsageError } from '../../runtime/options/flag-parser.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { parseClientArguments, type ClientArguments, type ClientCommand } from './flags.ts';
import {
  checkName,
  type RestMapper,
  splitResourceAndName,
  type ServedResource,
} from '../../client/rest-mapper.ts';
import { connect, createMapper, type ClientHost } from './host.ts';

export interface ResourceArgs {
  readonly client: ApiClient;
  readonly resource: ServedResource;
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  readonly flags: ClientArguments['flags'];
}

/** Rejects -A for an object that is requested by name, unless it is cluster-scoped. */
export function checkNamedObject(
  resource: ServedResource,
  flags: { readonly 'all-namespaces'?: boolean | undefined },
): void {
  if (resource.namespaced && flags['all-namespaces'] === true)
    throw new UsageError('a resource cannot be retrieved by name across all namespaces');
}

/** One resource type of a command line, and the name of an object if it has one. */
export interface TypeArgument {
  readonly type: string;
  readonly name: string | undefined;
  /** As in kubectl, a type is no category in `TYPE/NAME` or in `TYPE,TYPE NAME`. */
  readonly mayBeCategory: boolean;
}

/** Parses `TYPE[,TYPE...] [NAME...]` or `TYPE/NAME...`. */
export function parseTypeArguments(words: readonly string[]): TypeArgument[] {
  const [first = '', ...names] = words;
  if (first.includes('/'))
    return words
      .map(splitResourceAndName)
      .map(([type, name]) => ({ type, name, mayBeCategory: false }));
  for (const name of names) checkName(name);
  const types = [...new Set(first.split(','))];
  if (names.length === 0)
    return types.map((type) => ({ type, name: undefined, mayBeCategory: true }));
  return types.flatMap((type) =>
    names.map((name) => ({ type, name, mayBeCategory: types.length === 1 })),
  );
}

export async function resolveTypeArgument(
  mapper: RestMapper,
  { type, name, mayBeCategory }: TypeArgument,
): Promise<readonly ServedResource[]> {
  if (!mayBeCategory) return [await mapper.resolveName(type)];
  const resources = await mapper.resolveNameOrCategory(type);
  if (name !== undefined && resources.length > 1)
    throw new UsageError(`${type} is a category of several resources; specify RESOURCE/${name}`);
  return resources;
}

export async function parseResourceArgs(
  command: ClientCommand,
  argv: readonly string[],
  host: ClientHost,
): Promise<ResourceArgs> {
  const { flags, positionals } = parseClientArguments(command, argv);
  const [first = '', ...rest] = positionals;
  if (first === '') throw new UsageError(`specify the resource to ${command}: RESOURCE [NAME]`);
  const [resourceName, name, extra] = first.includes('/')
    ? [...splitResourceAndName(first), ...rest]
    : [first, ...rest];
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  if (name !== undefined) checkName(name);
  const client = await connect(host, flags);
  const resource = await createMapper(host, client).resolveName(resourceName);
  const namespace =
    flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
  return { client, resource, name, namespace, flags };
}

export type ObjectArgs = ResourceArgs & { readonly name: string };

/**
 * Converts a store key, `/registry/[GROUP/]RESOURCE/[NAMESPACE/]NAME`, to arguments that name the
 * same object. Only the group of a custom resource has a dot in that position.
 */
function keyToArguments(key: string): readonly string[] {
  const [, , first = '', ...segments] = key.split('/');
  const resource = first.includes('.') ? `${segments.shift() ?? ''}.${first}` : first;
  const name = segments.pop() ?? '';
  if (name === '' || segments.length > 1)
    throw new UsageError(`${key} is not the key of an object: specify KIND/NAME`);
  return [resource, name, ...segments.map((namespace) => `--namespace=${namespace}`)];
}

/** Like `parseResourceArgs`, for commands that require an object. It can also be given by key. */
export async function parseObjectArgs(
  command: ClientCommand,
  argv: readonly string[],
  host: ClientHost,
): Promise<ObjectArgs> {
  const { positionals } = parseClientArguments(command, argv);
  const [first = '', second = ''] = positionals;
  if (first.startsWith('/'))
    return parseObjectArgs(
      command,
      argv.flatMap((word) => (word === first ? keyToArguments(first) : [word])),
      host,
    );
  if (first === '' || (second === '' && !/\/./.test(first)))
    throw new UsageError(`specify an object: frontdesk ${command} KIND/NAME`);
  const args = await parseResourceArgs(command, argv, host);
  return { ...args, name: args.name ?? '' };
}
