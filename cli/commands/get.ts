// frontdesk get and watch. They print the server's tables, or the objects in another format.
import { withoutManagedFields } from '../../apiserver/apimachinery/without-managed-fields.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { parseClientArguments, selectorQuery, type ClientArguments } from '../client/flags.ts';
import { connect, createMapper, reportError, watchLines, type ClientHost } from '../client/host.ts';
import { withMissingNamespace } from '../client/missing-namespace.ts';
import { formatDocument, formatValue } from './inspect-format.ts';
import { itemsOf } from '../../client/list-items.ts';
import { resourcePath, formatObjectName, type ServedResource } from '../../client/rest-mapper.ts';
import { TablePrinter, type Table } from '../output/table.ts';
import {
  checkNamedObject,
  parseTypeArguments,
  resolveTypeArgument,
  parseResourceArgs,
  type ResourceArgs,
} from '../client/resource-args.ts';
import { parseCustomColumns, type CustomColumns } from '../output/custom-columns.ts';
import {
  compileFlag,
  parseFieldPath,
  parseTemplate,
  type Template,
} from '../output/json-path-template.ts';
import { sortByField } from '../output/sort-by-field.ts';
import { parseTrustedJson, toJson } from '../../apiserver/apimachinery/json/json.ts';
import { escapeFieldValue } from '../../apiserver/apimachinery/selectors/escape-field-value.ts';

const tableMediaType = 'application/json;as=Table;v=v1;g=meta.k8s.io';

type Flags = ClientArguments['flags'];

/** The output flags, compiled. */
interface Output {
  /** The value of -o, without its template. */
  readonly format: string;
  readonly template: Template | undefined;
  readonly columns: CustomColumns | undefined;
  readonly sort: <T>(items: readonly T[], objectOf: (item: T) => unknown) => readonly T[];
}

interface ObjectOrList {
  readonly metadata?: { readonly name?: string; readonly resourceVersion?: string };
  readonly items?: readonly ObjectOrList[];
  readonly rows?: Table['rows'];
}

// Safe because the server responds with an object, a list or a Table. JSON.parse would round
// 64-bit integers.
const parseResponse = (body: string): ObjectOrList => parseTrustedJson(body) as ObjectOrList;

export async function get(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseClientArguments('get', argv);
  const { flags } = args;
  if (flags.raw !== undefined) return getRaw(flags.raw, args, host);
  const output = parseOutput(flags);
  if (flags.watch === true) {
    if (flags['sort-by'] !== undefined) throw new UsageError('--sort-by cannot sort a watch');
    const watched = await findWatched('get', argv, host);
    await printListThenChanges(watched, output, flags['output-watch-events'] === true, host);
    watched.client.close();
    return 0;
  }
  if (flags['output-watch-events'] === true)
    throw new UsageError('--output-watch-events needs --watch');
  const plan =
    flags.filename === undefined ? planNames(args, host) : await planManifests(args, argv, host);
  const client = await connect(host, flags);
  try {
    const { targets, isComplete } = await plan(client);
    protectSecrets(targets, output, host);
    const exitCode = await printCurrent(targets, output, flags, host);
    return isComplete ? exitCode : 1;
  } finally {
    client.close();
  }
}

/** Only the server's tables and the names cannot show the values of a Secret. */
function protectSecrets(targets: readonly ResourceArgs[], output: Output, host: ClientHost): void {
  if (isTable(output.format) || output.format === 'name') return;
  if (targets.some(({ resource }) => resource.groupVersion === 'v1' && resource.kind === 'Secret'))
    host.protectStdout?.();
}

/** Resolves arguments that have been checked to what the server has. */
type GetPlanner = (client: ApiClient) => Promise<{ targets: ResourceArgs[]; isComplete: boolean }>;

function planNames({ flags, positionals }: ClientArguments, host: ClientHost): GetPlanner {
  if (!positionals[0]) throw new UsageError('specify the resource to get: RESOURCE [NAME]');
  const requested = parseTypeArguments(positionals);
  if (selectorQuery(flags).size > 0 && requested.some(({ name }) => name !== undefined))
    throw new UsageError('specify either resource names or a selector, not both');
  return async (client) => {
    const resources = createMapper(host, client);
    const namespace =
      flags['all-namespaces'] === true ? undefined : (flags.namespace ?? client.namespace);
    const targets: ResourceArgs[] = [];
    for (const argument of requested) {
      const { name } = argument;
      for (const resource of await resolveTypeArgument(resources, argument)) {
        if (name !== undefined) checkNamedObject(resource, flags);
        targets.push({ client, resource, name, namespace, flags });
      }
    }
    return { targets, isComplete: true };
  };
}

