// The output formats of etcdctl 3.4. Each function describes one kind of response in all of them.
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { formatTable } from '../../../cli/commands/snapshot-table.ts';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { EtcdResponse } from '../../cluster/etcd-protocol.ts';

export const formats = ['simple', 'json', 'fields', 'table'] as const;

export interface OutputOptions {
  readonly format: (typeof formats)[number];
  readonly isHex: boolean;
  readonly printsOnlyValues: boolean;
  readonly maxTableWidth: number;
}

interface Table {
  readonly headings: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** The lines of a response in each format. Only a list of members or endpoints has a table. */
export interface Output {
  readonly simple: readonly string[];
  readonly fields: readonly string[];
  readonly json: unknown;
  readonly table?: Table;
}

export function formatOutput(output: Output, { format, maxTableWidth }: OutputOptions): string {
  if (format === 'table') return output.table ? fitTable(output.table, maxTableWidth) : '';
  const lines = format === 'json' ? [toGoJson(output.json)] : output[format];
  return lines.map((line) => `${line}\n`).join('');
}

/**
 * Continues the columns that do not fit in another table below, so that no row wraps. Each table
 * starts with the first column, which identifies the row.
 */
function fitTable({ headings, rows }: Table, maxWidth: number): string {
  const formatColumns = (from: number, to: number): string => {
    const isShown = (_cell: string, n: number): boolean => n === 0 || (n >= from && n < to);
    return formatTable(
      headings.filter(isShown),
      rows.map((cells) => cells.filter(isShown)),
    );
  };
  let text = '';
  let from = 1;
  while (from < headings.length) {
    let to = headings.length;
    while (to > from + 1 && formatColumns(from, to).indexOf('\n') > maxWidth) to--;
    // Two tables share the border between them, because the terminal has few lines.
    text = `${text.replace(/.*\n$/, '')}${formatColumns(from, to)}\n`;
    from = to;
  }
  return text;
}

/** A value that is no protobuf message, and so keeps its zero values. */
export class PlainJson {
  readonly text: string;

