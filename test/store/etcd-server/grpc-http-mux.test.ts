// Tests routing by content type when gRPC and plain requests share an HTTP/2 connection.
import { readFile, rm } from 'node:fs/promises';
import { connect, type ClientHttp2Session } from 'node:http2';
import { checkServerIdentity } from 'node:tls';
import { credentials } from '@grpc/grpc-js';
import { methodType } from '../../../store/etcd-server/codec.ts';
import { startEtcdApi, type EtcdApi } from '../../../store/etcd-api.ts';
import { openMember, type Member } from '../../../store/index.ts';
import { makeEtcdTls, type EtcdTlsFixture } from '../../support/certificates/etcd-tls.ts';
import { base64 } from './running-api.ts';
import { RawClient } from './raw-client.ts';

let tls: EtcdTlsFixture;
let ca: Buffer;
let member: Member;
let api: EtcdApi;
let session: ClientHttp2Session;
/** Unexpected errors that the server reported. */
const reports: unknown[] = [];
const [url, metricsUrl] = [() => api.urls[0]!, () => api.metricsUrls[0]!];

beforeAll(async () => {
  tls = await makeEtcdTls();
  ca = await readFile(tls.server.ca);
  const fail = (error: unknown): void => {
    console.error(error);
    process.exitCode = 1;
  };
  member = await openMember({ onFatal: fail });
  const [cert, key] = await Promise.all([readFile(tls.server.cert), readFile(tls.server.key)]);
  api = await startEtcdApi(member, {
    listenClientUrls: ['https://127.0.0.1:0'],
    listenMetricsUrls: ['https://127.0.0.1:0'],
    tls: { cert, key, clientCertAuth: false },
    random: () => 0.5,
    report: (error) => reports.push(error),
  });
  session = connect(url(), { ca });
});
afterAll(async () => {
  session.close();
  await api.close();
  await member.close();
  await rm(tls.folder, { recursive: true, force: true });
  expect(reports).toEqual([]);
});

interface Http2Reply {
  readonly status: number | undefined;
  readonly body: Buffer;
}

function send(
  over: ClientHttp2Session,
  headers: Readonly<Record<string, string>>,
  body?: string | Buffer,
): Promise<Http2Reply> {
  return new Promise((resolve, reject) => {
    const stream = over.request(headers, { endStream: body === undefined });
    let status: number | undefined;
    const chunks: Buffer[] = [];
    stream.on('response', (responseHeaders) => (status = responseHeaders[':status']));
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.once('error', reject);
    stream.once('end', () => {
      resolve({ status, body: Buffer.concat(chunks) });
    });
    if (body !== undefined) stream.end(body);
  });
}

const post = (path: string, type = 'application/json'): Record<string, string> => ({
  ':path': path,
  ':method': 'POST',
  'content-type': type,
  te: 'trailers',
});

describe('HTTP/2 over TLS', () => {
  it.each(['/health', '/metrics', '/version', '/readyz'])('serves %s', async (path) => {
    expect((await send(session, { ':path': path })).status).toBe(200);
    const alone = connect(metricsUrl(), { ca });
    expect((await send(alone, { ':path': path })).status).toBe(200);
    alone.close();
  });

  it('serves the gateway and gRPC on one connection', async () => {
    const key = base64('one');
    const put = await send(session, post('/v3/kv/put'), JSON.stringify({ key, value: key }));
    expect(put.status).toBe(200);
    const { request, response, path } = methodType('etcdserverpb.KV/Range');
    const message = request.encode({ key: Buffer.from('one') });
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    const framed = Buffer.concat([prefix, message]);
    const range = await send(session, post(path, 'application/grpc'), framed);
    expect(response.decode(range.body.subarray(5)).count).toBe(1);
    const invalid = await send(session, post('/v3/kv/put'), '{"key":');
    expect(invalid.status).toBe(400);
  });

  it('reports no error when a client disconnects during its request body', async () => {
    const leaving = connect(url(), { ca });
    leaving.on('error', () => undefined);
    const stream = leaving.request(post('/v3/kv/put'));
    stream.on('error', () => undefined);
    await new Promise((resolve) => stream.write('{"key":', resolve));
    await new Promise((resolve) => leaving.ping(resolve));
    leaving.destroy();
    expect((await send(session, { ':path': '/health' })).status).toBe(200);
    expect(reports).toEqual([]);
  });

  it('streams a gateway watch while serving gRPC clients', async () => {
    const stream = session.request(post('/v3/watch', 'application/x-www-form-urlencoded'));
    stream.write(JSON.stringify({ create_request: { key: base64('seen') } }));
    const lines: string[] = [];
    const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
    const next = async (): Promise<void> => {
      lines.push(String((await chunks.next()).value));
    };
    await next();
    expect(lines.at(-1)).toContain('"created":true');
    const channel = credentials.createSsl(ca, null, null, {
      checkServerIdentity: (_, certificate) => checkServerIdentity('127.0.0.1', certificate),
    });
    const client = new RawClient(url(), channel);
    await client.request('etcdserverpb.KV/Put', { key: Buffer.from('seen') });
    client.close();
    await next();
    expect(lines.at(-1)).toContain(base64('seen'));
    stream.close();
  });
});
