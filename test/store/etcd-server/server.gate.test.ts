import { mkdtemp, rm } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { credentials } from '@grpc/grpc-js';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import { bytes, put, putOp, text, txnOf } from '../../contracts/operations.ts';
import { RawClient } from './raw-client.ts';
import { base64, post, runApi } from './running-api.ts';
import { runEtcd, type RunningEtcd } from './running-etcd.ts';

const closers: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function run(...options: Parameters<typeof runEtcd>): Promise<RunningEtcd> {
  const etcd = await runEtcd(...options);
  closers.push(() => etcd.close());
  return etcd;
}

function clientOf(...options: ConstructorParameters<typeof RawClient>): RawClient {
  const client = new RawClient(...options);
  closers.push(() => {
    client.close();
  });
  return client;
}

const http = (_: unknown, response: { end(text: string): void }): void => {
  response.end('by HTTP/1');
};

function get(url: string, options: object = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = url.startsWith('https') ? httpsRequest : httpRequest;
    request(url, { agent: false, ...options }, (response) => {
      textOf(response).then(resolve, reject);
    })
      .on('error', reject)
      .end();
  });
}

describe('the response header', () => {
  it('has the revision of its own request when writes are concurrent', async () => {
    const { url } = await run();
    const client = clientOf(url);
    const ids = Array.from({ length: 20 }, (_, i) => BigInt(i + 1));
    for (const ID of ids) {
      await client.request('etcdserverpb.Lease/LeaseGrant', { ID, TTL: 60 });
      await client.request('etcdserverpb.KV/Put', { key: bytes(`${ID}`), lease: ID });
    }
    // The revocations share a log entry, so they are applied together.
    const revoked = await Promise.all(
      ids.map((ID) => client.request('etcdserverpb.Lease/LeaseRevoke', { ID })),
    );
    const first = ids.length + 2;
    expect(revoked.map(({ header }) => header?.revision)).toEqual(ids.map((_, i) => first + i));
  });
});

describe('a response that spans several read slices', () => {
  it('is complete over gRPC and the gateway', async () => {
    const keys = Array.from({ length: 3_000 }, (_, index) => `k${1_000 + index}`);
    const api = await runApi({ maxTxnOps: keys.length });
    closers.push(() => api.close());
    await api.member.store.txn(txnOf(keys.map((key) => putOp(key, `value of ${key}`))));
    const client = clientOf(api.url);
    const query = { key: bytes('k'), range_end: bytes('l') };
    const whole = await client.request('etcdserverpb.KV/Range', query);
    expect(whole).toMatchObject({ header: { revision: 2 }, count: 3_000, more: false });
    expect(whole.kvs.map(({ key }) => text(key))).toEqual(keys);
    expect(text(whole.kvs[2_999]!.value)).toBe('value of k3999');
    const part = await client.request('etcdserverpb.KV/Range', { ...query, limit: 2_500 });
    expect([part.kvs.length, part.count, part.more]).toEqual([2_500, 3_000, true]);
    const { body } = await post(api.url, '/v3/kv/range', {
      key: base64('k'),
      range_end: base64('l'),
    });
    expect(body).toMatchObject({ count: '3000', header: { revision: '2' } });
    expect(body['kvs']).toHaveLength(3_000);
    // The same holds for a nested range in a txn and for the previous values of a delete.
    const { responses } = await client.request('etcdserverpb.KV/Txn', {
      success: [
        { request_put: { key: bytes('z') } },
        { request_txn: { success: [{ request_range: query }] } },
      ],
    });
    expect(responses[0]?.response_put?.header?.revision).toBe(3);
    const read = responses[1]?.response_txn?.responses[0]?.response_range;
    expect([read?.kvs, read?.count]).toEqual([whole.kvs, 3_000]);
    const deleted = await client.request('etcdserverpb.KV/DeleteRange', {
      ...query,
      prev_kv: true,
    });
    expect(deleted).toMatchObject({ header: { revision: 4 }, deleted: 3_000 });
    expect(deleted.prev_kvs).toEqual(whole.kvs);
  });
});