async function planManifests(
  args: ClientArguments,
  argv: readonly string[],
  host: ClientHost,
): Promise<GetPlanner> {
  const { flags } = args;
  if (flags['all-namespaces'] === true) throw new UsageError('specify either -A or -f, not both');
  // The code that reads manifests is loaded only for -f, so that a plain get starts sooner.
  const { createPlanner } = await import('../client/targets.ts');
  const plan = await createPlanner('get', args, argv, host);
  return async (client) => {
    const { targets, isComplete } = await plan(client);
    return { targets: targets.map((target) => ({ ...target, client, flags })), isComplete };
  };
}

/** The responses to these paths have a key, a token or stored data. */
const secretPaths = [
  /^\/store\//,
  /^\/debug\/console-link/,
  /^(\/at\/\d+)?\/api\/v1\/(.+\/)?secrets(\/|$)/,
];

/** Prints the response as it arrives, so that the path can also be that of a watch. */
async function getRaw(
  path: string,
  { flags, positionals }: ClientArguments,
  host: ClientHost,
): Promise<number> {
  if (positionals.length > 0 || flags.filename !== undefined)
    throw new UsageError('arguments may not be passed when --raw is specified');
  if (flags.watch === true || flags.output !== undefined || selectorQuery(flags).size > 0)
    throw new UsageError('--raw may not be specified with --watch, --output or a selector');
  if (!path.startsWith('/')) throw new UsageError('--raw must be a valid URL path, such as /api');
  // The URL parser escapes the characters that a request line cannot contain, such as spaces.
  const { pathname, search } = new URL(`http://server${path}`);
  const client = await connect(host, flags);
  try {
    if (secretPaths.some((pattern) => pattern.test(pathname))) host.protectStdout?.();
    const request = { path: pathname + search, accept: 'application/json, */*' };
    if (host.stdoutBytes === undefined)
      for await (const text of client.stream(request)) host.stdout(text);
    else for await (const bytes of await client.bytes(request)) host.stdoutBytes(bytes);
    return 0;
  } finally {
    client.close();
  }
}

export async function watch(argv: readonly string[], host: ClientHost): Promise<number> {
  const output = parseOutput(parseClientArguments('watch', argv).flags);
  const args = await findWatched('watch', argv, host);
  await printListThenChanges(args, output, true, host);
  args.client.close();
  return 0;
}

/** As in kubectl, a file to watch must have exactly one object. */
async function findWatched(
  command: 'get' | 'watch',
  argv: readonly string[],
  host: ClientHost,
): Promise<ResourceArgs> {
  const args = parseClientArguments(command, argv);
  const { filename } = args.flags;
  if (filename === undefined) return parseResourceArgs(command, argv, host);
  const plan = await planManifests(args, argv, host);
  const client = await connect(host, args.flags);
  const { targets, isComplete } = await plan(client);
  const [target] = targets;
  if (isComplete && target !== undefined && targets.length === 1) return target;
  client.close();
  if (!isComplete) throw new Error(`cannot watch ${filename}`);
  throw new UsageError(
    `a watch takes one object, but ${filename} has ${targets.length}; specify RESOURCE [NAME] instead`,
  );
}

function parseOutput(flags: Flags): Output {
  const [format = '', text = ''] = (flags.output ?? 'table').split(/=(.*)/s);
  for (const name of ['show-labels', 'show-resource-version', 'label-columns'] as const)
    if (flags[name] && !isTable(format))
      throw new UsageError(`--${name} cannot be used with -o ${format}`);
  const sortBy = flags['sort-by'];
  const sortPath =
    sortBy === undefined ? undefined : compileFlag('--sort-by', parseFieldPath, sortBy);
  return {
    format,
    template: format === 'jsonpath' ? compileFlag('-o jsonpath', parseTemplate, text) : undefined,
    columns:
      format === 'custom-columns'
        ? compileFlag('-o custom-columns', parseCustomColumns, text)
        : undefined,
    sort: (items, objectOf) =>
      sortPath === undefined
        ? items
        : sortByField(items, (item) => sortPath(toJson(objectOf(item)))[0]),
  };
}

const objectToPrint = (object: unknown, flags: Flags): unknown =>
  flags['show-managed-fields'] === true ? object : withoutManagedFields(object);

