import {
  parseIncludeObject,
  tableChunks,
  tableParts,
  tableOfEvent,
  tableOfObject,
  type TableOptions,
} from '../../../../apiserver/http/response/table.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { jsonToYaml, yamlList } from '../../../../apiserver/http/response/yaml-body.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import type { Resource } from '../../../../apiserver/kinds/resource.ts';
import { kinds } from '../../../support/objects/kinds.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const tableOfList = (...args: Parameters<typeof tableChunks>): Uint8Array =>
  Buffer.concat([...tableChunks(...args)]);

interface Table {
  apiVersion: string;
  metadata: JsonObject;
  columnDefinitions: { name: string; priority: number }[] | null;
  rows: { cells: unknown[]; conditions?: unknown[]; object: JsonObject | null }[];
}

const nowMs = Date.parse('2026-01-01T00:10:00Z');
const options: TableOptions = {
  version: 'v1',
  includeObject: 'Metadata',
  nowMs,
  memory: new Memory(),
};
const pods = builtInResources(kinds).find(({ plural }) => plural === 'pods')!;
const resourceNamed = (plural: string): Resource =>
  builtInResources(kinds).find((resource) => resource.plural === plural)!;

const bytes = (object: JsonObject): { bytes: Uint8Array } => ({
  bytes: Buffer.from(JSON.stringify(object)),
});
const read = (body: Uint8Array): Table => JSON.parse(Buffer.from(body).toString()) as Table;

const pod = (name: string, status: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    namespace: 'default',
    resourceVersion: '7',
    creationTimestamp: '2026-01-01T00:00:00Z',
  },
  spec: { containers: [{ name: 'web' }] },
  status: { phase: 'Pending', ...status },
});

describe('tableChunks', () => {
  it('pauses after each MiB of objects, but collects their short rows for one write', () => {
    const secret = { metadata: { name: 's' }, data: { release: 'x'.repeat(2 ** 18) } };
    const page = { entries: Array(20).fill(bytes(secret)), revision: 7 };
    const chunks = [...tableChunks(resourceNamed('secrets'), page, options)];
    expect(chunks.slice(0, -1).map(({ length }) => length)).toEqual([0, 0, 0, 0, 0]);
    expect(read(chunks.at(-1)!).rows).toHaveLength(20);
  });
});

