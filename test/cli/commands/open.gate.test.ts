import { once } from 'node:events';
import fs from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { crc32, deflateRawSync, gzipSync } from 'node:zlib';
import { bodyOf, encodeObject } from '../../../apiserver/schema/protobuf/encode.ts';
import type { KeySummary } from '../../../apiserver/storage/key-summary.ts';
import { summaryText } from '../../../cli/output/summary-text.ts';
import { openBackup } from '../../../store/index.ts';
import { startStore } from '../../../store/start-store.ts';
import { oldObjects } from '../../support/objects/old-objects.ts';
import { realCluster, writeSnapshot } from '../../support/stores/etcd-snapshot.ts';
import { openBackupProcess } from '../../support/servers/opened-backup.ts';
import { runCommand } from '../../support/servers/server-process.ts';

const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-open-'));
afterAll(() => {
  fs.rmSync(dir, { recursive: true });
});
const snapshot = realCluster.snapshot();
const write = (name: string, bytes: Uint8Array | string): string => {
  fs.writeFileSync(join(dir, name), bytes);
  return join(dir, name);
};
const shop = '/api/v1/namespaces/shop';
let opened: Awaited<ReturnType<typeof openBackupProcess>>;
const run = async (...args: string[]) =>
  (await runCommand([...args, `--kubeconfig=${opened.kubeconfigPath}`])).stdout;

describe("frontdesk open of a real cluster's snapshot", () => {
  beforeAll(async () => {
    const flag = `--encryption-provider-config=${realCluster.encryptionConfig}`;
    opened = await openBackupProcess([write('real.db', snapshot), flag]);
  });
  afterAll(() => opened.stop());

  it.each(Object.entries(realCluster.lists()))(
    'lists %s as that cluster did',
    async (path, items) => {
      expect((await opened.send(path)).json.items).toEqual(items);
    },
  );

  it('prints a summary and listens on loopback', () => {
    const { stdout } = opened.output;
    expect(stdout).toMatch(/^Revision \d+, \d+ keys, /);
    expect(stdout).toMatch(/ 4 +[\d.]+ KiB {2}\/registry\/services\/specs\/\n/);
    expect(stdout).toMatch(/ 1 +\d+ B {2}\/registry\/example.com\/gadgets\/\n/);
    expect(stdout).toContain('/registry/secrets/ (1 encrypted)');
    expect(stdout).toContain('LARGEST KEYS');
    expect(opened.url).toMatch(/^https:\/\/127\.0\.0\.1:/);
  });

  it.each([
    ['POST', `${shop}/configmaps`],
    ['PATCH', `${shop}/configmaps/settings`],
    ['DELETE', `${shop}/configmaps`],
    ['POST', `${shop}/serviceaccounts/web/token`],
  ])('rejects %s %s', async (method, path) => {
    expect((await opened.send(path, method)).json).toMatchObject({
      code: 405,
      message: expect.stringContaining('this server is read-only'),
    });
  });

  it('starts a watch with the stored objects', async () => {
    const response = await opened.stream(`${shop}/secrets?watch=1`);
    const [line] = await once(createInterface({ input: response }), 'line');
    response.destroy();
    expect(JSON.parse(line as string)).toMatchObject({
      type: 'ADDED',
      object: { kind: 'Secret', data: { password: btoa('example') } },
    });
  });

  it('shows the history of an object with log and blame', async () => {
    expect(await run('log', 'cm/settings', '-n', 'shop')).toMatch(/data\.color.*red.*blue/);
    expect(await run('log', 'cm/deleted', '-n', 'shop')).toMatch(/deleted[^]*created/);
    expect(await run('blame', 'cm/settings', '-n', 'shop')).toMatch(/kubectl-patch.*color: blue/);
  });

  it('gives inspect the same summary', async () => {
    const { json } = await opened.send('/inspect/v1/keys?summary=1');
    expect(opened.output.stdout).toContain(summaryText(json as unknown as KeySummary));
  });

  it('decrypts and decodes values in inspect', async () => {
    const output = await run('inspect', '/registry/secrets/');
    expect(output).toContain('version 1  protobuf  k8s:enc:aesgcm:v1:key1\n');
    expect(output).toContain(`"password":"${btoa('example')}"`);
  });

  it('escapes control characters in the keys that inspect prints', async () => {
    const output = await run('inspect', '/registry/clusterroles/zz', '--keys-only');
    expect(output).toContain('/registry/clusterroles/zz^[[31mred^Jline  create');
  });
});

