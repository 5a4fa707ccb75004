// Tests encryption at rest: stored values, reads, and key rotation while the server runs.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startServer } from '../../../cluster/server/server.ts';
import { EncryptingStore, readEncryptionConfig } from '../../../apiserver/encryption/index.ts';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { txnOf } from '../../contracts/operations.ts';
import { runEtcd } from '../../store/etcd-server/running-etcd.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

const secretOf = (letter: string): string => Buffer.alloc(32, letter).toString('base64');
const key = (name: string): string => `{name: ${name}, secret: ${secretOf(name)}}`;
const configuration = (...keys: readonly string[]): string => `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets, '*.example.com']
  providers:
  - aesgcm: {keys: [${keys.map(key).join(', ')}]}
  - identity: {}
- resources: [configmaps]
  providers:
  - secretbox: {keys: [${key('c')}]}
`;

let scratch: TestServer;
let server: TestServer;
let file: string;
const clock = new DeferredTimerClock(5_000);
beforeAll(async () => {
  scratch = await TestServer.start();
  file = join(scratch.folder, 'encryption.yaml');
  await writeFile(file, configuration('a'));
  server = await TestServer.start(
    [`--encryption-provider-config=${file}`, '--encryption-provider-config-automatic-reload'],
    { clock },
  );
});
afterAll(() => Promise.all([server.stop(), scratch.stop()]));

const secrets = '/api/v1/namespaces/default/secrets';
const secret = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  stringData: { word: 'hush' },
});

/** Returns the raw stored value of a key as a string. */
async function stored(path: string): Promise<string> {
  const response = await server.request(`/inspect/v1/keys?prefix=/registry/${path}`);
  // Safe because the inspect endpoint returns this shape.
  const { keys } = response.json as { keys: { bytes?: string; value?: unknown }[] };
  const [found] = keys;
  return found?.bytes === undefined
    ? JSON.stringify(found?.value)
    : Buffer.from(found.bytes, 'base64').toString('latin1');
}

describe('an object of an encrypted resource', () => {
  it('is encrypted in the store and decrypted on read', async () => {
    expect(await server.post(secrets, secret('plain'))).toMatchObject({ code: 201 });
    await server.post(configmaps, configMap('boxed', { word: 'hush' }));
    const [read, list] = [await server.request(`${secrets}/plain`), await server.request(secrets)];
    expect(read.json['data']).toEqual({ word: 'aHVzaA==' });
    expect(list.text).toContain('"word":"aHVzaA=="');
    expect((await server.request(`${configmaps}/boxed`)).text).toContain('hush');
    expect(await stored('secrets/default/plain')).toMatch(/^k8s:enc:aesgcm:v1:a:/);
    expect(await stored('configmaps/default/boxed')).toMatch(/^k8s:enc:secretbox:v1:c:/);
    expect(await stored('namespaces/default')).toContain('"kind":"Namespace"');
  });

  it('is decrypted for watches and still detects conflicts', async () => {
    await server.post(secrets, secret('seen'));
    const changed = { ...secret('seen'), metadata: { name: 'seen', resourceVersion: '1' } };
    const response = await server.request(`${secrets}/seen`, {
      method: 'PUT',
      body: JSON.stringify(changed),
    });
    expect(response.json['reason']).toBe('Conflict');
    const watched = await server.request(
      `${secrets}?watch=1&resourceVersion=0&timeoutSeconds=1&fieldSelector=metadata.name=seen`,
    );
    expect(watched.text).toContain('aHVzaA==');
  });
});

describe('key rotation', () => {
  it('encrypts with the new key and decrypts with the old one until an object is rewritten', async () => {
    await server.post(secrets, secret('old'));
    await writeFile(file, configuration('b', 'a'));
    await waitForWriteKey('b');
    const old = await server.request(`${secrets}/old`);
    expect(old.json['data']).toEqual({ word: 'aHVzaA==' });
    expect(await stored('secrets/default/old')).toMatch(/^k8s:enc:aesgcm:v1:a:/);
    // As `kubectl get secrets -o json | kubectl replace -f -` does.
    await server.request(`${secrets}/old`, { method: 'PUT', body: old.body });
    expect(await stored('secrets/default/old')).toMatch(/^k8s:enc:aesgcm:v1:b:/);
  });

  it('keeps the previous configuration if the new one is invalid', async () => {
    await writeFile(file, configuration('b').replace(secretOf('b'), 'short'));
    clock.pass(5_000);
    expect((await server.post(secrets, secret('later'))).code).toBe(201);
    expect(await stored('secrets/default/later')).toMatch(/^k8s:enc:aesgcm:v1:b:/);
  });

  it("reports a failure in an object's history once its old key is removed", async () => {
    await writeFile(file, configuration('d', 'b'));
    await waitForWriteKey('d');
    const { text } = await server.request(`/inspect/v1/changes?of=${secrets}/old`);
    expect(text.trimEnd().split('\n').at(-1)).toMatch(
      /^\{"failure":".*unable to transform key .*secrets\/default\/old/,
    );
  });
});

it("encrypts the controllers' writes to an external etcd", async () => {
  await writeFile(file, configuration('a'));
  const etcd = await runEtcd();
  onTestFinished(() => etcd.close());
  const external = await startServer(
    parseFlags([
      '--secure-port=0',
      `--data-dir=${join(scratch.folder, 'external')}`,
      `--encryption-provider-config=${file}`,
      `--etcd-servers=${etcd.url}`,
    ]),
  );
  onTestFinished(() => external.stop());
  const query = {
    key: Buffer.from('/registry/configmaps/default/kube-root-ca.crt'),
    startRevision: 1,
  };
  let value;
  for await (const { events } of etcd.member.store.watch(query, AbortSignal.timeout(60_000))) {
    value = events[0]?.kv.value;
    if (value !== undefined) break;
  }
  expect(Buffer.from(value).toString('latin1')).toMatch(/^k8s:enc:secretbox:v1:c:/);
});

it('decrypts what a nested transaction reads', async () => {
  const keys = await readEncryptionConfig(configuration('a'));
  const etcd = await runEtcd();
  onTestFinished(() => etcd.close());
  const store = new EncryptingStore(etcd.member.store, {
    keys: () => keys,
    resourceOf: () => ({ group: '', plural: 'secrets' }),
  });
  const key = Buffer.from('/registry/secrets/default/nested');
  await store.txn(txnOf([{ type: 'put', key, value: Buffer.from('hush') }]));
  const { responses } = await store.txn(
    txnOf([{ type: 'txn', txn: txnOf([{ type: 'range', key }]) }]),
  );
  expect(Buffer.from(responses[0].responses[0].kvs[0].value).toString()).toBe('hush');
});

it('stops watching the configuration file after a failed start', async () => {
  await writeFile(file, configuration('a'));
  const flags = [
    `--data-dir=${file}`,
    `--encryption-provider-config=${file}`,
    '--encryption-provider-config-automatic-reload',
  ];
  const failedServerClock = new DeferredTimerClock(5_000);
  const failed = startServer(parseFlags(flags), undefined, { clock: failedServerClock });
  await expect(failed).rejects.toThrow('data');
  expect(failedServerClock.holds(5_000)).toBe(false);
});

async function waitForWriteKey(name: string): Promise<void> {
  for (let at = 0; at < 1_000; at++) {
    clock.pass(5_000);
    await server.post(secrets, secret(`try-${at}`));
    if ((await stored(`secrets/default/try-${at}`)).startsWith(`k8s:enc:aesgcm:v1:${name}:`))
      return;
  }
  throw new Error(`${name} never wrote`);
}
