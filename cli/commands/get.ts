// frontdesk get and watch. They print the server's tables, or objects as YAML, JSON or names.
import { UsageError } from '../../apiserver/flags/config.js';
import { ApiClient, ServerError } from '../client/api-client.js';
import { parseClientArguments, type ClientArguments } from '../client/flags.js';
import { reportError } from '../client/manifests.js';
import { formatDocument, formatValue, withoutManagedFields } from './inspect-format.js';
import { itemsOf } from '../client/list-items.js';
import {
  checkName,
  resourcePath,
  RestMapper,
  formatObjectName,
  splitResourceAndName,
  type ServedResource,
} from '../client/rest-mapper.js';
import { TablePrinter, type Table } from '../output/table.js';
import { parseResourceArgs, type ResourceArgs } from '../client/resource-args.js';
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.js';

const tableMediaType = 'application/json;as=Table;v=v1;g=meta.k8s.io';

type Output = ClientArguments['flags']['output'];

interface ObjectOrList {
  readonly metadata?: { readonly name?: string; readonly resourceVersion?: string };
  readonly items?: readonly ObjectOrList[];
}

// Safe because the server responds with an object, a list or a Table. JSON.parse would round
// 64-bit integers.
const parseResponse = (body: string): ObjectOrList => parseTrustedJson(body) as ObjectOrList;

export async function get(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('get', argv);
  if (flags.watch === true) {
    const args = await parseResourceArgs('get', argv);
    await listAndWatch(args, false);
    args.client.close();
    return 0;
  }
  const requested = parseResourceArguments(positionals);
  const client = await ApiClient.open(flags.kubeconfig);
  try {
    const resources = new RestMapper(client);
    const namespace =
      flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
    const targets: ResourceArgs[] = [];
    for (const [word, name] of requested) {
      for (const resource of await resources.ofWordOrCategory(word))
        targets.push({ client, resource, name, namespace, flags });
    }
    return await printCurrent(targets, flags);
  } finally {
    client.close();
  }
}

/** Parses `RESOURCE[,RESOURCE...] [NAME...]` or `RESOURCE/NAME...`. */
function parseResourceArguments(words: readonly string[]): [resource: string, name?: string][] {
  const [first = '', ...names] = words;
  if (first === '') throw new UsageError('specify the resource to get: RESOURCE [NAME]');
  if (first.includes('/')) return words.map(splitResourceAndName);
  for (const name of names) checkName(name);
  const resources = first.split(',');
  if (names.length === 0) return resources.map((resource) => [resource]);
  return resources.flatMap((resource) => names.map((name): [string, string] => [resource, name]));
}

export async function watch(argv: readonly string[]): Promise<number> {
  const args = await parseResourceArgs('watch', argv);
  await listAndWatch(args, true);
  args.client.close();
  return 0;
}

const objectToPrint = (object: unknown, flags: ResourceArgs['flags']): unknown =>
  flags['show-managed-fields'] === true ? object : withoutManagedFields(object);

const isTable = (output: Output): boolean =>
  output === undefined || output === 'table' || output === 'wide';

interface Result {
  readonly target: ResourceArgs;
  readonly response: ObjectOrList;
}

/** Resolves to the exit code. As in kubectl, a target that fails does not hide the others. */
async function printCurrent(
  targets: readonly ResourceArgs[],
  flags: ResourceArgs['flags'],
): Promise<number> {
  const { output, selector } = flags;
  const query = new URLSearchParams(selector === undefined ? {} : { labelSelector: selector });
  const accept = isTable(output) ? tableMediaType : 'application/json';
  const results: Result[] = [];
  for (const target of targets) {
    const path = `${resourcePath(target.resource, target.namespace, target.name)}?${query.toString()}`;
    try {
      const { body } = await target.client.send({ path, accept });
      results.push({ target, response: parseResponse(body) });
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      reportError(error);
    }
  }
  const [first] = results;
  if (first === undefined) return 1;
  if (output === 'yaml' || output === 'json') {
    const items = results
      .flatMap(({ response }) => itemsOf(response) ?? [response])
      .map((item) => objectToPrint(item, flags));
    const list = targets.length > 1 ? { apiVersion: 'v1', kind: 'List' } : first.response;
    const isOneObject = targets.length === 1 && first.target.name !== undefined;
    process.stdout.write(formatValue(isOneObject ? items[0] : { ...list, items }, output, true));
  } else if (output === 'name') process.stdout.write(results.map(formatNames).join(''));
  else {
    const showKinds = targets.some(({ resource }) => resource !== first.target.resource);
    process.stdout.write(formatTables(results, output, showKinds));
  }
  return results.length === targets.length ? 0 : 1;
}