describe('frontdesk open', () => {
  it('asks for the encryption configuration, changes nothing and leaves nothing behind', async () => {
    const temporary = fs.mkdtempSync(join(dir, 'tmp-'));
    const path = write('encrypted.db', snapshot);
    opened = await openBackupProcess([path], { ...process.env, TMPDIR: temporary });
    const { json } = await opened.send(`${shop}/secrets`);
    expect(await opened.stop('SIGHUP')).toBe(0);
    expect(json.message).toMatch(
      /"\/registry\/secrets\/shop\/password".*--encryption-provider-config is not set/,
    );
    expect(opened.output.stderr).toContain('--encryption-provider-config');
    expect(fs.readdirSync(temporary).filter((name) => name.startsWith('frontdesk'))).toEqual([]);
    expect(fs.readFileSync(path).equals(snapshot)).toBe(true);
  });

  it('does not overwrite an existing kubeconfig', async () => {
    const path = write('config', 'mine');
    const { code, stderr } = await runCommand(['open', 'any.db', `--kubeconfig=${path}`]);
    expect([code, fs.readFileSync(path, 'utf8')]).toEqual([2, 'mine']);
    expect(stderr).toContain('must name a new file');
  });
});

/** Builds an archive as k3s streams it: only the central directory has the sizes. */
function zipOf(
  content: Buffer,
  { method = 8, size = content.length, checksum = crc32(content) } = {},
): Buffer {
  const data = deflateRawSync(content);
  const [header, entry, end] = [Buffer.alloc(30), Buffer.alloc(46), Buffer.alloc(22)];
  header.write('PK\x03\x04');
  entry.write('PK\x01\x02');
  entry.writeUInt16LE(method, 10);
  entry.writeUInt32LE(checksum, 16);
  entry.writeUInt32LE(data.length, 20);
  entry.writeUInt32LE(size, 24);
  end.write('PK\x05\x06');
  end.writeUInt16LE(1, 10);
  end.writeUInt32LE(entry.length, 12);
  end.writeUInt32LE(header.length + data.length, 16);
  return Buffer.concat([header, data, entry, end]);
}

