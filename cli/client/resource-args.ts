// Resolves the arguments of a read command: `pods`, `pod web` or `deploy/web`.
import { UsageError } from '../../apiserver/flags/config.js';
import { ApiClient } from './api-client.js';
import { parseClientArguments, type ClientArguments, type ClientCommand } from './flags.js';
import {
  checkName,
  ResourceNames,
  splitResourceAndName,
  type ServedResource,
} from './rest-mapper.js';

export interface Wanted {
  readonly client: ApiClient;
  readonly resource: ServedResource;
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  readonly flags: ClientArguments['flags'];
}

export async function readWanted(command: ClientCommand, argv: readonly string[]): Promise<Wanted> {
  const { flags, words } = parseClientArguments(command, argv);
  const [first = '', ...rest] = words;
  if (first === '') throw new UsageError(`specify the resource to ${command}: RESOURCE [NAME]`);
  const [word, name, extra] = first.includes('/')
    ? [...splitResourceAndName(first), ...rest]
    : [first, ...rest];
  if (extra !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(extra)}`);
  if (name !== undefined) checkName(name);
  const client = await ApiClient.open(flags.kubeconfig);
  const resource = await new ResourceNames(client).ofWord(word);
  const namespace =
    flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
  return { client, resource, name, namespace, flags };
}

export type WantedObject = Wanted & { readonly name: string };

/** Like `parseResourceArgs`, for commands that require an object name. */
export async function readWantedObject(
  command: ClientCommand,
  argv: readonly string[],
): Promise<WantedObject> {
  const { words } = parseClientArguments(command, argv);
  const [first = '', second = ''] = words;
  if (first === '' || (second === '' && !/\/./.test(first)))
    throw new UsageError(`specify an object: frontdesk ${command} KIND/NAME`);
  const wanted = await readWanted(command, argv);
  return { ...wanted, name: wanted.name ?? '' };
}