describe('Table', () => {
  it('has the same content when it is streamed as YAML', () => {
    const page = { entries: [bytes(pod('a')), bytes(pod('b'))], revision: 7 };
    const streamed = Buffer.concat([...yamlList(tableParts(pods, page, options))]);
    expect(streamed).toEqual(Buffer.from(jsonToYaml(tableOfList(pods, page, options))));
  });

  it('shows one object under its columns, with its metadata', () => {
    const table = read(tableOfObject(pods, bytes(pod('web')), options));
    expect(table.apiVersion).toBe('meta.k8s.io/v1');
    expect(table.metadata).toEqual({ resourceVersion: '7' });
    expect(table.columnDefinitions?.map(({ name }) => name)).toEqual([
      'Name',
      'Ready',
      'Status',
      'Restarts',
      'Age',
      'IP',
      'Node',
      'Nominated Node',
      'Readiness Gates',
    ]);
    expect(table.columnDefinitions?.[0]).toMatchObject({
      type: 'string',
      format: 'name',
      priority: 0,
    });
    expect(table.rows[0]?.cells.slice(0, 5)).toEqual(['web', '0/1', 'Pending', '0', '10m']);
    expect(table.rows[0]?.object).toEqual({
      kind: 'PartialObjectMetadata',
      apiVersion: 'meta.k8s.io/v1',
      metadata: pod('web')['metadata'],
    });
  });

  it('includes the pagination metadata of a list', () => {
    const page = {
      revision: 42,
      entries: [bytes(pod('a')), bytes(pod('b'))],
      continueToken: 'next',
      remainingItemCount: 3,
    };
    const table = read(tableOfList(pods, page, options));
    expect(table.metadata).toEqual({
      resourceVersion: '42',
      continue: 'next',
      remainingItemCount: 3,
    });
    expect(table.rows.map(({ cells }) => cells[0])).toEqual(['a', 'b']);
  });

  it('sorts FlowSchemas by matching precedence, unless the list is too large', () => {
    const flowSchema = (name: string, matchingPrecedence: number, note = ''): JsonObject => ({
      metadata: { name, annotations: { note } },
      spec: { matchingPrecedence },
    });
    const names = (...objects: JsonObject[]): unknown[] => {
      const page = { revision: 1, entries: objects.map(bytes) };
      const { rows } = read(tableOfList(resourceNamed('flowschemas'), page, options));
      return rows.map(({ cells }) => cells[0]);
    };
    const [last, first, second] = [flowSchema('a', 900), flowSchema('b', 1), flowSchema('c', 1)];
    expect(names(last, first, second)).toEqual(['b', 'c', 'a']);
    const large = flowSchema('d', 0, 'x'.repeat(1024 * 1024));
    expect(names(last, first, large)).toEqual(['a', 'b', 'd']);
  });

  it('shows an empty list as no rows under columns', () => {
    const table = read(tableOfList(pods, { revision: 1, entries: [] }, options));
    expect(table.rows).toEqual([]);
    expect(table.columnDefinitions).not.toHaveLength(0);
  });

  it('includes the whole object or none when asked', () => {
    const whole = read(
      tableOfObject(pods, bytes(pod('a')), { ...options, includeObject: 'Object' }),
    );
    expect(whole.rows[0]?.object).toEqual(pod('a'));
    const none = read(tableOfObject(pods, bytes(pod('a')), { ...options, includeObject: 'None' }));
    expect(none.rows[0]?.object).toBeNull();
  });

  it('supports v1beta1', () => {
    const table = read(tableOfObject(pods, bytes(pod('a')), { ...options, version: 'v1beta1' }));
    expect(table.apiVersion).toBe('meta.k8s.io/v1beta1');
    expect(table.rows[0]?.object?.['apiVersion']).toBe('meta.k8s.io/v1beta1');
  });

  it('marks the row of a finished pod', () => {
    const table = read(tableOfObject(pods, bytes(pod('a', { phase: 'Succeeded' })), options));
    expect(table.rows[0]?.conditions).toEqual([
      {
        type: 'Completed',
        status: 'True',
        reason: 'Succeeded',
        message: 'The pod has completed successfully.',
      },
    ]);
  });

  it('sends the columns with the first event of a watch only', () => {
    const event = { type: 'ADDED' as const, object: bytes(pod('a')), frames: new Map() };
    const line = (isFirst: boolean): { type: string; object: Table } => {
      const text = Buffer.from(tableOfEvent(pods, event, options, isFirst)).toString();
      expect(text.endsWith('}\n')).toBe(true);
      return JSON.parse(text) as { type: string; object: Table };
    };
    expect(line(true).object.columnDefinitions).not.toBeNull();
    expect(line(false)).toMatchObject({ type: 'ADDED', object: { columnDefinitions: null } });
  });

  it('encodes an event once for all watchers of the same format', () => {
    const event = { type: 'ADDED' as const, object: bytes(pod('a')), frames: new Map() };
    expect(tableOfEvent(pods, event, options, false)).toBe(
      tableOfEvent(pods, event, options, false),
    );
  });

  it('leaves the status of an ERROR event as it is', () => {
    const status = { kind: 'Status', code: 410 };
    const event = { type: 'ERROR' as const, object: bytes(status), frames: new Map() };
    const text = Buffer.from(tableOfEvent(pods, event, options, false)).toString();
    expect(JSON.parse(text)).toEqual({ type: 'ERROR', object: status });
  });

  it('shows a scale in its own columns', () => {
    const scale = { metadata: { name: 'web' }, spec: { replicas: 3 }, status: { replicas: 2 } };
    const table = read(
      tableOfObject(resourceNamed('deployments'), bytes(scale), {
        ...options,
        subresource: 'scale',
      }),
    );
    expect(table.rows[0]?.cells).toEqual(['web', 3, 2, '<unknown>']);
  });

  it('keeps numbers beyond 2^53 exact', () => {
    const text = '{"metadata":{"name":"a","generation":9007199254740993}}';
    const body = tableOfObject(pods, { bytes: Buffer.from(text) }, options);
    expect(Buffer.from(body).toString()).toContain('"generation":9007199254740993');
  });

  it('rejects an unknown includeObject', () => {
    expect(parseIncludeObject(null)).toBe('Metadata');
    expect(parseIncludeObject('Object')).toBe('Object');
    expect(() => parseIncludeObject('All')).toThrow('unrecognized includeObject value: "All"');
  });
});

describe('a repeated Table', () => {
  const cellsOf = (resource, entry, laterMs = 0) =>
    read(
      tableOfList(
        resource,
        { revision: 7, entries: [entry] },
        { ...options, nowMs: nowMs + laterMs },
      ),
    ).rows[0].cells;
  const withCell = (cell) => ({ ...pods, columns: [{ ...pods.columns[0], cell }] });

  it('shows the current ages', () => {
    const lastState = { terminated: { finishedAt: '2026-01-01T00:09:30Z' } };
    const entry = bytes(pod('a', { containerStatuses: [{ restartCount: 2, lastState }] }));
    expect(cellsOf(pods, entry).slice(3, 5)).toEqual(['2 (30s ago)', '10m']);
    expect(cellsOf(pods, entry, 60_000).slice(3, 5)).toEqual(['2 (90s ago)', '11m']);
  });

  it('shows the current columns', () => {
    const entry = bytes(pod('a'));
    for (const text of ['old', 'new'])
      expect(
        cellsOf(
          withCell(() => text),
          entry,
        ),
      ).toEqual([text]);
  });

  it.each([
    [2048, 1],
    [2049, 2],
  ])(
    'reads a row of %i characters %i times, and again once memory is reclaimed',
    (length, reads) => {
      const cell = jest.fn(() => 'a'.repeat(length));
      const [resource, entry] = [withCell(cell), bytes(pod('a'))];
      expect(cellsOf(resource, entry)).toEqual(cellsOf(resource, entry));
      expect(cell).toHaveBeenCalledTimes(reads);
      options.memory.reclaim();
      cellsOf(resource, entry);
      expect(cell).toHaveBeenCalledTimes(reads + 1);
    },
  );
});