const isTable = (format: string): boolean => format === 'table' || format === 'wide';

interface Result {
  readonly target: ResourceArgs;
  readonly response: ObjectOrList;
}

/** Resolves to the exit code. As in kubectl, a target that fails does not hide the others. */
async function printCurrent(
  targets: readonly ResourceArgs[],
  output: Output,
  flags: Flags,
  host: ClientHost,
): Promise<number> {
  const query = selectorQuery(flags);
  const showsTable = isTable(output.format);
  if (showsTable && flags['sort-by'] !== undefined) query.set('includeObject', 'Object');
  const accept = showsTable ? tableMediaType : 'application/json';
  const ignoresNotFound = flags['ignore-not-found'] === true;
  const results: Result[] = [];
  let exitCode = 0;
  for (const target of targets) {
    const path = `${resourcePath(target.resource, target.namespace, target.name)}?${query.toString()}`;
    try {
      const { body } = await target.client.send({ path, accept });
      results.push({ target, response: parseResponse(body) });
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      if (error.code === 404 && ignoresNotFound) continue;
      const namespace = target.resource.namespaced ? target.namespace : undefined;
      reportError(host, await withMissingNamespace(error, target.client, namespace));
      exitCode = 1;
    }
  }
  const [first] = results;
  const isEmpty = ({ response }: Result): boolean =>
    (response.items ?? response.rows)?.length === 0;
  if (first === undefined || (ignoresNotFound && results.every(isEmpty))) return exitCode;
  if (showsTable) {
    const showKinds = targets.some(({ resource }) => resource !== first.target.resource);
    const text = formatTables(results, output, showKinds);
    if (text === '') reportEmpty(targets, flags, host);
    else host.stdout(text);
  } else {
    // As in kubectl, a file yields a List only if several of its objects were found.
    const isSingle = (flags.filename === undefined ? targets : results).length === 1;
    host.stdout(formatObjects(results, output, isSingle ? first : undefined, flags));
  }
  return exitCode;
}

function reportEmpty(targets: readonly ResourceArgs[], flags: Flags, host: ClientHost): void {
  const { namespace = 'default' } = targets.find(({ resource }) => resource.namespaced) ?? {};
  const namespaceSuffix = namespace === 'default' ? '' : ` in ${namespace} namespace.`;
  // Scripts count the lines of a table that has no header.
  const write = flags['no-headers'] === true ? host.stderr : host.stdout;
  write(`No resources found${namespaceSuffix}\n`);
}

/** @param singleResult The result, if the command has a single target. */
function formatObjects(
  results: readonly Result[],
  output: Output,
  singleResult: Result | undefined,
  flags: Flags,
): string {
  const { format, template, columns } = output;
  const entries = output.sort(
    results.flatMap(({ target, response }) =>
      (itemsOf(response) ?? [response]).map((object) => ({ resource: target.resource, object })),
    ),
    ({ object }) => object,
  );
  if (format === 'name')
    return entries.map(({ resource, object }) => formatName(resource, object)).join('');
  const objects = entries.map(({ object }) => toJson(object));
  if (columns !== undefined) return customColumnsPrinter(flags).print(columns(objects));
  const list = { apiVersion: 'v1', kind: 'List' };
  const isOneObject = singleResult?.target.name !== undefined;
  if (template !== undefined)
    return template(
      (isOneObject ? objects[0] : undefined) ?? {
        ...list,
        items: objects,
        metadata: { resourceVersion: '' },
      },
    );
  const items = objects.map((object) => objectToPrint(object, flags));
  return formatValue(
    isOneObject ? items[0] : { ...(singleResult?.response ?? list), items },
    format,
    true,
  );
}

// Safe because the server responds with objects.
const formatName = (resource: ServedResource, object: unknown): string =>
  `${formatObjectName(resource, (object as ObjectOrList).metadata?.name ?? '')}\n`;

/** Formats one table per resource. `showKinds` prefixes each name with its kind. */
function formatTables(results: readonly Result[], output: Output, showKinds: boolean): string {
  const tables = new Map<ServedResource, Table & { readonly target: ResourceArgs }>();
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
    tables.set(resource, { target, columnDefinitions, rows: [...earlierRows, ...shownRows] });
  }
  return [...tables.values()]
    .map((table) =>
      tablePrinter(table.target).print({
        ...table,
        rows: output.sort(table.rows, (row) => row.object),
      }),
    )
    .join(results[0]?.target.flags['no-headers'] === true ? '' : '\n');
}

