// Resolves the arguments of a read command: `pods`, `pod web` or `deploy/web`.
import { UsageError } from '../../apiserver/flags/config.js';
import { ApiClient } from './api-client.js';
import { parseClientArguments, type ClientArguments, type ClientCommand } from './flags.js';
import { checkName, RestMapper, splitResourceAndName, type ServedResource } from './rest-mapper.js';

export interface ResourceArgs {
  readonly client: ApiClient;
  readonly resource: ServedResource;
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  readonly flags: ClientArguments['flags'];
}

export async function parseResourceArgs(
  command: ClientCommand,
  argv: readonly string[],
): Promise<ResourceArgs> {
  const { flags, positionals } = parseClientArguments(command, argv);
  const [first = '', ...rest] = positionals;
  if (first === '') throw new UsageError(`specify the resource to ${command}: RESOURCE [NAME]`);
  const [word, name, extra] = first.includes('/')
    ? [...splitResourceAndName(first), ...rest]
    : [first, ...rest];
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  if (name !== undefined) checkName(name);
  const client = await ApiClient.open(flags.kubeconfig);
  const resource = await new RestMapper(client).resolveName(word);
  const namespace =
    flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
  return { client, resource, name, namespace, flags };
}

export type ObjectArgs = ResourceArgs & { readonly name: string };

/** Like `parseResourceArgs`, for commands that require an object name. */
export async function parseObjectArgs(
  command: ClientCommand,
  argv: readonly string[],
): Promise<ObjectArgs> {
  const { positionals } = parseClientArguments(command, argv);
  const [first = '', second = ''] = positionals;
  if (first === '' || (second === '' && !/\/./.test(first)))
    throw new UsageError(`specify an object: frontdesk ${command} KIND/NAME`);
  const args = await parseResourceArgs(command, argv);
  return { ...args, name: args.name ?? '' };
}