describe('openBackup', () => {
  const open = (path: string, onWarning: (message: string) => void = () => {}) =>
    openBackup({ path, skipHashCheck: false, onProgress: () => {}, onWarning });
  const flipped = Buffer.from(snapshot).fill(1, 20_000, 20_010);

  it.each([
    ['a file cut within a page', snapshot.subarray(0, 100_000), /is truncated/],
    ['a file cut between pages', snapshot.subarray(0, 65_536), /has 65536 bytes, expected \d+/],
    ['a changed file', flipped, /its SHA-256 is/],
    ['an empty file', '', /not an etcd snapshot: it is empty/],
    ['a manifest', 'kind: Pod\n', /not an etcd snapshot/],
    ['a truncated gzip file', gzipSync(snapshot).subarray(0, 9000), /cannot be decompressed/],
    ['a changed file in gzip', gzipSync(flipped), /bad\.db.*its SHA-256 is/],
    [
      'a truncated zip archive',
      zipOf(snapshot).subarray(0, 9000),
      /cannot be decompressed.*truncated/,
    ],
    ['a zip entry of the wrong size', zipOf(snapshot, { size: 9 }), /cannot be decompressed/],
    [
      'a changed zip entry without a SHA-256',
      zipOf(flipped.subarray(0, -32), { checksum: crc32(snapshot.subarray(0, -32)) }),
      /its CRC-32 is wrong/,
    ],
    ['a zip entry in bzip2', zipOf(snapshot, { method: 12 }), /extract it first$/],
    ['an empty zip entry', zipOf(Buffer.alloc(0)), /zip archive without content$/],
    ['a zstd file', Buffer.from('28b52ffd0458', 'hex'), /compressed with zstd/],
    ['an xz file', Buffer.from('fd377a585a000004', 'hex'), /compressed with xz/],
  ])('rejects %s', async (_title, bytes, message) => {
    await expect(open(write('bad.db', bytes))).rejects.toThrow(message);
  });

  it.each([
    ['gzip', gzipSync(snapshot)],
    ['zip', zipOf(snapshot)],
  ])('opens a snapshot in %s format and leaves no file behind', async (_format, bytes) => {
    const temporary = fs.mkdtempSync(join(dir, 'tmp-'));
    opened = await openBackupProcess([write('compressed', bytes)], {
      ...process.env,
      TMPDIR: temporary,
    });
    const { json } = await opened.send(`${shop}/configmaps/settings`);
    await opened.stop();
    expect(json).toHaveProperty('data.color', 'blue');
    expect(fs.readdirSync(temporary).filter((name) => name.startsWith('frontdesk'))).toEqual([]);
  });

  it('warns that a database file without its WAL may lack writes', async () => {
    const warnings: string[] = [];
    const store = await open(write('db', snapshot.subarray(0, -32)), (it) => warnings.push(it));
    await store.close();
    expect(warnings).toEqual([expect.stringContaining('a database without its WAL')]);
  });

  it('rejects a directory that is not a data directory', async () => {
    await expect(open(dir)).rejects.toThrow('it has no member/snap/db');
  });

  it('opens a data directory and warns that its WAL is missing', async () => {
    fs.mkdirSync(join(dir, 'etcd', 'member', 'snap'), { recursive: true });
    write('etcd/member/snap/db', snapshot.subarray(0, -32));
    const warnings: string[] = [];
    const store = await open(join(dir, 'etcd'), (message) => warnings.push(message));
    const { count } = await store.range({ key: Buffer.from('/registry/namespaces/shop') });
    await store.close();
    expect([count, warnings]).toEqual([1, [expect.stringContaining('the WAL cannot be read')]]);
  });

  describe('of a frontdesk data directory', () => {
    const key = Buffer.from('a');
    const original = join(dir, 'own');
    beforeAll(async () => {
      const store = await startStore({ dataDir: original });
      await store.kv.txn({ compare: [], success: [{ type: 'put', key, value: key }], failure: [] });
      await store.stop();
    });
    const moveBehindLink = (path: string): void => {
      fs.renameSync(path, `${path}.moved`);
      fs.symlinkSync(`${path}.moved`, path);
    };

    it.each([
      ['a read-only database', (snap) => fs.chmodSync(join(snap, 'db'), 0o400)],
      ['a symbolic link as its database', (snap) => moveBehindLink(join(snap, 'db'))],
      ['a symbolic link as its snap directory', moveBehindLink],
      [
        'a later database generation',
        (snap) => fs.renameSync(join(snap, 'db'), join(snap, 'db.generation-1')),
      ],
    ])('works on a copy of one with %s', async (_title, change) => {
      const dataDir = fs.mkdtempSync(join(dir, 'own-'));
      const snap = join(dataDir, 'member', 'snap');
      fs.cpSync(original, dataDir, { recursive: true });
      change(snap);
      const files = () => fs.readdirSync(snap).map((name) => fs.readFileSync(join(snap, name)));
      const before = Buffer.concat(files());
      const store = await open(dataDir);
      const { count } = await store.range({ key });
      const write = store.txn({ compare: [], success: [{ type: 'delete', key }], failure: [] });
      await expect(write).rejects.toMatchObject({ code: 'permission-denied' });
      await store.close();
      expect(count).toBe(1);
      expect(Buffer.concat(files()).equals(before)).toBe(true);
    });
  });

  it('fails reads once the file has changed', async () => {
    const path = write('changing.db', snapshot);
    const store = await open(path);
    fs.utimesSync(path, 1, 1);
    const read = store.range({ key: Buffer.from('/registry/namespaces/shop') });
    await expect(read).rejects.toThrow('has changed since it was opened');
    await store.close();
  });
});

