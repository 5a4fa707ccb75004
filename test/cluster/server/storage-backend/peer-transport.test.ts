import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
  type KeyPair,
} from '../../../../apiserver/pki/certificates.ts';
import type { PeerConfig, TlsFiles } from '../../../../cluster/flags/member-config.ts';
import { openTransport } from '../../../../cluster/server/storage-backend/peer-transport.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import type { Transport } from '../../../../store/index.ts';
import { freePorts } from '../../../support/network/free-ports.ts';

const handlers: Parameters<Transport['start']>[1] = {
  messages: () => undefined,
  forwarded: () => 'accepted',
  snapshot: () => Promise.resolve(),
  handleRequest: () => Promise.resolve({ type: 'lease-ids', ids: [] }),
  unreachable: () => undefined,
  removed: () => undefined,
  isEmpty: () => false,
  lostData: () => undefined,
  historyId: () => undefined,
  historyConflict: () => undefined,
};

it('a member with a server-only certificate dials peers with a separate client certificate', async () => {
  const tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-transport-'));
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  const ca = createCa('ca', valid);
  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(join(tempDir, name), text);
    return join(tempDir, name);
  };
  const filesOf = async (name: string, pair: KeyPair) => ({
    certificate: await write(`${name}.crt`, pair.certificate),
    key: await write(`${name}.key`, pair.key),
  });
  const serving = createServerCertificate(ca, 'member', ['127.0.0.1'], valid);
  const client = createClientCertificate(ca, { commonName: 'member' }, valid);
  const files: TlsFiles = {
    ...(await filesOf('serving', serving)),
    trusted: await write('ca.crt', ca.certificate),
    clientCertAuth: true,
    auto: false,
  };
  const clientKeyPair = await filesOf('client', client);
  const ports = await freePorts(3);
  const urls = ports.map((port) => `https://127.0.0.1:${port}`);
  const stop = new AbortController();
  const deps = { clock: systemClock, log: () => undefined, signal: stop.signal };
  const open = async (at: number, tls: TlsFiles): Promise<Transport> => {
    // Safe because the transport reads no other fields.
    const peers = { listenUrls: [urls[at]!], advertiseUrls: [], tls } as unknown as PeerConfig;
    const transport = await openTransport({ peers, electionMs: 1000 }, undefined, deps);
    await transport!.start({ clusterId: 1n, memberId: BigInt(at + 1) }, handlers);
    return transport!;
  };
  const opened = [
    await open(0, files),
    await open(1, { ...files, clientKeyPair }),
    await open(2, files),
  ];
  const [, second, third] = opened;
  const requestLeaseIds = (from: Transport): Promise<unknown> => {
    from.setPeers([{ id: 1n, urls: [urls[0]!] }], []);
    return from.request(1n, { type: 'lease-ids' }, 1_500);
  };
  expect(await requestLeaseIds(second!)).toEqual({ type: 'lease-ids', ids: [] });
  await expect(requestLeaseIds(third!)).rejects.toMatchObject({ code: 'timeout' });
  await Promise.all(opened.map((transport) => transport.stop()));
  stop.abort();
  await rm(tempDir, { recursive: true, force: true });
});
