// The expected results are those of kubectl 1.34.3 with kube-apiserver 1.34.3.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { start } from '../support/servers/cluster-in-process.ts';
import { configMap, namespace } from '../support/objects/objects.ts';
import { input, useCli } from './in-process.ts';

const base = {
  crds: input('widget-crd.yaml'),
  objects: [namespace('team-a'), namespace('team-b')],
};
const cli = useCli(base);

const object = (apiVersion: string, kind: string, name: string, fields: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
});
const pod = (spec: object) => object('v1', 'Pod', 'a', { spec });
const widget = (spec: object) => object('demo.test/v1', 'Widget', 'a', { spec });
const plain = configMap('a', { k: 'v' }, { namespace: 'default' });
const nodePort = object('v1', 'Service', 'web', { spec: { ports: [{ nodePort: 30080 }] } });
const newUid = expect.not.stringContaining('11111111-2222');
const established = expect.objectContaining({ type: 'Established', status: 'True' });

const accepted = Object.entries({
  'empty-ns.yaml': [plain],
  'placed.yaml': [configMap('placed', { k: 'v' }, { namespace: 'team-a' })],
  'octal-0400.yaml': [
    pod({
      volumes: expect.arrayContaining([
        { name: 'key', secret: { secretName: 'key', defaultMode: 256 } },
      ]),
    }),
  ],
  'merge-cr.yaml': [widget({ large: { cpu: 1, memory: 2 } })],
  'bool-cr.yaml': [widget({ enabled: false, verbose: true })],
  'int64.json': [widget({ id: 1234567890123456789n })],
  'flow-indent.yaml': [pod({ containers: [{ args: ['-c', 'sleep 1'] }] })],
  'flow-dash.yaml': [pod({ containers: [{ command: ['sh', '-c', '-'] }] })],
  'dup-label.yaml': [configMap('a', { k: 'v' }, { labels: { app: 'shop', tier: 'web' } })],
  'comment-nospace.yaml': [plain],
  'utf16.yaml': [configMap('a', { city: 'Zürich' })],
  'json-stream.json': [plain, configMap('b', { k: 'v' })],
  'json-bom.json': [plain],
  'dump-cm.yaml': [configMap('a', { k: 'v' }, { uid: newUid })],
  'nodeport.yaml': [nodePort],
  'job.yaml': [object('batch/v1', 'Job', 'j', { spec: { backoffLimit: 6 } })],
});
const gizmos = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'gizmos.demo.test', {
  status: { conditions: expect.arrayContaining([established]) },
});
const booleanError =
  /env-yes\.yaml, document 1, line \d+: .*cannot unmarshal bool .* of type string/;

describe('frontdesk', () => {
  it.each(accepted)('apply stores %s', async (file, objects) => {
    const stderr = file === 'dup-label.yaml' ? expect.stringContaining('repeated key "app"') : '';
    expect(await cli.run('apply', '-f', input(file))).toMatchObject({ code: 0, stderr });
    for (const expected of objects)
      expect(await cli.client().get(expected)).toMatchObject(expected);
  });

  it('apply establishes a CRD that has a status block', async () => {
    const gizmo = await cli.write('gizmo.yaml', object('demo.test/v1', 'Gizmo', 'g', {}));
    expect(await cli.run('apply', '-f', gizmo, '-f', input('crd-status.yaml'))).toMatchObject({
      code: 0,
    });
    expect(await cli.client().get(gizmos)).toMatchObject(gizmos);
  });

  it('apply rejects a boolean where a string is required', async () => {
    const result = await cli.run('apply', '-f', input('env-yes.yaml'));
    expect(result).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(booleanError) });
  });

  it('apply leaves a Service with a fixed node port unchanged', async () => {
    await cli.run('apply', '-f', input('nodeport.yaml'));
    expect((await cli.run('apply', '-f', input('nodeport.yaml'))).stdout).toBe(
      'service/web unchanged\n',
    );
  });

  it.each(['json', 'yaml'])('get -o %s prints 64-bit integers exactly', async (format) => {
    await cli.run('apply', '-f', input('int64.json'));
    for (const target of ['widgets', 'widget/a'])
      expect((await cli.run('get', target, '-o', format)).stdout).toMatch(
        /id"?: 1234567890123456789\n/,
      );
  });

  it.each(['apply', 'delete'] as const)('%s rejects a namespace mismatch', async (command) => {
    const existing = await cli.client().create(configMap('placed', {}, { namespace: 'team-a' }));
    const result = await cli.run(command, '-n', 'team-b', '-f', input('placed.yaml'));
    expect(result.code).not.toBe(0);
    expect(result.stderr).toContain('"team-a" does not match the namespace "team-b"');
    expect(await cli.client().get(existing)).toEqual(existing);
  });

  it('delete rejects a manifest with only generateName, and deletes nothing', async () => {
    const existing = await cli.client().create(plain);
    const files = [input('generate-name-configmap.yaml'), input('empty-ns.yaml')];
    const result = await cli.run('delete', '-f', files.join(','));
    expect(result).toMatchObject({ code: 2, stdout: '' });
    expect(result.stderr).toContain('line 1: resource name may not be empty');
    expect(await cli.client().get(existing)).toEqual(existing);
  });

  it.each([
    [[], 'DELETED'],
    [['--cascade=foreground'], 'DELETED'],
    [['--cascade=orphan'], 'MODIFIED'],
  ])('delete %j of a Job leaves its Pod %s', async (flags, outcome) => {
    await cli.run('apply', '-f', input('job.yaml'));
    const job = { apiVersion: 'batch/v1', kind: 'Job', name: 'j' };
    const { uid } = (await cli.client().get(job)).metadata;
    const { metadata } = await cli.client().create({
      ...pod({ containers: [{ name: 'c', image: 'i' }] }),
      metadata: { name: 'a', ownerReferences: [{ ...job, uid }] },
    });
    await cli.run('delete', '-f', input('job.yaml'), ...flags);
    const { resourceVersion } = metadata;
    const events = cli.client().watch({ apiVersion: 'v1', kind: 'Pod' }, { resourceVersion });
    let last = '';
    for await (const { type, object: changed } of events) {
      last = type;
      if (type === 'DELETED' || changed.metadata.ownerReferences === undefined) break;
    }
    expect(last).toBe(outcome);
  });
});