describe('one port', () => {
  it('serves gRPC and HTTP/1', async () => {
    const { url } = await run({ http });
    expect(await clientOf(url).request('etcdserverpb.KV/Put', { key: bytes('a') })).toMatchObject({
      header: { revision: 2 },
    });
    expect(await get(`${url}/health`)).toBe('by HTTP/1');
  });

  it('waits for a client that sends its first bytes one by one', async () => {
    const { url } = await run({ http });
    const socket = connect({ port: Number(new URL(url).port), host: '127.0.0.1', noDelay: true });
    for (const byte of 'PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n') {
      socket.write(byte);
      await new Promise(setImmediate);
    }
    expect(await textOf(socket)).toContain('by HTTP/1');
  });

  it('serves several URLs, a Unix socket among them', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-unix-'));
    closers.push(() => rm(dir, { recursive: true, force: true }));
    const path = join(dir, 'etcd.sock');
    const listenClientUrls = ['http://127.0.0.1:0', 'http://localhost:0', `unix://${path}`];
    const { server } = await run({ http, listenClientUrls });
    expect(server.urls[2]).toBe(`unix://${path}`);
    expect(await get('http://unix/', { socketPath: path })).toBe('by HTTP/1');
    expect(await get(server.urls[1]!)).toBe('by HTTP/1');
  });

  it('rejects invalid listen URLs', async () => {
    await expect(run({ listenClientUrls: ['ftp://127.0.0.1:0'] })).rejects.toThrow(TypeError);
    await expect(run({ listenClientUrls: ['https://127.0.0.1:0'] })).rejects.toThrow(TypeError);
  });

  it('counts connections that exceed the limit', async () => {
    const { url, server } = await run({ http, maxConnections: 1 });
    const { port } = new URL(url);
    const openSocket = connect(Number(port), '127.0.0.1');
    closers.push(() => {
      openSocket.destroy();
    });
    openSocket.write('GET');
    while (server.metrics.connections === 0) await new Promise(setImmediate);
    await expect(get(url)).rejects.toMatchObject({ code: 'ECONNRESET' });
    expect(server.metrics.refusedConnections).toBe(1);
  });
});

describe('TLS', () => {
  const now = Date.now(); // oxlint-disable-line frontdesk/deterministic -- certificates are good for real time
  const validity = { notBeforeMs: now - 3.6e6, notAfterMs: now + 3.6e6 };
  const authority = createCa('test', validity);
  const pair = createServerCertificate(authority, 'etcd', ['127.0.0.1', 'localhost'], validity);
  const own = createClientCertificate(authority, { commonName: 'root' }, validity);
  const pem = (text: string): Buffer => Buffer.from(text);
  const tls = {
    cert: pem(pair.certificate),
    key: pem(pair.key),
    trustedCa: pem(authority.certificate),
    clientCertAuth: true,
  };
  const channel = credentials.createSsl(tls.trustedCa, pem(own.key), pem(own.certificate));

  it('serves gRPC and HTTP/1, and uses the certificate CN as the user', async () => {
    const { url } = await run({ http, tls, listenClientUrls: ['https://127.0.0.1:0'] });
    const client = clientOf(url, channel);
    await client.request('etcdserverpb.KV/Put', { key: bytes('a') });
    const asRoot = { ca: tls.trustedCa, key: own.key, cert: own.certificate };
    expect(await get(url, asRoot)).toBe('by HTTP/1');
    await client.request('etcdserverpb.Auth/RoleAdd', { name: 'root' });
    await client.request('etcdserverpb.Auth/UserAdd', {
      name: 'root',
      options: { no_password: true },
    });
    await client.request('etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' });
    await client.request('etcdserverpb.Auth/AuthEnable', {});
    expect((await client.request('etcdserverpb.KV/Range', { key: bytes('a') })).count).toBe(1);
  });

  it('rejects a client without a certificate', async () => {
    const { url } = await run({ http, tls, listenClientUrls: ['https://127.0.0.1:0'] });
    await expect(get(url, { ca: tls.trustedCa })).rejects.toBeDefined();
    const client = clientOf(url, credentials.createSsl(tls.trustedCa));
    expect((await client.call('etcdserverpb.KV/Range', { key: bytes('a') })).failure?.code).toBe(
      14,
    );
  });
});

