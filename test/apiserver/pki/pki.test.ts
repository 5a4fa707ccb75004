import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { firstAddress, servingSans } from '../../../apiserver/pki/serving-sans.js';
import { openPki } from '../../../apiserver/pki/pki.js';

const dayMs = 24 * 3600 * 1000;
const nowMs = Date.parse('2026-03-01T00:00:00Z');
const hosts = ['localhost', '127.0.0.1'];
let directory = '';

beforeEach(async () => {
  directory = join(await mkdtemp(join(tmpdir(), 'frontdesk-pki-')), 'pki');
});
afterEach(() => rm(join(directory, '..'), { recursive: true, force: true }));

describe('the certificates of a data dir', () => {
  it('are generated once and then reused', async () => {
    const first = await openPki({ directory, persists: true, hosts, nowMs });
    const second = await openPki({ directory, persists: true, hosts, nowMs: nowMs + dayMs });
    expect(second).toEqual(first);
  });

  it('are not issued by a CA whose certificate and key come from different servers', async () => {
    const options = { directory: undefined, persists: false, hosts, nowMs };
    const [first, second] = await Promise.all([openPki(options), openPki(options)]);
    await mkdir(directory);
    await writeFile(join(directory, 'ca.crt'), first.authority);
    await writeFile(join(directory, 'ca.key'), second.authorityKey);
    await expect(openPki({ directory, persists: true, hosts, nowMs })).rejects.toThrow(
      /ca\.key is not the key of .*ca\.crt; copy both from the same server/,
    );
    expect(await readdir(directory)).toEqual(['ca.crt', 'ca.key']);
  });

  it('are readable by their owner only', async () => {
    await openPki({ directory, persists: true, hosts, nowMs });
    for (const name of await readdir(directory)) {
      expect((await stat(join(directory, name))).mode & 0o077).toBe(0);
    }
  });

  it('are renewed near expiry under the same CA', async () => {
    const first = await openPki({ directory, persists: true, hosts, nowMs });
    const later = await openPki({ directory, persists: true, hosts, nowMs: nowMs + 340 * dayMs });
    expect(later.authority).toBe(first.authority);
    expect(later.serving.certificate).not.toBe(first.serving.certificate);
    expect(later.admin.certificate).not.toBe(first.admin.certificate);
  });

  it('get a new serving certificate for a new host, and keep the admin certificate', async () => {
    const first = await openPki({ directory, persists: true, hosts, nowMs });
    const more = [...hosts, '192.0.2.7'];
    const second = await openPki({ directory, persists: true, hosts: more, nowMs });
    expect(second.serving.certificate).not.toBe(first.serving.certificate);
    expect(second.admin).toEqual(first.admin);
  });

  it('are not written by an in-memory server, but existing ones are used', async () => {
    await openPki({ directory, persists: false, hosts, nowMs });
    await expect(readdir(directory)).rejects.toThrow('ENOENT');
    const persisted = await openPki({ directory, persists: true, hosts, nowMs });
    expect(await openPki({ directory, persists: false, hosts, nowMs })).toEqual(persisted);
  });
});

describe('the SANs of a serving certificate', () => {
  it('are the Service names, the machine, loopback, the bind address and the first service addresses', () => {
    expect(servingSans('192.0.2.7', ['10.96.0.0/16', 'fd00:1::/112'], 'Desk')).toEqual([
      'kubernetes',
      'kubernetes.default',
      'kubernetes.default.svc',
      'kubernetes.default.svc.cluster.local',
      'localhost',
      'desk',
      '127.0.0.1',
      '::1',
      '192.0.2.7',
      '10.96.0.1',
      'fd00:1::1',
    ]);
  });

  it('include all local addresses when the server binds to 0.0.0.0', () => {
    const hosts = servingSans('0.0.0.0', [], 'x', () => ['192.0.2.7', '2001:db8::7']);
    expect(hosts.slice(-2)).toEqual(['192.0.2.7', '2001:db8::7']);
    expect(hosts).not.toContain('0.0.0.0');
  });

  it('get no service address from an invalid CIDR', () => {
    expect(firstAddress('not an address')).toBeUndefined();
  });
});
