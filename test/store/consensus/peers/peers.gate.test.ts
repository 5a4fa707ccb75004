import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import type { Message } from '../../../../store/consensus/raft/message.ts';
import { Connection } from '../../../../store/consensus/peers/connection.ts';
import { ForwardStream } from '../../../../store/consensus/peers/forward-stream.ts';
import { encodeMessages } from '../../../../store/consensus/peers/message-codec.ts';
import { identityHeaders, methods } from '../../../../store/consensus/peers/service.ts';
import { Peers, type PeersOptions } from '../../../../store/consensus/peers/peers.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { FaultyPort } from '../../../support/network/faulty-port.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import type { SnapshotMessage, TransportHandlers } from '../../../../store/consensus/transport.ts';
import { clientOf, serverOf, team } from '../../../support/certificates/ca-hierarchy.ts';
import { until } from '../../../support/until.ts';

let open: Peers[] = [];
afterEach(async () => {
  await Promise.all(open.map((peers) => peers.stop()));
  open = [];
});

interface Received {
  readonly messages: Message[];
  readonly chunks: string[];
  readonly events: string[];
}

const start = async (
  identity: { clusterId: bigint; memberId: bigint },
  options: Partial<PeersOptions> = {},
  handlers: Partial<TransportHandlers> = {},
): Promise<{ peers: Peers; heard: Received; url: string }> => {
  const heard: Received = { messages: [], chunks: [], events: [] };
  const peers = new Peers({
    listenUrls: [`${options.listenTls ? 'https' : 'http'}://127.0.0.1:0`],
    clock: systemClock,
    ...options,
  });
  open.push(peers);
  await peers.start(identity, {
    messages: (messages) => heard.messages.push(...messages),
    forwarded: () => 'accepted',
    snapshot: async (_message, chunks) => {
      for await (const chunk of chunks) heard.chunks.push(Buffer.from(chunk).toString());
    },
    handleRequest: () => Promise.resolve({ type: 'none' }),
    unreachable: (member) => heard.events.push(`unreachable ${member.toString()}`),
    removed: () => heard.events.push('removed'),
    isEmpty: () => false,
    lostData: () => heard.events.push('lost its data'),
    historyId: () => undefined,
    historyConflict: () => undefined,
    ...handlers,
  });
  return { peers, heard, url: peers.urls[0]! };
};

const heartbeat = (to: bigint): Message => ({
  type: 'heartbeat',
  from: 1n,
  to,
  term: 1,
  commit: 0,
  readContext: 0n,
});
const snapshot: SnapshotMessage = {
  type: 'snapshot',
  from: 1n,
  to: 2n,
  term: 1,
  snapshot: { index: 1, term: 1, membership: { voters: [1n], learners: [] } },
};