describe('frontdesk open of unusual data', () => {
  let connections = 0;
  const webhook = createServer((socket) => {
    connections += 1;
    socket.destroy();
  });
  const protobuf = (object: Parameters<typeof encodeObject>[0]) => bodyOf(encodeObject(object)!);
  const metadata = (name: string) => ({ name, namespace: 'shop' });
  const configMap = (name: string) => ({
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: metadata(name),
  });
  const broken = {
    garbage: 'garbage',
    'no-metadata': '{}',
    'cut-json': JSON.stringify(configMap('cut-json')).slice(0, -5),
    'cut-protobuf': protobuf(configMap('cut-protobuf')).subarray(0, 30),
  };

  beforeAll(async () => {
    await once(webhook.listen(0, '127.0.0.1'), 'listening');
    const clientConfig = { url: `https://127.0.0.1:${(webhook.address() as AddressInfo).port}/` };
    const names = { plural: 'hosts', singular: 'host', kind: 'Host', listKind: 'HostList' };
    const objects = {
      'namespaces/default': protobuf({
        kind: 'Namespace',
        apiVersion: 'v1',
        metadata: { name: 'default' },
      }),
      'configmaps/shop/good': protobuf({
        ...configMap('good'),
        data: { large: 'x'.repeat(500_000) },
      }),
      'configmaps/shop/json': `${JSON.stringify(configMap('json'))}\n`,
      ...Object.fromEntries(
        Object.entries(broken).map(([name, it]) => [`configmaps/shop/${name}`, it]),
      ),
      'horizontalpodautoscalers/shop/old': protobuf({
        kind: 'HorizontalPodAutoscaler',
        apiVersion: 'autoscaling/v1',
        metadata: metadata('old'),
        spec: { maxReplicas: 3, targetCPUUtilizationPercentage: 50 },
      }),
      ...Object.fromEntries(oldObjects.map(({ key, value }) => [key, value])),
      'validatingwebhookconfigurations/all': protobuf({
        kind: 'ValidatingWebhookConfiguration',
        apiVersion: 'admissionregistration.k8s.io/v1',
        metadata: { name: 'all' },
        webhooks: [
          {
            name: 'all.example.com',
            clientConfig,
            admissionReviewVersions: ['v1'],
            rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }],
          },
        ],
      }),
      'apiextensions.k8s.io/customresourcedefinitions/hosts.example.com': JSON.stringify({
        kind: 'CustomResourceDefinition',
        apiVersion: 'apiextensions.k8s.io/v1beta1',
        metadata: { name: 'hosts.example.com' },
        spec: {
          group: 'example.com',
          scope: 'Cluster',
          names,
          versions: ['v1', 'v2', 'v3'].map((name) => ({
            name,
            served: true,
            storage: name === 'v2',
          })),
          validation: {
            openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
          },
          selectableFields: [{ jsonPath: '.port' }],
          conversion: { strategy: 'Webhook', webhookClientConfig: clientConfig },
        },
        status: { acceptedNames: names, conditions: [{ type: 'Established', status: 'True' }] },
      }),
      ...Object.fromEntries(
        ['v1', 'v2'].map((name) => [
          `example.com/hosts/${name}`,
          JSON.stringify({
            apiVersion: `example.com/${name}`,
            kind: 'Host',
            metadata: { name },
            port: name,
          }),
        ]),
      ),
    };
    const path = join(dir, 'unusual.db');
    await writeSnapshot(path, () =>
      Object.entries(objects).map(([key, it]) => [`/kubernetes.io/${key}`, it]),
    );
    opened = await openBackupProcess([path]);
  });
  afterAll(async () => {
    await opened.stop();
    webhook.close();
  });

  it.each(Object.keys(broken))('names the key of the undecodable value %s', async (name) => {
    expect((await opened.send(`${shop}/configmaps/${name}`)).json).toMatchObject({
      code: 500,
      message: expect.stringContaining(
        `unable to decode key "/kubernetes.io/configmaps/shop/${name}"`,
      ),
    });
  });

  it('lists the readable objects and warns of the others', async () => {
    const { json, warning } = await opened.send(`${shop}/configmaps`);
    expect(json.items.map((it) => it.metadata['name'])).toEqual(['good', 'json']);
    expect(warning).toMatch(/the list is incomplete: .*configmaps\/shop\/garbage/);
  });

  it('converts an HPA that is stored as autoscaling/v1', async () => {
    const get = async (version: string) =>
      (
        await opened.send(
          `/apis/autoscaling/${version}/namespaces/shop/horizontalpodautoscalers/old`,
        )
      ).json;
    expect(await get('v2')).toHaveProperty('spec.metrics.0.resource.target.averageUtilization', 50);
    expect(await get('v1')).toHaveProperty('spec.targetCPUUtilizationPercentage', 50);
  });

  it.each(oldObjects)('reads $key as kube-apiserver does', async ({ path, field, expected }) => {
    expect((await opened.send(path)).json[field]).toEqual(expected);
  });

  it('serves custom resources as stored and calls no webhook', async () => {
    expect((await opened.send('/apis/example.com')).json).toHaveProperty(
      'preferredVersion.version',
      'v2',
    );
    for (const prefix of ['', `/at/${13 + oldObjects.length}`])
      expect((await opened.send(`${prefix}/apis/example.com/v2/hosts`)).json.items).toMatchObject([
        { apiVersion: 'example.com/v1', port: 'v1' },
        { apiVersion: 'example.com/v2', port: 'v2' },
      ]);
    const selected = await opened.send('/apis/example.com/v2/hosts?fieldSelector=port=v2');
    expect(selected.json.items).toHaveLength(1);
    const review = { spec: { resourceAttributes: { verb: 'get', resource: 'pods' } } };
    const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
    expect((await opened.send(path, 'POST', review)).json).toHaveProperty('status.allowed', true);
    expect(connections).toBe(0);
  });
});
