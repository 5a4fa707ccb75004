// Trust in intermediate CAs between the etcd client and the etcd server.
import { connectivityState } from '@grpc/grpc-js';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { connect } from 'node:tls';
import { systemClock } from '../../../runtime/time/clock.ts';
import { Endpoint } from '../../../store/etcd-client/endpoint.ts';
import { listenTo } from '../../../runtime/net/listen.ts';
import {
  clientOf,
  root,
  serverOf,
  sibling,
  team,
} from '../../support/certificates/ca-hierarchy.ts';
import { TestServer } from '../../support/servers/running-server.ts';

const cleanups = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

const bytes = (pem) => Buffer.from(pem);

const serveHttp2 = (socket) => createServer().emit('connection', socket);

async function listen(server, trustedCa, serve = serveHttp2) {
  const listening = await listenTo(['https://127.0.0.1:0'], {
    tls: {
      cert: bytes(server.chain),
      key: bytes(server.key),
      trustedCa: bytes(trustedCa),
      clientCertAuth: true,
    },
    protocols: ['h2'],
    serve,
  });
  cleanups.push(() => {
    listening.destroy();
    return listening.stop();
  });
  return listening.urls[0];
}

async function connects(url, ca, cert, key) {
  const tls = { ca: bytes(ca), cert: bytes(cert), key: bytes(key) };
  const endpoint = new Endpoint(url, tls, systemClock);
  await endpoint.settled();
  const state = endpoint.client.getChannel().getConnectivityState(false);
  endpoint.close();
  return state === connectivityState.READY;
}

describe('a listener that trusts an intermediate CA', () => {
  it.each([
    ['that CA', team, true],
    ['a sibling CA', sibling, false],
    ['the root CA', root, false],
  ])(
    'verifies a client certificate issued by %s, with and without its chain',
    async (_name, ca, isAccepted) => {
      const url = await listen(serverOf(root), team.certificate);
      const { cert, chain, key } = clientOf(ca);
      expect(await connects(url, root.certificate, cert, key)).toBe(isAccepted);
      expect(await connects(url, root.certificate, chain, key)).toBe(isAccepted);
    },
  );
});

describe('an etcd client that trusts an intermediate CA', () => {
  it.each([
    ['that CA', serverOf(team), true],
    ['a sibling CA', serverOf(sibling), false],
    ['the root CA', serverOf(root), false],
    ['that CA for another IP address', serverOf(team, ['127.0.0.2']), false],
    ['that CA for the placeholder SNI name', serverOf(team, ['etcd.invalid']), false],
  ])('verifies a server certificate issued by %s', async (_name, server, isAccepted) => {
    const url = await listen(server, root.certificate);
    const { cert, key } = clientOf(root);
    expect(await connects(url, team.certificate, cert, key)).toBe(isAccepted);
  });
});

describe('a TLS 1.2 renegotiation', () => {
  async function renegotiate(url, options) {
    const { hostname: host, port } = new URL(url);
    const socket = connect({ host, port, maxVersion: 'TLSv1.2', ...options }).resume();
    await once(socket, 'secureConnect');
    // The event is emitted from within OpenSSL's first handshake.
    await new Promise(setImmediate);
    const result = await new Promise((resolve) => {
      socket.on('error', ({ message }) => resolve(message));
      socket.on('close', () => resolve('closed'));
      socket.renegotiate({}, (error) => resolve(error?.message ?? 'renegotiated'));
    });
    socket.destroy();
    return result;
  }

  it('is refused by the API server', async () => {
    const api = await TestServer.start();
    cleanups.push(() => api.stop());
    expect(await renegotiate(api.server.url, { ca: api.authority })).toContain('no renegotiation');
  });

  it("is refused by the store's listeners", async () => {
    // An HTTP/2 server would send its settings in the middle of the handshake.
    const readOnly = (socket) => socket.on('error', () => undefined).resume();
    const url = await listen(serverOf(root), root.certificate, readOnly);
    const { cert, key } = clientOf(root);
    expect(await renegotiate(url, { ca: root.certificate, cert, key })).toContain(
      'no renegotiation',
    );
  });
});