/** `events` is set only for a watch. If it is true, the table shows the type of each event. */
const tablePrinter = (
  { resource, namespace, flags }: ResourceArgs,
  events?: boolean,
  maxWidth = Infinity,
): TablePrinter =>
  new TablePrinter({
    maxWidth,
    wide: flags.output === 'wide',
    namespaces: resource.namespaced && namespace === undefined,
    labels: flags['show-labels'] === true,
    labelColumns: flags['label-columns'] ?? [],
    resourceVersions: flags['show-resource-version'] === true,
    heading: flags['no-headers'] === true ? 'none' : 'upper-case',
    events: events === true,
    expectsMoreRows: events !== undefined,
  });

const customColumnsPrinter = (flags: Flags, events?: boolean, maxWidth = Infinity): TablePrinter =>
  new TablePrinter({
    maxWidth,
    wide: false,
    namespaces: false,
    heading: flags['no-headers'] === true ? 'none' : 'verbatim',
    events: events === true,
    expectsMoreRows: events !== undefined,
  });

/** Prints the existing objects, unless it resumes, and then each change. `events` adds its type. */
async function printListThenChanges(
  args: ResourceArgs,
  output: Output,
  events: boolean,
  host: ClientHost,
): Promise<void> {
  protectSecrets([args], output, host);
  const { client, resource, name, namespace, flags } = args;
  const { format, template, columns } = output;
  const query = selectorQuery(flags);
  if (name !== undefined)
    query.set(
      'fieldSelector',
      [`metadata.name=${escapeFieldValue(name)}`, ...query.getAll('fieldSelector')].join(),
    );
  const request = (): { path: string; accept?: string } => ({
    path: `${resourcePath(resource, namespace)}?${query.toString()}`,
    ...(isTable(format) ? { accept: tableMediaType } : {}),
  });
  const printer = columns
    ? customColumnsPrinter(flags, events, host.screen.columns)
    : tablePrinter(args, events, host.screen.columns);
  const formatEvent = (type: string, object: unknown): string => {
    // Safe because the Accept header determines the type of the object.
    if (isTable(format)) return printer.print(object as Table, type);
    if (columns !== undefined) return printer.print(columns([toJson(object)]), type);
    if (format === 'name') return formatName(resource, object);
    if (template !== undefined) return template(toJson(events ? { type, object } : object));
    const printed = objectToPrint(object, flags);
    return formatDocument(events ? { type, object: printed } : printed, format);
  };
  const show = (type: string, object: unknown): void => {
    host.stdout(formatEvent(type, object));
  };
  const showExisting = async (): Promise<string> => {
    const initial = parseResponse((await client.send(request())).body);
    if (isTable(format)) show('ADDED', initial);
    else for (const item of itemsOf(initial) ?? []) show('ADDED', item);
    return initial.metadata?.resourceVersion ?? '';
  };
  await warnOfFutureVersion(args, host);
  query.set('resourceVersion', String(flags['resource-version'] ?? (await showExisting())));
  query.set('watch', 'true');
  for await (const line of watchLines(host, client, request())) {
    // Safe because each line of a watch is an event.
    const { type, object } = parseTrustedJson(line) as { type: string; object: unknown };
    if (type === 'ERROR') throw watchError(object);
    show(type, object);
  }
}

/** As kube-apiserver does, the server accepts a watch from a future revision and sends nothing. */
async function warnOfFutureVersion(
  { client, resource, namespace, flags }: ResourceArgs,
  host: ClientHost,
): Promise<void> {
  const requested = flags['resource-version'];
  if (requested === undefined) return;
  try {
    const { body } = await client.send({ path: `${resourcePath(resource, namespace)}?limit=1` });
    const current = Number(parseResponse(body).metadata?.resourceVersion);
    if (requested > current)
      host.stderr(
        `frontdesk: resourceVersion ${requested} is in the future: the current revision is ${current}, and the watch prints only the changes after ${requested}\n`,
      );
  } catch (error) {
    // A user may be permitted to watch but not to list.
    if (!(error instanceof ServerError)) throw error;
  }
}

function watchError(status: unknown): Error {
  // Safe because the object of an ERROR event is a Status.
  const { code, message = 'the watch failed' } = status as { code?: number; message?: string };
  const advice = '; those changes are no longer kept, so watch again without --resource-version';
  return new Error(code === 410 ? message + advice : message);
}
