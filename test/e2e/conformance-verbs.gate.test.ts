// Runs the API operations of the Kubernetes conformance tests on every kind: create, get, list,
// watch, patch, update, conflict, Table, status, apply, delete and deletecollection.
import type { ApiClient, Json } from '../support/clients/api-client.ts';
import { expectFailure } from '../support/clients/failure.ts';
import { everyKind, type KindCase } from '../support/objects/every-kind.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

const namespace = 'verbs';
const labelQuery = 'labelSelector=set%3Dverbs';
let server: ServerProcess;
let api: ApiClient;

beforeAll(async () => {
  // Disable the controllers that would modify objects while the test inspects them.
  const writers = [
    'validatingadmissionpolicy-status-controller',
    'resourcequota-controller',
    'flowschema-status-controller',
    'service-cidr-controller',
  ];
  const controllers = `--controllers=*,${writers.map((name) => `-${name}`).join()}`;
  server = await ServerProcess.start(['--in-memory', controllers]);
  ({ api } = server);
  await api.post('/api/v1/namespaces', { metadata: { name: namespace } });
});

afterAll(() => server.stop());

interface KindPaths {
  /** The collection path across all namespaces. */
  readonly all: string;
  readonly collection: string;
  readonly names: readonly [string, string, string];
  readonly body: (name: string) => Json;
}

function getKindPaths({ path, kind, isNamespaced, body, name }: KindCase): KindPaths {
  const split = path.lastIndexOf('/');
  const [version, plural] = [path.slice(0, split), path.slice(split + 1)];
  const base = version === 'v1' ? '/api/v1' : `/apis/${version}`;
  const stem = isNamespaced ? '' : `${kind.toLowerCase()}-`;
  const nameOf = (serial: number): string => name?.(serial) ?? `${stem}verbs-${serial}`;
  const special = (serial: number): string => {
    return kind === 'APIService' ? `v${serial}.verbs.example.com` : nameOf(serial);
  };
  const bodyOf = (named: string): Json => {
    const whole: Json = {
      apiVersion: version,
      kind,
      metadata: { name: named, labels: { set: 'verbs' } },
      ...structuredClone(body),
    };
    const spec = whole['spec'] as Json | undefined; // Safe because the body is a test fixture.
    const [first = ''] = named.split('.');
    if (kind === 'APIService' && spec) spec['version'] = first;
    return whole;
  };
  return {
    all: `${base}/${plural}`,
    collection: isNamespaced ? `${base}/namespaces/${namespace}/${plural}` : `${base}/${plural}`,
    names: [special(1), special(2), special(3)],
    body: bodyOf,
  };
}

// Safe because every object has metadata.
const metaOf = (object: Json): Json => object['metadata'] as Json;
const namesOf = (list: Json): string[] =>
  // Safe because the response is a list.
  (list['items'] as Json[]).map((item) => String(metaOf(item)['name']));

async function createTwo({ collection, names, body }: KindPaths): Promise<Json> {
  const [first, second] = names;
  const dry = await api.post(`${collection}?dryRun=All`, body(first));
  expect([dry.code, dry.text]).toEqual([201, expect.stringContaining('"uid"')]);
  expect((await api.get(`${collection}/${first}`)).code).toBe(404);
  const created = await api.post(collection, body(first));
  expect([created.code, created.text]).toEqual([201, expect.stringContaining('"uid"')]);
  expectFailure(await api.post(collection, body(first)), '409 AlreadyExists', 'already exists');
  expect((await api.post(collection, body(second))).code).toBe(201);
  const found = await api.get(`${collection}/${first}`);
  expect(found.json).toEqual(created.json);
  return created.json;
}

