// frontdesk get and watch. They print the server's tables, or objects as YAML, JSON or names.
import type { ClientArguments } from '../client/flags.js';
import { documentOf, textOf, withoutManagedFields } from './inspect-format.js';
import { itemsOf } from '../client/list-items.js';
import { pathOf, shownName } from '../client/rest-mapper.js';
import { TablePrinter, type Table } from '../output/table.js';
import { readWanted, type Wanted } from '../client/resource-args.js';
import { parseOwnJson } from '../../apiserver/apimachinery/json/json.js';

const tableMediaType = 'application/json;as=Table;v=v1;g=meta.k8s.io';

type Output = ClientArguments['flags']['output'];

interface Listed {
  readonly metadata?: { readonly name?: string; readonly resourceVersion?: string };
  readonly items?: readonly Listed[];
}

// Safe because the server responds with an object, a list or a Table. JSON.parse would round
// 64-bit integers.
const parseResponse = (body: string): Listed => parseOwnJson(body) as Listed;

export async function get(argv: readonly string[]): Promise<number> {
  const wanted = await readWanted('get', argv);
  const { client, flags } = wanted;
  if (flags.watch === true) await listAndWatch(wanted, false);
  else process.stdout.write(await formatCurrent(wanted));
  client.close();
  return 0;
}

export async function watch(argv: readonly string[]): Promise<number> {
  const wanted = await readWanted('watch', argv);
  await listAndWatch(wanted, true);
  wanted.client.close();
  return 0;
}

const shownObject = (object: unknown, flags: Wanted['flags']): unknown =>
  flags['show-managed-fields'] === true ? object : withoutManagedFields(object);

const isTable = (output: Output): boolean =>
  output === undefined || output === 'table' || output === 'wide';

async function formatCurrent({
  client,
  resource,
  name,
  namespace,
  flags,
}: Wanted): Promise<string> {
  const { output, selector } = flags;
  const query = new URLSearchParams(selector === undefined ? {} : { labelSelector: selector });
  const path = `${pathOf(resource, namespace, name)}?${query.toString()}`;
  const accept = isTable(output) ? tableMediaType : 'application/json';
  const { body } = await client.send({ path, accept });
  const response = parseResponse(body);
  if (output === 'yaml' || output === 'json') {
    const items = itemsOf(response)?.map((item) => shownObject(item, flags));
    return textOf(items ? { ...response, items } : shownObject(response, flags), output, true);
  }
  if (output === 'name') {
    const objects = response.items ?? [response];
    return objects.map(({ metadata }) => `${shownName(resource, metadata?.name ?? '')}\n`).join('');
  }
  // Safe because the Accept header requested a Table.
  const table = response as Table;
  if (table.rows.length === 0) return 'No resources found\n';
  return tablePrinter({ resource, namespace, output }).print(table);
}

const tablePrinter = (
  { resource, namespace, output }: Pick<Wanted, 'resource' | 'namespace'> & { output: Output },
  growth?: { readonly events: boolean },
): TablePrinter =>
  new TablePrinter({
    wide: output === 'wide',
    namespaces: resource.namespaced && namespace === undefined,
    events: growth?.events === true,
    grows: growth !== undefined,
  });

/** Prints the existing objects, then each change. `events` adds the type of each event. */
async function listAndWatch(wanted: Wanted, events: boolean): Promise<void> {
  const { client, resource, name, namespace, flags } = wanted;
  const { output, selector } = flags;
  const query = new URLSearchParams();
  if (selector !== undefined) query.set('labelSelector', selector);
  if (name !== undefined) query.set('fieldSelector', `metadata.name=${name}`);
  const request = (): { path: string; accept?: string } => ({
    path: `${pathOf(resource, namespace)}?${query.toString()}`,
    ...(isTable(output) ? { accept: tableMediaType } : {}),
  });
  const printer = tablePrinter({ resource, namespace, output }, { events });
  const show = (type: string, object: unknown): void => {
    // Safe because the Accept header determines the type of the object.
    if (isTable(output)) process.stdout.write(printer.print(object as Table, type));
    else if (output === 'name')
      process.stdout.write(`${shownName(resource, (object as Listed).metadata?.name ?? '')}\n`);
    else {
      const shown = shownObject(object, flags);
      process.stdout.write(documentOf(events ? { type, object: shown } : shown, output ?? ''));
    }
  };
  const now = parseResponse((await client.send(request())).body);
  if (isTable(output)) show('ADDED', now);
  else for (const item of itemsOf(now) ?? []) show('ADDED', item);
  query.set('watch', 'true');
  query.set('resourceVersion', now.metadata?.resourceVersion ?? '');
  for await (const line of client.lines(request())) {
    // Safe because each line of a watch is an event.
    const { type, object } = parseOwnJson(line) as { type: string; object: unknown };
    if (type === 'ERROR') throw new Error((object as { message?: string }).message ?? line);
    show(type, object);
  }
}