const formatNames = ({ target, response }: Result): string =>
  (response.items ?? [response])
    .map(({ metadata }) => `${formatObjectName(target.resource, metadata?.name ?? '')}\n`)
    .join('');

/** Formats one table per resource. `showKinds` prefixes each name with its kind. */
function formatTables(results: readonly Result[], output: Output, showKinds: boolean): string {
  const tables = new Map<ServedResource, Table>();
  for (const { target, response } of results) {
    const { resource } = target;
    // Safe because the Accept header requested a Table.
    const { columnDefinitions, rows } = response as Table;
    if (rows.length === 0) continue;
    const nameColumn = showKinds ? columnDefinitions.findIndex(({ name }) => name === 'Name') : -1;
    const shownRows = rows.map((row) => ({
      ...row,
      cells: row.cells.map((cell, index) =>
        index === nameColumn ? formatObjectName(resource, String(cell)) : cell,
      ),
    }));
    const earlierRows = tables.get(resource)?.rows ?? [];
    tables.set(resource, { columnDefinitions, rows: [...earlierRows, ...shownRows] });
  }
  if (tables.size === 0) return 'No resources found\n';
  const namespace = results[0]?.target.namespace;
  return [...tables]
    .map(([resource, table]) => tablePrinter({ resource, namespace, output }).print(table))
    .join('\n');
}

const tablePrinter = (
  {
    resource,
    namespace,
    output,
  }: Pick<ResourceArgs, 'resource' | 'namespace'> & { output: Output },
  growth?: { readonly events: boolean },
): TablePrinter =>
  new TablePrinter({
    wide: output === 'wide',
    namespaces: resource.namespaced && namespace === undefined,
    events: growth?.events === true,
    grows: growth !== undefined,
  });

/** Prints the existing objects, then each change. `events` adds the type of each event. */
async function listAndWatch(args: ResourceArgs, events: boolean): Promise<void> {
  const { client, resource, name, namespace, flags } = args;
  const { output, selector } = flags;
  const query = new URLSearchParams();
  if (selector !== undefined) query.set('labelSelector', selector);
  if (name !== undefined) query.set('fieldSelector', `metadata.name=${name}`);
  const request = (): { path: string; accept?: string } => ({
    path: `${resourcePath(resource, namespace)}?${query.toString()}`,
    ...(isTable(output) ? { accept: tableMediaType } : {}),
  });
  const printer = tablePrinter({ resource, namespace, output }, { events });
  const show = (type: string, object: unknown): void => {
    // Safe because the Accept header determines the type of the object.
    if (isTable(output)) process.stdout.write(printer.print(object as Table, type));
    else if (output === 'name')
      process.stdout.write(
        `${formatObjectName(resource, (object as ObjectOrList).metadata?.name ?? '')}\n`,
      );
    else {
      const printed = objectToPrint(object, flags);
      process.stdout.write(
        formatDocument(events ? { type, object: printed } : printed, output ?? ''),
      );
    }
  };
  const initial = parseResponse((await client.send(request())).body);
  if (isTable(output)) show('ADDED', initial);
  else for (const item of itemsOf(initial) ?? []) show('ADDED', item);
  query.set('watch', 'true');
  query.set('resourceVersion', initial.metadata?.resourceVersion ?? '');
  for await (const line of client.lines(request())) {
    // Safe because each line of a watch is an event.
    const { type, object } = parseTrustedJson(line) as { type: string; object: unknown };
    if (type === 'ERROR') throw new Error((object as { message?: string }).message ?? line);
    show(type, object);
  }
}