describe('a call', () => {
  it('fails with the same error messages as in etcd', async () => {
    const { url } = await run();
    const client = clientOf(url);
    const failureOf = async (...call: Parameters<RawClient['call']>): Promise<unknown> =>
      (await client.call(...call)).failure;
    const big = { key: bytes('a'), value: Buffer.alloc(2_097_152) };
    expect(await failureOf('etcdserverpb.KV/Put', big)).toEqual({
      code: 8,
      details: 'grpc: received message larger than max (2097160 vs. 2097152)',
    });
    const large = { key: bytes('a'), value: Buffer.alloc(1.6 * 2 ** 20) };
    expect(await failureOf('etcdserverpb.KV/Put', large)).toEqual({
      code: 3,
      details: 'etcdserver: request is too large',
    });
    // This server was started without the lock service.
    expect(await failureOf('v3lockpb.Lock/Unlock', {})).toEqual({
      code: 12,
      details: 'unknown method Unlock for service v3lockpb.Lock',
    });
    const sorted = { key: bytes('a'), sort_target: 77 };
    expect(await failureOf('etcdserverpb.KV/Range', sorted)).toEqual({
      code: 3,
      details: 'etcdserver: invalid sort option',
    });
    expect(await failureOf('etcdserverpb.Auth/RoleGrantPermission', { name: 'x' })).toEqual({
      code: 3,
      details: 'etcdserver: permission not given',
    });
    expect(await failureOf('etcdserverpb.Cluster/MemberRemove', { ID: 5n })).toEqual({
      code: 5,
      details: 'etcdserver: member not found',
    });
  });

  it.each([
    [{ action: 0, version: 'x' }, 3, 'etcdserver: wrong downgrade target version format'],
    [{ action: 0, version: '3.2.0' }, 3, 'etcdserver: invalid downgrade target version'],
    [{ action: 0, version: '3.2' }, 3, 'etcdserver: invalid downgrade target version'],
    [{ action: 0, version: '3.5' }, 12, 'etcdserver: downgrade is not supported'],
    [{ action: 1, version: '3.5.0' }, 12, 'etcdserver: downgrade is not supported'],
    [{ action: 2 }, 9, 'etcdserver: no inflight downgrade job'],
  ])('to Downgrade is rejected: %j', async (request, code, details) => {
    const { url } = await run();
    const { failure } = await clientOf(url).call('etcdserverpb.Maintenance/Downgrade', request);
    expect(failure).toEqual({ code, details });
  });

  it('is counted in the gRPC metrics', async () => {
    const { url, server } = await run();
    const client = clientOf(url);
    await client.request('etcdserverpb.KV/Put', { key: bytes('a') });
    await client.call('etcdserverpb.KV/Put', {});
    const samples = server.metrics
      .families()
      .flatMap(({ name, lines }) => lines.map((line) => ({ name, ...line })));
    const of = (name: string, grpc_code?: string): number | undefined =>
      samples.find(
        (each) =>
          each.name === name &&
          (each.labels['grpc_method'] ?? 'Put') === 'Put' &&
          each.labels['grpc_code'] === grpc_code,
      )?.value;
    expect(of('grpc_server_started_total')).toBe(2);
    expect(of('grpc_server_handled_total', 'OK')).toBe(1);
    expect(of('grpc_server_handled_total', 'InvalidArgument')).toBe(1);
    expect(of('etcd_network_client_grpc_received_bytes_total')).toBe(3);
  });
});

describe('responses', () => {
  it('have the same headers as in etcd', async () => {
    const { url, member } = await run();
    const client = clientOf(url);
    await put(member.store, 'a', '1');
    const { clusterId, memberId, raftTerm } = member.header();
    const identity = { cluster_id: clusterId, member_id: memberId, raft_term: raftTerm };
    expect((await client.request('etcdserverpb.KV/Range', { key: bytes('a') })).header).toEqual({
      ...identity,
      revision: 2,
    });
    expect((await client.request('etcdserverpb.Cluster/MemberList', {})).header).toEqual({
      ...identity,
      revision: 0,
    });
    expect(await client.request('etcdserverpb.Maintenance/Defragment', {})).toEqual({});
    expect(await client.request('etcdserverpb.Maintenance/Status', {})).toMatchObject({
      header: { ...identity, revision: 2 },
      version: '3.6.14',
      storageVersion: '3.6.0',
      leader: memberId,
      errors: [],
    });
  });

  it('of the gRPC health service report the serving status', async () => {
    const client = clientOf((await run()).url);
    const check = (service: string) => client.call('grpc.health.v1.Health/Check', { service });
    expect(await check('')).toEqual({ answer: { status: 1 } });
    expect(await check('etcdserverpb.KV')).toEqual({ answer: { status: 1 } });
    expect(await check('x')).toEqual({ failure: { code: 5, details: 'unknown service' } });
    const watch = client.stream('grpc.health.v1.Health/Watch');
    watch.send({ service: '' });
    watch.halfClose();
    expect(await watch.next()).toEqual({ status: 1 });
    await watch.cancel();
  });
});

describe('LeaseKeepAlive', () => {
  it('responds once per request, with a TTL of 0 for an unknown lease', async () => {
    const client = clientOf((await run()).url);
    await client.request('etcdserverpb.Lease/LeaseGrant', { ID: 9n, TTL: 100 });
    const stream = client.stream('etcdserverpb.Lease/LeaseKeepAlive');
    for (const ID of [9n, 8n, 9n]) stream.send({ ID });
    stream.halfClose();
    expect(await stream.next()).toMatchObject({ ID: 9n, TTL: 100 });
    expect(await stream.next()).toMatchObject({ ID: 8n, TTL: 0 });
    expect(await stream.next()).toMatchObject({ ID: 9n, TTL: 100 });
    expect(await stream.next()).toBeUndefined();
    expect(stream.failure).toBeUndefined();
    expect(await client.request('etcdserverpb.Lease/LeaseTimeToLive', { ID: 8n })).toMatchObject({
      ID: 8n,
      TTL: -1,
    });
  });
});
