// Tests which CAs the executables of `frontdesk envtest-assets` trust when no CA is configured for
// an outgoing request.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { startNode } from '../../cli/envtest/start-node.js';
import { createAuthority } from '../../apiserver/pki/certificates.js';
import { TestIssuer } from '../support/issuer.js';

/** OpenSSL's hashed file name for a certificate with CN=issuer-ca. */
const byName = '312f6b30.0';
const bundle = 'ca-certificates.crt';
let issuer: TestIssuer;
let folder = '';

const other = createAuthority('other', { notBeforeMs: 0, notAfterMs: Date.UTC(2040, 0) });

beforeAll(async () => {
  issuer = await TestIssuer.start();
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-authorities-'));
});
afterAll(async () => {
  await issuer.stop();
  await rm(folder, { recursive: true });
});

/** Creates a system CA directory and appends the issuer's CA to the named files. */
async function system(...knowing: readonly string[]): Promise<string> {
  const made = await mkdtemp(join(folder, 'system-'));
  for (const name of ['00000000.0', bundle]) await writeFile(join(made, name), other.certificate);
  for (const name of knowing) await writeFile(join(made, name), issuer.authority, { flag: 'a' });
  return made;
}

async function isTrusted(certs: string, env: Record<string, string> = {}): Promise<boolean> {
  const call = 'fetch(process.argv[1]).then(() => true, () => false).then(console.log)';
  const words = ['-c', startNode(['-e', call], certs), 'script', issuer.url];
  const { stdout } = await promisify(execFile)('/bin/sh', words, { env });
  return stdout === 'true\n';
}

it('trusts system CAs and no others', async () => {
  expect(await isTrusted(await system(byName, bundle))).toBe(true);
  expect(await isTrusted(await system())).toBe(false);
});

it.each([
  ['a separate file', 'own.crt'],
  ['the system bundle', bundle],
])('trusts a CA from NODE_EXTRA_CA_CERTS in %s', async (_where, name) => {
  const certs = await system(name);
  expect(await isTrusted(certs, { NODE_EXTRA_CA_CERTS: join(certs, name) })).toBe(true);
});

it('respects a CA option in NODE_OPTIONS', async () => {
  const env = { NODE_OPTIONS: '--use-bundled-ca' };
  expect(await isTrusted(await system(byName, bundle), env)).toBe(false);
});
