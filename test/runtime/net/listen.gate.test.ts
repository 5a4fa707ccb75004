import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { request as httpRequest, createServer } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { connect as connectTcp, createServer as createNetServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import { maxHandshakesPerIteration } from '../../../runtime/net/handshake-queue.ts';
import {
  listenTo,
  type Listeners,
  type ListenerTls,
  type ListenOptions,
} from '../../../runtime/net/listen.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { createIntermediate } from '../../support/certificates/intermediate-ca.ts';
import { hasTcpKeepAlive } from '../../support/network/system-connections.ts';

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
const authority = createCa('ca', valid);
const ca = authority.certificate;
const served = createServerCertificate(authority, 'server', ['127.0.0.1', 'localhost'], valid);
const tls: ListenerTls = {
  cert: Buffer.from(served.certificate),
  key: Buffer.from(served.key),
  clientCertAuth: false,
};

let dir = '';
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-listen-'));
});
afterAll(() => rm(dir, { recursive: true, force: true }));

let listening: Listeners | undefined;
afterEach(async () => {
  const stopped = listening?.stop();
  listening?.destroy();
  await stopped;
});

const http = createServer((_, response) => response.end('served'));

async function listen(
  urls: string[],
  overrides: Partial<ListenOptions> = {},
): Promise<readonly string[]> {
  const serve: ListenOptions['serve'] = (socket) => http.emit('connection', socket);
  listening = await listenTo(urls, { tls, protocols: ['http/1.1'], serve, ...overrides });
  return listening.urls;
}

/** Resolves to the response body or the error code. */
function get(url: string, options: ConnectionOptions = {}): Promise<string> {
  const [, socketPath] = /^unixs?:\/\/(.*)$/.exec(url) ?? [];
  const send = /^(https|unixs):/.test(url) ? httpsRequest : httpRequest;
  const where = socketPath === undefined ? {} : { socketPath };
  const target =
    socketPath === undefined ? url : `${send === httpsRequest ? 'https' : 'http'}://localhost`;
  return new Promise((resolve) => {
    const request = send(target, { ca, agent: false, ...where, ...options }, (response) => {
      response.once('data', (chunk: Buffer) => {
        resolve(chunk.toString());
      });
    });
    request.once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code ?? error.message);
    });
    request.end();
  });
}