describe('startCluster', () => {
  it.each(accepted)('stores %s', async (file, objects) => {
    const cluster = await start({ ...base, objects: [input(file), ...base.objects] });
    for (const expected of objects)
      expect(await cluster.client().get(expected)).toMatchObject(expected);
  });

  it.each(['crds', 'objects'])('establishes a CRD with a status block in %s', async (option) => {
    const cluster = await start({ [option]: input('crd-status.yaml') });
    expect(await cluster.client().get(gizmos)).toMatchObject(gizmos);
  });

  it('rejects a boolean where a string is required', async () => {
    await expect(start({ objects: input('env-yes.yaml') })).rejects.toThrow(booleanError);
  });

  it('creates an object with generateName', async () => {
    const cluster = await start({ objects: input('generate-name-configmap.yaml') });
    const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'ConfigMap' });
    expect(items.filter(({ metadata }) => metadata.name.startsWith('run-'))).toHaveLength(1);
  });

  it.each([[[]], [['apple']]])('creates a custom resource whose items are %j', async (items) => {
    const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const crd = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'carts.demo.test', {
      spec: {
        group: 'demo.test',
        scope: 'Namespaced',
        names: { plural: 'carts', kind: 'Cart' },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
      },
    });
    const cart = object('demo.test/v1', 'Cart', 'a', { items });
    const list = { apiVersion: 'v1', kind: 'List', items: [cart] };
    const cluster = await start({ crds: [crd], objects: [list] });
    expect(await cluster.client().get(cart)).toMatchObject({ items });
  });

  it('restores a Service with a fixed node port on reset()', async () => {
    const cluster = await start({ objects: input('nodeport.yaml') });
    await cluster.client().delete(nodePort);
    await cluster.reset();
    expect(await cluster.client().get(nodePort)).toMatchObject(nodePort);
  });

  it('leaves objects unchanged on a second start', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-restart-'));
    const fixedIp = object('v1', 'Service', 'dns', {
      spec: { clusterIP: '10.0.0.53', ports: [{ port: 53 }] },
    });
    const env = ['1', '2'].map((value) => ({ name: 'A', value }));
    const repeated = { ...pod({ containers: [{ name: 'c', image: 'i', env }] }), status: {} };
    const options = {
      dataDir,
      crds: input('crd-status.yaml'),
      objects: [input('nodeport.yaml'), fixedIp, repeated],
    };
    const read = (cluster) =>
      Promise.all(
        [nodePort, fixedIp, repeated].map(async (ref) => {
          const { metadata, spec, status } = await cluster.client().get(ref);
          return { uid: metadata.uid, spec, status };
        }),
      );
    const first = await start(options);
    const before = await read(first);
    await first.stop();
    const second = await start(options);
    expect(await read(second)).toEqual(before);
    await second.stop();
    await rm(dataDir, { recursive: true });
  });
});
