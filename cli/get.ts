// frontdesk get and watch: the server's own tables, or the objects as YAML, JSON or names; -w and watch go on with what changes.
import type { ClientArguments } from './client-flags.js';
import { documentOf, textOf, withoutManagedFields } from './inspected.js';
import { itemsOf } from './list-items.js';
import { pathOf, shownName } from './resource-names.js';
import { TablePrinter, type Table } from './table.js';
import { readWanted, type Wanted } from './wanted.js';

const tableForm = 'application/json;as=Table;v=v1;g=meta.k8s.io';

type Output = ClientArguments['flags']['output'];

interface Listed {
  readonly metadata?: { readonly name?: string; readonly resourceVersion?: string };
  readonly items?: readonly Listed[];
}

export async function get(argv: readonly string[]): Promise<number> {
  const wanted = await readWanted('get', argv);
  const { client, flags } = wanted;
  if (flags.watch === true) await follow(wanted, false);
  else process.stdout.write(await shownNow(wanted));
  client.close();
  return 0;
}

export async function watch(argv: readonly string[]): Promise<number> {
  const wanted = await readWanted('watch', argv);
  await follow(wanted, true);
  wanted.client.close();
  return 0;
}

const shownObject = (object: unknown, flags: Wanted['flags']): unknown =>
  flags['show-managed-fields'] === true ? object : withoutManagedFields(object);

const isTable = (output: Output): boolean =>
  output === undefined || output === 'table' || output === 'wide';

async function shownNow({ client, resource, name, namespace, flags }: Wanted): Promise<string> {
  const { output, selector } = flags;
  const query = new URLSearchParams(selector === undefined ? {} : { labelSelector: selector });
  const path = `${pathOf(resource, namespace, name)}?${query.toString()}`;
  const accept = isTable(output) ? tableForm : 'application/json';
  const { body } = await client.send({ path, accept });
  const answer = JSON.parse(body) as Listed; // as: an object or a list of them
  if (output === 'yaml' || output === 'json') {
    const items = itemsOf(answer)?.map((item) => shownObject(item, flags));
    return textOf(items ? { ...answer, items } : shownObject(answer, flags), output, true);
  }
  if (output === 'name') {
    const objects = answer.items ?? [answer];
    return objects.map(({ metadata }) => `${shownName(resource, metadata?.name ?? '')}\n`).join('');
  }
  const table = answer as Table; // as: what was asked for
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

/** First what there is, then each change. `events`: with what happened, as `watch` shows it. */
async function follow(wanted: Wanted, events: boolean): Promise<void> {
  const { client, resource, name, namespace, flags } = wanted;
  const { output, selector } = flags;
  const query = new URLSearchParams();
  if (selector !== undefined) query.set('labelSelector', selector);
  if (name !== undefined) query.set('fieldSelector', `metadata.name=${name}`);
  const ask = (): { path: string; accept?: string } => ({
    path: `${pathOf(resource, namespace)}?${query.toString()}`,
    ...(isTable(output) ? { accept: tableForm } : {}),
  });
  const printer = tablePrinter({ resource, namespace, output }, { events });
  const show = async (type: string, object: unknown): Promise<void> => {
    // as: what was asked for
    if (isTable(output)) process.stdout.write(printer.print(object as Table, type));
    else if (output === 'name')
      process.stdout.write(`${shownName(resource, (object as Listed).metadata?.name ?? '')}\n`);
    else {
      const shown = shownObject(object, flags);
      process.stdout.write(documentOf(events ? { type, object: shown } : shown, output ?? ''));
    }
  };
  const now = (await client.json(ask())) as Listed; // as: a list, or a table of one
  if (isTable(output)) await show('ADDED', now);
  else for (const item of itemsOf(now) ?? []) await show('ADDED', item);
  query.set('watch', 'true');
  query.set('resourceVersion', now.metadata?.resourceVersion ?? '');
  for await (const line of client.lines(ask())) {
    const { type, object } = JSON.parse(line) as { type: string; object: unknown }; // as: a watch frame
    if (type === 'ERROR') throw new Error((object as { message?: string }).message ?? line);
    await show(type, object);
  }
}