async function change({ collection, names }: KindPaths, created: Json): Promise<Json> {
  const at = `${collection}/${names[0]}`;
  const annotate = { metadata: { annotations: { patched: 'yes' } } };
  const patched = await api.patch(at, 'merge', annotate);
  expect(patched.code).toBe(200);
  expect(metaOf(patched.json)['annotations']).toMatchObject({ patched: 'yes' });
  // A Deployment's annotations propagate to its ReplicaSets, so changing them increments the
  // generation.
  // Safe because the generation is a number if present.
  const before = metaOf(created)['generation'] as number | undefined;
  const counted = collection.endsWith('/deployments') ? (before ?? 0) + 1 : before;
  expect(metaOf(patched.json)['generation']).toBe(counted);
  const same = await api.patch(at, 'strategic', annotate);
  expect(metaOf(same.json)['resourceVersion']).toBe(metaOf(patched.json)['resourceVersion']);
  const put = await api.put(at, {
    ...patched.json,
    metadata: { ...metaOf(patched.json), labels: { set: 'verbs', put: 'yes' } },
  });
  expect([put.code, metaOf(put.json)['labels']]).toEqual([
    200,
    expect.objectContaining({ set: 'verbs', put: 'yes' }),
  ]);
  expectFailure(await api.put(at, patched.json), '409 Conflict', 'the object has been modified');
  const again = await api.put(at, put.json);
  expect(metaOf(again.json)['resourceVersion']).toBe(metaOf(put.json)['resourceVersion']);
  const added = [{ op: 'add', path: '/metadata/labels/json', value: 'yes' }];
  const last = await api.patch(at, 'json', added);
  expect(last.code).toBe(200);
  return last.json;
}

async function writeStatus({ collection, names }: KindPaths, status: Json): Promise<void> {
  const at = `${collection}/${names[0]}/status`;
  const before = await api.get(at);
  expect(before.code).toBe(200);
  // A write to the main resource must not change the status.
  const whole = await api.patch(`${collection}/${names[0]}`, 'merge', { status });
  expect(whole.code).toBe(200);
  expect(whole.json['status'] ?? {}).not.toMatchObject(status);
  const patch = { metadata: { annotations: { status: 'patched' } }, status };
  const patched = await api.patch(at, 'merge', patch);
  expect([patched.code, patched.json['status']]).toMatchObject([200, status]);
  expect(patched.json['spec']).toEqual(before.json['spec']);
  const put = await api.put(at, patched.json);
  expect([put.code, put.json['status']]).toEqual([200, patched.json['status']]);
}