describe('listener', () => {
  it('serves plain HTTP and TLS on the same address when both are configured', async () => {
    const [port = 0] = await freePorts(1);
    const urls = await listen([`http://127.0.0.1:${port}`, `https://127.0.0.1:${port}`]);
    expect(await Promise.all(urls.map((url) => get(url)))).toEqual(['served', 'served']);
  });

  it('serves Unix sockets and replaces a stale socket file', async () => {
    const [plain, secure] = [join(dir, 'a:1'), join(dir, 'b:1')];
    const script = `net.createServer().listen(process.argv[1], () => process.kill(process.pid, 9))`;
    spawnSync(process.execPath, ['-e', script, plain]);
    expect(existsSync(plain)).toBe(true);
    const urls = await listen([`unix://${plain}`, `unixs://${secure}`]);
    expect(await Promise.all(urls.map((url) => get(url)))).toEqual(['served', 'served']);
    await listening?.stop();
    expect([plain, secure].map((path) => existsSync(path))).toEqual([false, false]);
  });

  it('rejects invalid listen URLs and leaves nothing open', async () => {
    const [port = 0] = await freePorts(1);
    const free = `http://127.0.0.1:${port}`;
    await expect(listen([free, `unix:///${'x'.repeat(107)}`])).rejects.toThrow('107 bytes');
    await expect(listen([free, 'ftp://127.0.0.1:1'])).rejects.toThrow('not a URL to listen on');
    await expect(listen([free, `${free}/path`])).rejects.toThrow('no path');
    const withoutTls = listenTo([free, 'https://127.0.0.1:0'], {
      protocols: [],
      serve: () => undefined,
    });
    await expect(withoutTls).rejects.toThrow('needs a certificate');
    expect(await listen([free])).toEqual([free]);
  });

  it('uses only the configured TLS versions and ciphers', async () => {
    const [url = ''] = await listen(['https://127.0.0.1:0'], {
      tls: { ...tls, maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES256-GCM-SHA384' },
    });
    expect(await get(url)).toBe('served');
    expect(await get(url, { minVersion: 'TLSv1.3' })).not.toBe('served');
    expect(await get(url, { ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' })).not.toBe('served');
  });

  it('rejects a disallowed client certificate and reports the address and reason', async () => {
    const certificateOf = (commonName: string): ConnectionOptions => {
      const created = createClientCertificate(authority, { commonName }, valid);
      return { cert: created.certificate, key: created.key };
    };
    const rejected: string[] = [];
    const [url = ''] = await listen(['https://127.0.0.1:0'], {
      tls: {
        ...tls,
        trustedCa: Buffer.from(ca),
        clientCertAuth: true,
        checkCertificate: ({ subject }) =>
          subject === 'CN=friend' ? undefined : `${subject} is no friend`,
      },
      rejected: (from, why) => rejected.push(`${from.replace(/\d+$/, 'port')}: ${why}`),
    });
    expect(await get(url, certificateOf('friend'))).toBe('served');
    expect(await get(url, certificateOf('stranger'))).not.toBe('served');
    expect(rejected).toEqual(['127.0.0.1:port: CN=stranger is no friend']);
  });

  it('receives the intermediate CAs on every connection', async () => {
    const team = createIntermediate('team', { ...authority, commonName: 'ca' }, valid);
    const user = createClientCertificate(team, { commonName: 'eve' }, valid);
    const [url = ''] = await listen(['https://127.0.0.1:0'], {
      tls: {
        ...tls,
        trustedCa: Buffer.from(ca),
        clientCertAuth: true,
        checkCertificate: ({ issuerCertificate }) =>
          issuerCertificate ? undefined : 'unknown issuer',
      },
    });
    // The agent caches TLS sessions.
    const agent = new Agent();
    const clientOptions = { cert: user.certificate + team.certificate, key: user.key, agent };
    for (let times = 0; times < 3; times++) expect(await get(url, clientOptions)).toBe('served');
  });
});

it('accepts a large first request that arrives with the end of the handshake', async () => {
  const team = createIntermediate('team', { ...authority, commonName: 'ca' }, valid);
  const user = createClientCertificate(team, { commonName: 'eve' }, valid);
  const trusting = { ...tls, trustedCa: Buffer.from(ca), clientCertAuth: true };
  const [url = ''] = await listen(['https://127.0.0.1:0'], { tls: trusting });
  const body = 'x'.repeat(60_000);
  const late = createNetServer((client) => {
    const server = connectTcp(Number(new URL(url).port), '127.0.0.1');
    server.pipe(client);
    client.once('data', (hello) => {
      server.write(hello);
      const rest: Buffer[] = [];
      client.on('data', (bytes) => {
        rest.push(bytes);
        const all = Buffer.concat(rest);
        if (all.length > body.length) server.write(all);
      });
    });
  });
  await new Promise<void>((resolve) => late.listen(0, '127.0.0.1', resolve));
  const { port } = late.address() as AddressInfo; // Safe because the server listens on TCP.
  // The chain is longer than Node's first read.
  const cert = user.certificate + (team.certificate + ca).repeat(2);
  const reply = await new Promise((resolve) => {
    const options = { ca, cert, key: user.key, agent: false, method: 'POST' };
    httpsRequest(`https://127.0.0.1:${port}`, options, resolve).on('error', resolve).end(body);
  });
  expect(reply).toMatchObject({ statusCode: 200 });
  late.close();
});

it('enables TCP keepalive on client connections', async () => {
  const [url = ''] = await listen(['http://127.0.0.1:0'], { serve: (socket) => socket.write('a') });
  const port = Number(new URL(url).port);
  const client = connectTcp(port, '127.0.0.1');
  await once(client, 'data');
  expect(await hasTcpKeepAlive(port, client.localPort)).toBe(true);
  client.destroy();
});

it('closes a connection whose handshake times out', async () => {
  const [url = ''] = await listen(['https://127.0.0.1:0'], { tls, handshakeMs: 1 });
  const socket = connectTcp(Number(new URL(url).port), '127.0.0.1');
  socket.write(Buffer.of(0x16, 3, 1));
  expect(await socket.toArray()).toEqual([]);
});

it('limits the handshakes started per event-loop iteration', async () => {
  let taken = 0;
  const [url = ''] = await listen(['https://127.0.0.1:0'], { opened: () => taken++ });
  const hello = await new Promise<Buffer>((resolve) => {
    const write = (bytes: Buffer): void => {
      resolve(bytes);
    };
    connectTls({ socket: new Duplex({ read: () => undefined, write }) }).on(
      'error',
      () => undefined,
    );
  });
  const clients = Array.from({ length: 100 }, () =>
    connectTcp(Number(new URL(url).port), '127.0.0.1'),
  );
  // Node accepts one connection per iteration.
  while (taken < clients.length) await new Promise(setImmediate);
  const repliesPerIteration = [0];
  const count = (): void => {
    repliesPerIteration.push(0);
    if (repliesPerIteration.reduce((sum, some) => sum + some) < clients.length) setImmediate(count);
  };
  count();
  const all = clients.map(async (client) => {
    client.write(hello);
    await once(client, 'data');
    repliesPerIteration[repliesPerIteration.length - 1] = (repliesPerIteration.at(-1) ?? 0) + 1;
    client.destroy();
  });
  await Promise.all(all);
  expect(Math.max(...repliesPerIteration)).toBeLessThanOrEqual(2 * maxHandshakesPerIteration);
});
