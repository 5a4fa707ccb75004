// Tests which CAs the executables of `frontdesk envtest-assets` trust when no CA is configured for
// an outgoing request.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startNodeScript } from '../../../cli/envtest/start-node.ts';
import { createCa } from '../../../apiserver/pki/certificates.ts';
import { TestIssuer } from '../../support/mock-servers/issuer.ts';

/** OpenSSL's hashed file name for a certificate with CN=issuer-ca. */
const hashedName = '312f6b30.0';
const bundle = 'ca-certificates.crt';
let issuer: TestIssuer;
let dir = '';

const other = createCa('other', { notBeforeMs: 0, notAfterMs: Date.UTC(2040, 0) });

beforeAll(async () => {
  issuer = await TestIssuer.start();
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-authorities-'));
});
afterAll(async () => {
  await issuer.stop();
  await rm(dir, { recursive: true });
});

/** Creates a system CA directory and appends the issuer's CA to the named files. */
async function createSystemCaDir(...filesWithIssuer: readonly string[]): Promise<string> {
  const caDir = await mkdtemp(join(dir, 'system-'));
  for (const name of ['00000000.0', bundle]) await writeFile(join(caDir, name), other.certificate);
  for (const name of filesWithIssuer)
    await writeFile(join(caDir, name), issuer.authority, { flag: 'a' });
  return caDir;
}

async function isTrusted(certs: string, env: Record<string, string> = {}): Promise<boolean> {
  const call = 'fetch(process.argv[1]).then(() => true, () => false).then(console.log)';
  const args = ['-c', startNodeScript(['-e', call], certs), 'script', issuer.url];
  const { stdout } = await promisify(execFile)('/bin/sh', args, { env });
  return stdout === 'true\n';
}

it('trusts system CAs and no others', async () => {
  expect(await isTrusted(await createSystemCaDir(hashedName, bundle))).toBe(true);
  expect(await isTrusted(await createSystemCaDir())).toBe(false);
});

it.each([
  ['a separate file', 'own.crt'],
  ['the system bundle', bundle],
])('trusts a CA from NODE_EXTRA_CA_CERTS in %s', async (_where, name) => {
  const certs = await createSystemCaDir(name);
  expect(await isTrusted(certs, { NODE_EXTRA_CA_CERTS: join(certs, name) })).toBe(true);
});

it('respects a CA option in NODE_OPTIONS', async () => {
  const env = { NODE_OPTIONS: '--use-bundled-ca' };
  expect(await isTrusted(await createSystemCaDir(hashedName, bundle), env)).toBe(false);
});