async function* chunksOf(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

describe('the peer transport', () => {
  it('carries Raft messages, forwarded batches, requests and snapshots', async () => {
    const one = await start({ clusterId: 5n, memberId: 1n });
    const two = await start({ clusterId: 5n, memberId: 2n });
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    expect(await one.peers.forward(2n, Buffer.from('batch'), 1)).toBe('not-sent');
    one.peers.send([heartbeat(2n)]);
    await until(() => one.peers.activeSince(2n) !== undefined);
    await until(() => two.heard.messages.length === 1);
    expect(await one.peers.forward(2n, Buffer.from('batch'), 1)).toBe('accepted');
    expect(await one.peers.request(2n, { type: 'lease-ids' }, 5_000)).toEqual({ type: 'none' });
    await one.peers.sendSnapshot(snapshot, chunksOf('a', 'b'));
    expect(two.heard.chunks).toEqual(['a', 'b']);
  });

  describe('forwarded batches', () => {
    const connect = async (forwarded: TransportHandlers['forwarded']) => {
      const one = await start({ clusterId: 5n, memberId: 1n });
      const two = await start({ clusterId: 5n, memberId: 2n }, {}, { forwarded });
      one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
      await until(() => one.peers.activeSince(2n) !== undefined);
      return [one.peers, two.peers] as const;
    };

    it('each get their own outcome, whatever their size', async () => {
      const outcomeOf = (term: number) => (term % 3 === 0 ? 'not-leader' : 'accepted');
      const received: unknown[] = [];
      const [follower] = await connect((payload, term, from) => {
        received.push([payload.length, term, from]);
        return outcomeOf(term);
      });
      const sizes = Array.from({ length: 300 }, (_, term) => (term === 7 ? 2 << 20 : term));
      const outcomes = sizes.map((size, term) => follower.forward(2n, Buffer.alloc(size), term));
      expect(await Promise.all(outcomes)).toEqual(sizes.map((_, term) => outcomeOf(term)));
      expect(received).toEqual(sizes.map((size, term) => [size, term, 1n]));
    });

    it('have an unknown outcome from the first failure on, and later ones succeed', async () => {
      const received: unknown[] = [];
      const [follower] = await connect((_payload, term) => {
        received.push(term);
        if (term === 2) throw new Error('failed');
        return 'accepted';
      });
      const forward = (term: number) =>
        follower.forward(2n, Buffer.of(1), term).catch(() => 'unknown');
      expect(await Promise.all([1, 2, 3].map(forward))).toEqual(['accepted', 'unknown', 'unknown']);
      expect(await forward(4)).toBe('accepted');
      expect(received).toEqual([1, 2, 4]);
    });

    it('are rejected once their sender is removed', async () => {
      const [follower, leader] = await connect(() => 'accepted');
      expect(await follower.forward(2n, Buffer.of(1), 1)).toBe('accepted');
      leader.setPeers([], [1n]);
      await expect(follower.forward(2n, Buffer.of(1), 1)).rejects.toThrow('has been removed');
    });

    it('are rejected if they come from another cluster', async () => {
      const { url } = await start({ clusterId: 5n, memberId: 2n });
      const connection = new Connection({
        url,
        tls: undefined,
        clock: systemClock,
        electionMs: 60_000,
      });
      onTestFinished(() => connection.destroy());
      const headers = identityHeaders({ clusterId: 6n, memberId: 1n }, 2n, false);
      await expect(new ForwardStream(connection, headers).forward(Buffer.of(1), 1)).rejects.toThrow(
        'cluster',
      );
    });

    it('fail when the leader stops', async () => {
      const [follower, leader] = await connect(() => 'accepted');
      await follower.forward(2n, Buffer.of(1), 1);
      const outcome = follower.forward(2n, Buffer.alloc(8 << 20), 1).catch(() => 'unknown');
      await leader.stop();
      expect(await outcome).toBe('unknown');
    });
  });

  it('reports a snapshot failure on either side', async () => {
    const one = await start({ clusterId: 5n, memberId: 1n });
    const rejecting = { snapshot: () => Promise.reject(new Error('no room')) };
    const two = await start({ clusterId: 5n, memberId: 2n }, {}, rejecting);
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    await expect(one.peers.sendSnapshot(snapshot, chunksOf('a'))).rejects.toThrow(/no room/);

    const broken = async function* (): AsyncGenerator<Uint8Array> {
      yield Buffer.from('a');
      throw new Error('the disk is gone');
    };
    await expect(one.peers.sendSnapshot(snapshot, broken())).rejects.toThrow();
  });

  it('rejects a wrong cluster ID or recipient, and notifies a removed member', async () => {
    const two = await start({ clusterId: 5n, memberId: 2n });
    const stranger = await start({ clusterId: 6n, memberId: 1n });
    stranger.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    stranger.peers.send([heartbeat(2n)]);
    await until(() => stranger.heard.events.includes('unreachable 2'));
    const one = await start({ clusterId: 5n, memberId: 1n });
    one.peers.setPeers([{ id: 3n, urls: [two.url] }], []);
    one.peers.send([heartbeat(3n)]);
    await until(() => one.heard.events.includes('unreachable 3'));
    two.peers.setPeers([], [1n]);
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    one.peers.send([heartbeat(2n)]);
    await until(() => one.heard.events.includes('removed'));
    expect(two.heard.messages).toEqual([]);
  });

  it.each([[{ version: '3' }], [{}]])('refuses a caller that announces %j', async (announced) => {
    const { url, heard } = await start({ clusterId: 5n, memberId: 2n });
    const options = { url, tls: undefined, clock: systemClock, electionMs: 60_000 };
    const connection = new Connection(options);
    onTestFinished(() => connection.destroy());
    const headers = { 'cluster-id': '5', 'member-from': '1', 'member-to': '2', ...announced };
    for (const { path } of Object.values(methods)) {
      const frame = encodeMessages([heartbeat(2n)]);
      await expect(connection.unaryCall(path, headers, frame, 8_000)).rejects.toThrow('too old');
    }
    expect(heard.messages).toEqual([]);
  });

  it('announces version 4, and reports a recipient with a lower one as unreachable', async () => {
    const announced = new Set();
    const older = createServer().on('stream', (stream, headers) => {
      announced.add(headers.version);
      stream.on('error', () => undefined).respond({ ':status': 200, version: '3' });
    });
    onTestFinished(() => void older.close());
    await once(older.listen(0, '127.0.0.1'), 'listening');
    const reasons = [];
    const unreachable = (_member, reason) => reasons.push(reason);
    const { peers } = await start({ clusterId: 5n, memberId: 1n }, {}, { unreachable });
    peers.setPeers([{ id: 2n, urls: [`http://127.0.0.1:${older.address().port}`] }], []);
    await until(() => reasons.length > 0);
    expect(reasons[0]).toContain('too old for this one. Upgrade it first');
    expect(await peers.forward(2n, Buffer.of(1), 1)).toBe('not-sent');
    expect([...announced]).toEqual(['4']);
  });

  it('uses the inbound connection of a peer that is new or has moved', async () => {
    const two = await start({ clusterId: 5n, memberId: 2n });
    const [nowhere = 0] = await freePorts(1);
    two.peers.setPeers([{ id: 1n, urls: [`http://127.0.0.1:${nowhere}`] }], []);
    const moved = await start({ clusterId: 5n, memberId: 1n });
    const added = await start({ clusterId: 5n, memberId: 3n });
    for (const { peers } of [moved, added]) peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    await until(() => two.peers.activeSince(1n) !== undefined);
    await until(() => two.peers.activeSince(3n) !== undefined);
    two.peers.setPeers([], [3n]);
    expect(two.peers.activeSince(3n)).toBeUndefined();
  });

  it('rejects a previously started member that returns with an empty log', async () => {
    const two = await start({ clusterId: 5n, memberId: 2n });
    const one = await start({ clusterId: 5n, memberId: 1n }, {}, { isEmpty: () => true });
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    one.peers.send([heartbeat(2n)]);
    await until(() => two.heard.messages.length === 1);
    const again = await start({ clusterId: 5n, memberId: 1n }, {}, { isEmpty: () => true });
    two.peers.setPeers([{ id: 1n, urls: [again.url], isStarted: true }], []);
    again.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    again.peers.send([heartbeat(2n)]);
    await until(() => again.heard.events.includes('lost its data'));
    expect(two.heard.messages).toHaveLength(1);
  });

  it('reconnects to a restarted peer and fails over between its URLs', async () => {
    const one = await start({ clusterId: 5n, memberId: 1n });
    const two = await start({ clusterId: 5n, memberId: 2n });
    one.peers.setPeers([{ id: 2n, urls: ['http://127.0.0.1:1', two.url] }], []);
    await until(() => {
      one.peers.send([heartbeat(2n)]);
      return two.heard.messages.length > 0;
    });
    await two.peers.stop();
    await until(() => one.peers.activeSince(2n) === undefined);
    const again = await start({ clusterId: 5n, memberId: 2n }, { listenUrls: [two.url] });
    await until(() => {
      one.peers.send([heartbeat(2n)]);
      return again.heard.messages.length > 0;
    });
    expect(again.heard.messages[0]).toMatchObject(heartbeat(2n));
  });

  it.each(['silent', 'garbled'] as const)('drops a %s connection and redials', async (fault) => {
    const two = await start({ clusterId: 5n, memberId: 2n });
    const port = await FaultyPort.open(Number(new URL(two.url).port), fault);
    const one = await start({ clusterId: 5n, memberId: 1n }, { electionMs: 100 });
    one.peers.setPeers([{ id: 2n, urls: [port.url] }], []);
    await until(() => port.ended > 1);
    port.fault = undefined;
    await until(() => {
      one.peers.send([heartbeat(2n)]);
      return two.heard.messages.length > 0;
    });
    // Repeat on an established connection.
    port.fault = fault;
    await until(() => {
      one.peers.send([heartbeat(2n)]);
      return one.peers.activeSince(2n) === undefined;
    });
    port.fault = undefined;
    const { length } = two.heard.messages;
    await until(() => {
      one.peers.send([heartbeat(2n)]);
      return two.heard.messages.length > length;
    });
    for (const message of two.heard.messages) expect(message).toMatchObject(heartbeat(2n));
    port.close();
  });

  it('stops without waiting for an unresponsive peer', async () => {
    const port = await FaultyPort.open(1, 'silent');
    const one = await start({ clusterId: 5n, memberId: 1n }, { electionMs: 1e9 });
    one.peers.setPeers([{ id: 2n, urls: [port.url] }], []);
    await until(() => port.accepted === 1);
    expect(port.ended).toBe(0);
    await one.peers.stop();
    await until(() => port.ended > 0);
    expect(port).toMatchObject({ accepted: 1, ended: 1 });
    port.close();
  });

  it('releases its port when stopped during startup', async () => {
    const [port] = await freePorts(1);
    const listenUrls = [`http://127.0.0.1:${port!}`];
    const starting = start({ clusterId: 7n, memberId: 1n }, { listenUrls });
    await open[0]!.stop();
    await starting;
    const next = await start({ clusterId: 7n, memberId: 1n }, { listenUrls });
    expect(next.url).toBe(listenUrls[0]);
  });

  it('supports TLS and enforces client certificates when configured', async () => {
    const validity = {
      notBeforeMs: Date.parse('2020-01-01T00:00:00Z'),
      notAfterMs: Date.parse('2200-01-01T00:00:00Z'),
    };
    const issuer = createCa('peers', validity);
    const ca = Buffer.from(issuer.certificate);
    const pem = ({ certificate, key }: { certificate: string; key: string }) => ({
      cert: Buffer.from(certificate),
      key: Buffer.from(key),
      ca,
    });
    const server = pem(createServerCertificate(issuer, 'two', ['127.0.0.1'], validity));
    const client = pem(createClientCertificate(issuer, { commonName: 'one' }, validity));
    const listenTls = { ...server, trustedCa: ca, clientCertAuth: true };
    const two = await start({ clusterId: 5n, memberId: 2n }, { listenTls });
    const one = await start({ clusterId: 5n, memberId: 1n }, { tls: client });
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    expect(await one.peers.request(2n, { type: 'lease-ids' }, 8_000)).toEqual({ type: 'none' });
    const strangers = createCa('strangers', validity);
    const stranger = pem(createClientCertificate(strangers, { commonName: 'three' }, validity));
    const three = await start({ clusterId: 5n, memberId: 3n }, { tls: stranger });
    three.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    await expect(three.peers.request(2n, { type: 'lease-ids' }, 8_000)).rejects.toMatchObject({
      code: 'timeout',
    });
    const checkCertificate = ({ subject }: X509Certificate): string | undefined =>
      subject === 'CN=one' ? undefined : 'not welcome';
    const four = await start(
      { clusterId: 5n, memberId: 4n },
      { listenTls: { ...listenTls, checkCertificate }, tls: { ...client, checkCertificate } },
    );
    one.peers.setPeers([{ id: 4n, urls: [four.url] }], []);
    expect(await one.peers.request(4n, { type: 'lease-ids' }, 8_000)).toEqual({ type: 'none' });
    // Each side verifies the other's certificate.
    four.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    await expect(four.peers.request(2n, { type: 'lease-ids' }, 2_000)).rejects.toMatchObject({
      code: 'timeout',
    });
  });

  it('trusts an intermediate CA without its root', async () => {
    const ca = Buffer.from(team.certificate);
    const pem = ({ cert, key }) => ({ cert: Buffer.from(cert), key: Buffer.from(key), ca });
    const listenTls = { ...pem(serverOf(team)), trustedCa: ca, clientCertAuth: true };
    const two = await start({ clusterId: 5n, memberId: 2n }, { listenTls });
    const one = await start({ clusterId: 5n, memberId: 1n }, { tls: pem(clientOf(team)) });
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    expect(await one.peers.request(2n, { type: 'lease-ids' }, 8_000)).toEqual({ type: 'none' });
  });

  it('connects over Unix sockets', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-peers-'));
    const listenUrls = [`unix://${dir}/two:1`];
    const two = await start({ clusterId: 5n, memberId: 2n }, { listenUrls });
    const one = await start({ clusterId: 5n, memberId: 1n });
    one.peers.setPeers([{ id: 2n, urls: [two.url] }], []);
    expect(await one.peers.request(2n, { type: 'lease-ids' }, 8_000)).toEqual({ type: 'none' });
    await rm(dir, { recursive: true, force: true });
  });
});