async function printTable({ collection, names }: KindPaths): Promise<void> {
  const headers = { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
  const { json } = await api.get(`${collection}?${labelQuery}`, { headers });
  const columns = json['columnDefinitions'] as Json[]; // Safe because the response is a Table.
  const rows = json['rows'] as Json[]; // Safe because the response is a Table.
  if (columns[0]?.['name'] === 'Name') {
    // Safe because cells is an array.
    expect(rows.map(({ cells }) => (cells as unknown[])[0])).toEqual(names.slice(0, 2));
  }
  for (const { cells } of rows) expect(cells).toHaveLength(columns.length);
}

async function apply({ collection, names, body }: KindPaths): Promise<void> {
  const at = `${collection}/${names[2]}?fieldManager=tests`;
  const first = await api.patch(at, 'apply', body(names[2]));
  expect([first.code, first.text]).toEqual([201, expect.stringContaining('"Apply"')]);
  const second = await api.patch(at, 'apply', body(names[2]));
  expect(second.code).toBe(200);
  expect(metaOf(second.json)['resourceVersion']).toBe(metaOf(first.json)['resourceVersion']);
}

async function remove({ collection, all, names }: KindPaths): Promise<void> {
  const at = `${collection}/${names[0]}`;
  const other = { preconditions: { uid: 'another' } };
  expectFailure(await api.delete(at, other), '409 Conflict', 'the UID in the precondition');
  expect((await api.delete(`${at}?dryRun=All`)).code).toBe(200);
  expect((await api.delete(at, { propagationPolicy: 'Background' })).code).toBe(200);
  const left = namesOf((await api.get(`${all}?${labelQuery}`)).json);
  expect(left.filter((name) => name !== names[0])).toEqual(names.slice(1));
  expect((await api.delete(`${collection}?${labelQuery}&dryRun=All`)).code).toBe(200);
  expect((await api.delete(`${collection}?${labelQuery}`)).code).toBe(200);
}

async function runLifecycle(kindCase: KindCase): Promise<void> {
  const kindPaths = getKindPaths(kindCase);
  const [first] = kindPaths.names;
  const created = await createTwo(kindPaths);
  const listed = await api.get(`${kindPaths.all}?${labelQuery}`);
  expect(namesOf(listed.json)).toEqual(kindPaths.names.slice(0, 2));
  expect(listed.json['kind']).toBe(`${kindCase.kind}List`);
  const one = await api.get(
    `${kindPaths.all}?fieldSelector=metadata.name%3D${first}&${labelQuery}`,
  );
  expect(namesOf(one.json)).toEqual([first]);
  const from = String(metaOf(listed.json)['resourceVersion']);
  const watch = await api.watch(
    `${kindPaths.all}?watch=1&${labelQuery}&resourceVersion=${from}&fieldSelector=metadata.name%3D${first}`,
  );
  const changed = await change(kindPaths, created);
  if (kindCase.status !== undefined) await writeStatus(kindPaths, { ...kindCase.status });
  await printTable(kindPaths);
  await apply(kindPaths);
  if (kindCase.kind === 'Namespace') {
    // Namespaces have no deletecollection, and are removed only after their contents.
    for (const name of kindPaths.names) await api.delete(`${kindPaths.collection}/${name}`);
  } else await remove(kindPaths);
  const seen = await watch.until(({ type }) => type === 'DELETED');
  watch.close();
  const versions = seen.map(({ object }) => Number(metaOf(object)['resourceVersion']));
  expect(versions).toEqual([...new Set(versions)].sort((a, b) => a - b));
  expect(versions).toContain(Number(metaOf(changed)['resourceVersion']));
  expect(new Set(seen.slice(0, -1).map(({ type }) => type))).toEqual(new Set(['MODIFIED']));
  expect((await api.get(`${kindPaths.collection}/${first}`)).code).toBe(404);
  if (kindCase.kind === 'Namespace') return;
  expect(namesOf((await api.get(`${kindPaths.all}?${labelQuery}`)).json)).toEqual([]);
}

interface ServedResource {
  readonly path: string;
  readonly resource: Json;
}

/** Returns every resource in aggregated discovery. */
async function listServedResources(): Promise<ServedResource[]> {
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
  const responses = await Promise.all(
    ['/api', '/apis'].map((path) => api.get(path, { headers: { Accept: accept } })),
  );
  // Safe, here and below, because these are discovery documents.
  const groups = responses.flatMap(({ json }) => json['items'] as Json[]);
  const versions = groups.flatMap((group) =>
    (group['versions'] as Json[]).map((version) => ({
      prefix: [metaOf(group)['name'], version['version']].filter(Boolean).join('/'),
      resources: version['resources'] as Json[],
    })),
  );
  return versions.flatMap(({ prefix, resources }) =>
    resources.map((resource) => ({ path: `${prefix}/${String(resource['resource'])}`, resource })),
  );
}

describe('every kind', () => {
  it('has a test case', async () => {
    const creatable = (await listServedResources()).filter(({ resource }) =>
      ['create', 'list'].every((verb) => (resource['verbs'] as string[]).includes(verb)),
    );
    const found = creatable.map(({ path }) => path);
    const withStatus = creatable
      .filter(({ resource }) =>
        ((resource['subresources'] ?? []) as Json[]).some(
          ({ subresource }) => subresource === 'status',
        ),
      )
      .map(({ path }) => path);
    // CRDs are tested separately.
    const crdPath = 'apiextensions.k8s.io/v1/customresourcedefinitions';
    expect(found.filter((path) => path !== crdPath).sort()).toEqual(
      everyKind.map(({ path }) => path).sort(),
    );
    expect(withStatus.filter((path) => path !== crdPath).sort()).toEqual(
      everyKind
        .filter(({ status }) => status !== undefined)
        .map(({ path }) => path)
        .sort(),
    );
  });

  it.each(everyKind.map((kindCase) => [kindCase.path, kindCase] as const))(
    'supports the full lifecycle: %s',
    (_path, kindCase) => runLifecycle(kindCase),
  );
});
