import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { firstAddress, servingSans } from '../../../apiserver/pki/serving-sans.ts';
import { createCa } from '../../../apiserver/pki/certificates.ts';
import { openSelfSigned } from '../../../apiserver/pki/self-signed.ts';
import { isFresh, openCa, openPki, savePair, validity } from '../../../apiserver/pki/pki.ts';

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

  it('lose a name that is no longer asked for', async () => {
    const options = { directory, persists: true, nowMs };
    const first = await openPki({ ...options, hosts: [...hosts, '*.example.com', 'fd00::1'] });
    const same = await openPki({ ...options, hosts: [...hosts, '*.example.com', 'fd00::1'] });
    expect(same).toEqual(first);
    const { serving } = await openPki({ ...options, hosts });
    expect(new X509Certificate(serving.certificate).subjectAltName).toBe(
      'DNS:localhost, IP Address:127.0.0.1',
    );
  });

  it.each([
    ['apiserver.key', 'secret', () => 50],
    ['ca.key', 'secret', () => 50],
    ['ca.crt', 'issuer', (der) => der.indexOf('frontdesk-ca')],
    ['ca.crt', 'subject', (der) => der.lastIndexOf('frontdesk-ca')],
    ['ca.crt', 'signature', (der) => der.length - 1],
  ])('are rejected if %s has a changed bit in its %s', async (name, _part, locate) => {
    const options = { directory, persists: true, hosts, nowMs };
    await openPki(options);
    const path = join(directory, name);
    const lines = (await readFile(path, 'utf8')).trim().split('\n');
    const der = Buffer.from(lines.slice(1, -1).join(''), 'base64');
    der[locate(der)] ^= 1;
    await writeFile(path, [lines[0], der.toString('base64'), lines.at(-1)].join('\n'));
    await expect(openPki(options)).rejects.toThrow(new RegExp(`${name} .* is damaged`));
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

  it('keep the CA key if ca.crt is deleted, and get new keys if ca.key is', async () => {
    const open = () => openPki({ directory, persists: true, hosts, nowMs });
    const first = await open();
    await rm(join(directory, 'ca.crt'));
    expect(await open()).toMatchObject({ authorityKey: first.authorityKey, admin: first.admin });
    await rm(join(directory, 'ca.key'));
    const replaced = await open();
    expect(replaced.authorityKey).not.toBe(first.authorityKey);
    expect(replaced.admin.key).not.toBe(first.admin.key);
  });

  it('lose the certificate of a replaced key even if the replacement is interrupted', async () => {
    await openPki({ directory, persists: true, hosts, nowMs });
    const ca = createCa('new', validity(nowMs, 100));
    const unwritable = join(directory, 'missing', 'ca.key');
    await expect(savePair(join(directory, 'ca.crt'), unwritable, ca)).rejects.toThrow('ENOENT');
    expect(await readdir(directory)).not.toContain('ca.crt');
  });

  it('are set aside if they are damaged and have no key, but not in a renewal', async () => {
    const open = (atMs) => openPki({ directory, persists: true, hosts, nowMs: atMs });
    await open(nowMs);
    await rm(join(directory, 'admin.key'));
    await writeFile(join(directory, 'admin.crt'), '');
    await open(nowMs + 3640 * dayMs);
    const replaced = (await readdir(directory)).filter((name) => name.includes('replaced'));
    expect(replaced).toEqual(['admin.crt.replaced-damaged']);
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

describe('a key that is missing for two starts and then put back', () => {
  const options = () => ({ directory, persists: true, hosts, nowMs });

  async function loseAndPutBack(name, open) {
    const original = await open();
    for (let start = 0; start < 2; start++) {
      await rm(join(directory, `${name}.key`));
      await open();
    }
    await writeFile(join(directory, `${name}.key`), original.key);
    return original;
  }

  it.each(['ca', 'front-proxy-ca'])(
    'fails the start with a remedy that restores %s.crt',
    async (name) => {
      const open = () => openCa(options(), name, `frontdesk-${name}`);
      const original = await loseAndPutBack(name, open);
      const { message } = await open().catch((error) => error);
      expect(message).toContain(`${name}.key is not the key of`);
      const [, from, to] = /rename (.+) to (.+)$/.exec(message);
      await rename(from, to);
      expect(await open()).toEqual(original);
    },
  );

  const openAuto = () => {
    const paths = { certificate: join(directory, 'auto.crt'), key: join(directory, 'auto.key') };
    return openSelfSigned({ commonName: 'etcd', hosts, paths, nowMs });
  };

  it.each([
    ['apiserver', async () => (await openPki(options())).serving],
    ['admin', async () => (await openPki(options())).admin],
    ['auto', openAuto],
  ])('gets a matching %s.crt, and the original is kept', async (name, open) => {
    const original = await loseAndPutBack(name, open);
    const { certificate, key } = await open();
    expect(key).toBe(original.key);
    expect(new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))).toBe(true);
    const files = (await readdir(directory)).map((file) => readFile(join(directory, file), 'utf8'));
    expect(await Promise.all(files)).toContain(original.certificate);
  });
});

describe.each([-0.1, -3000, 340, 3630, 4018])('a start with the clock off by %d days', (days) => {
  const wrongMs = nowMs + days * dayMs;
  const open = (atMs: number) => openPki({ directory, persists: true, hosts, nowMs: atMs });
  const verifies = (caPem: string, { certificate }: { certificate: string }) => {
    const [ca, leaf] = [new X509Certificate(caPem), new X509Certificate(certificate)];
    return (
      leaf.checkIssued(ca) &&
      leaf.verify(ca.publicKey) &&
      isFresh({ certificate }, nowMs) &&
      isFresh({ certificate: caPem }, nowMs)
    );
  };

  it('rewrites no key, and leaves earlier kubeconfigs valid', async () => {
    const keyFiles = () =>
      Promise.all(
        ['ca', 'apiserver', 'admin'].map(
          async (name) => (await stat(join(directory, `${name}.key`))).mtimeMs,
        ),
      );
    const before = await open(nowMs);
    const filesBefore = await keyFiles();
    await open(wrongMs);
    const after = await open(nowMs);
    expect(await keyFiles()).toEqual(filesBefore);
    expect(verifies(before.authority, after.serving)).toBe(true);
    expect(verifies(after.authority, before.admin)).toBe(true);
  });

  it('is corrected by the next start if it was the first', async () => {
    const first = await open(wrongMs);
    const second = await open(nowMs);
    expect(second.authorityKey).toBe(first.authorityKey);
    expect(verifies(second.authority, second.serving)).toBe(true);
  });

  it("does not change the operator's own CA", async () => {
    const own = createCa('own', validity(nowMs, 100));
    await savePair(join(directory, 'ca.crt'), join(directory, 'ca.key'), own);
    expect(
      await openCa({ directory, persists: true, nowMs: wrongMs }, 'ca', 'frontdesk-ca'),
    ).toMatchObject(own);
  });

  it("leaves a client's copy of a self-signed certificate valid", async () => {
    const paths = { certificate: join(directory, 'cert.pem'), key: join(directory, 'key.pem') };
    const openAt = (atMs: number) =>
      openSelfSigned({ commonName: 'etcd', hosts, paths, nowMs: atMs });
    const { certificate } = await openAt(nowMs);
    await openAt(wrongMs);
    const trustedCa = certificate.slice(certificate.lastIndexOf('-----BEGIN'));
    expect(verifies(trustedCa, await openAt(nowMs))).toBe(true);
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

  it('include a host name with an underscore', () => {
    expect(servingSans('127.0.0.1', [], 'Shop_web_1')).toContain('shop_web_1');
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