  constructor(value: unknown) {
    this.text = JSON.stringify(value);
  }
}

/** Go leaves out the zero values of protobuf messages, whose field names are not capitalized. */
function toGoJson(value: unknown): string {
  if (value instanceof PlainJson) return value.text;
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`;
  if (Array.isArray(value)) return `[${value.map(toGoJson).join()}]`;
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const members = Object.entries(value)
    .filter(([name, member]) => /^[A-Z]/.test(name) || !isZero(member))
    .map(([name, member]) => `"${name}":${toGoJson(member)}`);
  return `{${members.join()}}`;
}

const isZero = (value: unknown): boolean =>
  Array.isArray(value) || value instanceof Uint8Array ? value.length === 0 : !value;

type KeyValue = NonNullable<EtcdResponse<'put'>['prev_kv']>;
type Header = EtcdResponse<'put'>['header'];

export const field = (name: string, value: string | number | bigint | boolean = 0): string =>
  `"${name}" : ${String(value)}`;

const quote = (text = ''): string => JSON.stringify(text);
const textOf = (bytes: Uint8Array = new Uint8Array(0)): string => decodeUtf8(bytes);

export const headerFields = (header: Header): string[] => [
  field('ClusterID', header?.cluster_id),
  field('MemberID', header?.member_id),
  field('Revision', header?.revision),
  field('RaftTerm', header?.raft_term),
];

const kvFields = (prefix: '' | 'Prev', kvs: readonly (KeyValue | undefined)[] = []): string[] =>
  kvs
    .filter((kv) => kv !== undefined)
    .flatMap((kv) => [
      field(`${prefix}Key`, quote(textOf(kv.key))),
      field(`${prefix}CreateRevision`, kv.create_revision),
      field(`${prefix}ModRevision`, kv.mod_revision),
      field(`${prefix}Version`, kv.version),
      field(`${prefix}Value`, quote(textOf(kv.value))),
      field(`${prefix}Lease`, kv.lease),
    ]);

function kvLines(options: OutputOptions, kvs: readonly (KeyValue | undefined)[] = []): string[] {
  const show = (bytes: Uint8Array = new Uint8Array(0)): string =>
    options.isHex ? Buffer.from(bytes).toString('hex').replace(/../g, '\\x$&') : textOf(bytes);
  return kvs
    .filter((kv) => kv !== undefined)
    .flatMap(({ key, value }) => (options.printsOnlyValues ? [value] : [key, value]).map(show));
}

export function rangeOutput(response: EtcdResponse<'range'>, options: OutputOptions): Output {
  const { header, kvs, more = false, count } = response;
  return {
    simple: kvLines(options, kvs),
    fields: [
      ...headerFields(header),
      ...kvFields('', kvs),
      field('More', more),
      field('Count', count),
    ],
    json: response,
  };
}

export const putOutput = (response: EtcdResponse<'put'>, options: OutputOptions): Output => ({
  simple: ['OK', ...kvLines(options, [response.prev_kv])],
  fields: [...headerFields(response.header), ...kvFields('Prev', [response.prev_kv])],
  json: response,
});

export function deleteOutput(response: EtcdResponse<'delete'>, options: OutputOptions): Output {
  const { header, deleted = 0, prev_kvs: previous } = response;
  return {
    simple: [String(deleted), ...kvLines(options, previous)],
    fields: [...headerFields(header), field('Deleted', deleted), ...kvFields('Prev', previous)],
    json: response,
  };
}

export function txnOutput(response: EtcdResponse<'txn'>, options: OutputOptions): Output {
  const { header, succeeded = false, responses = [] } = response;
  const parts = responses.map((each): [name: string, output: Output] => {
    if (each.response_range) return ['ResponseRange', rangeOutput(each.response_range, options)];
    if (each.response_put) return ['ResponsePut', putOutput(each.response_put, options)];
    return ['ResponseDeleteRange', deleteOutput(each.response_delete_range ?? {}, options)];
  });
  const outputs = parts.map(([, output]) => output);
  return {
    simple: [
      succeeded ? 'SUCCESS' : 'FAILURE',
      ...outputs.flatMap(({ simple }) => ['', ...simple]),
    ],
    fields: [
      ...headerFields(header),
      field('Succeeded', succeeded),
      ...outputs.flatMap(({ fields }) => fields),
    ],
    json: {
      ...response,
      responses: parts.map(([name, { json }]) => ({ Response: { [name]: json } })),
    },
  };
}

export function watchOutput(response: EtcdResponse<'watch'>, options: OutputOptions): Output {
  const { header, events = [], compact_revision: compactRevision = 0, canceled = false } = response;
  const typeNameOf = (type = 0): string => (type === 0 ? 'PUT' : 'DELETE');
  return {
    simple: events.flatMap(({ type, kv, prev_kv }) => [
      typeNameOf(type),
      ...kvLines(options, [prev_kv, kv]),
    ]),
    fields: [
      ...headerFields(header),
      ...events.flatMap(({ type, kv, prev_kv }) => [
        field('Type', typeNameOf(type)),
        ...kvFields('Prev', [prev_kv]),
        ...kvFields('', [kv]),
      ]),
    ],
    json: {
      Header: header,
      Events: events,
      CompactRevision: compactRevision,
      Canceled: canceled,
      Created: false,
    },
  };
}

const rowFormats = (headings: readonly string[], rows: readonly (readonly string[])[]) => ({
  simple: rows.map((cells) => cells.join(', ')),
  table: { headings, rows },
});

export function membersOutput(response: EtcdResponse<'members'>): Output {
  const { header, members = [] } = response;
  const rows = members.map(({ ID = 0n, name = '', peerURLs = [], clientURLs = [], isLearner }) => [
    ID.toString(16),
    name === '' ? 'unstarted' : 'started',
    name,
    peerURLs.join(),
    clientURLs.join(),
    String(isLearner === true),
  ]);
  const fields = members.flatMap(({ ID, name, peerURLs = [], clientURLs = [], isLearner }) => [
    field('ID', ID),
    field('Name', quote(name)),
    ...peerURLs.map((url) => field('PeerURL', quote(url))),
    ...clientURLs.map((url) => field('ClientURL', quote(url))),
    field('IsLearner', isLearner === true),
    '',
  ]);
  return {
    ...rowFormats(['ID', 'STATUS', 'NAME', 'PEER ADDRS', 'CLIENT ADDRS', 'IS LEARNER'], rows),
    fields: [...headerFields(header), ...fields],
    json: response,
  };
}

/** etcdctl 3.4 does not know these fields of Status and HashKV, so its JSON lacks them. */
const newerFields = new Set(['storageVersion', 'dbSizeQuota', 'downgradeInfo', 'hash_revision']);

const withoutNewerFields = (response: object): object =>
  Object.fromEntries(Object.entries(response).filter(([name]) => !newerFields.has(name)));

export interface EndpointStatus {
  readonly Endpoint: string;
  readonly Status: EtcdResponse<'status'>;
}

const statusHeadings = [
  ...['ENDPOINT', 'ID', 'VERSION', 'DB SIZE', 'IS LEADER', 'IS LEARNER'],
  ...['RAFT TERM', 'RAFT INDEX', 'RAFT APPLIED INDEX', 'ERRORS'],
];

export function statusOutput(statuses: readonly EndpointStatus[]): Output {
  const rows = statuses.map(({ Endpoint: endpoint, Status: status }) => [
    endpoint,
    (status.header?.member_id ?? 0n).toString(16),
    status.version ?? '',
    formatBytes(status.dbSize ?? 0),
    String(status.leader === status.header?.member_id),
    String(status.isLearner === true),
    ...[status.raftTerm, status.raftIndex, status.raftAppliedIndex].map(String),
    (status.errors ?? []).join(', '),
  ]);
  const fields = statuses.flatMap(({ Endpoint: endpoint, Status: status }) => [
    ...headerFields(status.header),
    field('Version', quote(status.version)),
    field('DBSize', status.dbSize),
    field('Leader', status.leader),
    field('IsLearner', status.isLearner === true),
    field('RaftIndex', status.raftIndex),
    field('RaftTerm', status.raftTerm),
    field('RaftAppliedIndex', status.raftAppliedIndex),
    field('Errors', `[${(status.errors ?? []).join(' ')}]`),
    field('Endpoint', quote(endpoint)),
    '',
  ]);
  const json = statuses.map((it) => ({ ...it, Status: withoutNewerFields(it.Status) }));
  return { ...rowFormats(statusHeadings, rows), fields, json };
}

export interface EndpointHealth {
  readonly endpoint: string;
  readonly took: string;
  /** Empty if the endpoint is healthy. */
  readonly error: string;
}

/** The simple format has only the healthy endpoints. The others are reported on stderr. */
export function healthOutput(results: readonly EndpointHealth[]): Output {
  const rows = results.map(({ endpoint, took, error }) => [
    endpoint,
    String(error === ''),
    took,
    error,
  ]);
  return {
    simple: results
      .filter(({ error }) => error === '')
      .map(
        ({ endpoint, took }) =>
          `${endpoint} is healthy: successfully committed proposal: took = ${took}`,
      ),
    table: { headings: ['ENDPOINT', 'HEALTH', 'TOOK', 'ERROR'], rows },
    fields: results.flatMap(({ endpoint, took, error }) => [
      field('Endpoint', quote(endpoint)),
      field('Health', error === ''),
      field('Took', took),
      field('Error', error),
      '',
    ]),
    json: new PlainJson(
      results.map(({ endpoint, took, error }) => ({
        endpoint,
        health: error === '',
        took,
        ...(error !== '' && { error }),
      })),
    ),
  };
}

export interface EndpointHash {
  readonly Endpoint: string;
  readonly HashKV: EtcdResponse<'hashKv'>;
}

export const hashOutput = (hashes: readonly EndpointHash[]): Output => ({
  ...rowFormats(
    ['ENDPOINT', 'HASH'],
    hashes.map(({ Endpoint, HashKV }) => [Endpoint, String(HashKV.hash)]),
  ),
  fields: hashes.flatMap(({ Endpoint, HashKV }) => [
    ...headerFields(HashKV.header),
    field('Endpoint', quote(Endpoint)),
    field('Hash', HashKV.hash),
    '',
  ]),
  json: hashes.map((it) => ({ ...it, HashKV: withoutNewerFields(it.HashKV) })),
});

export const alarmNameOf = (alarm = 0): string => ['NONE', 'NOSPACE', 'CORRUPT'][alarm] ?? '';

export function alarmsOutput(response: EtcdResponse<'alarms'>): Output {
  const { header, alarms = [] } = response;
  return {
    simple: alarms.map(
      ({ memberID = 0n, alarm }) => `memberID:${memberID} alarm:${alarmNameOf(alarm)} `,
    ),
    fields: [
      ...headerFields(header),
      ...alarms.flatMap(({ memberID, alarm }) => [
        field('MemberID', memberID),
        field('AlarmType', alarmNameOf(alarm)),
        '',
      ]),
    ],
    json: response,
  };
}
