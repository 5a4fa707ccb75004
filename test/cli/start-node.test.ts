// Whom the programs of `frontdesk envtest-assets` trust when nobody names an authority for the one they call.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { startNode } from '../../cli/envtest/start-node.js';
import { createAuthority } from '../../apiserver/pki/certificates.js';
import { TestIssuer } from '../support/issuer.js';

/** OpenSSL's name for a certificate of CN=issuer-ca. */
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

/** A folder of the system's authorities, with the issuer's in some of its files. */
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

it('an authority of the system is trusted, and no stranger', async () => {
  expect(await isTrusted(await system(byName, bundle))).toBe(true);
  expect(await isTrusted(await system())).toBe(false);
});

it.each([
  ['a file of its own', 'own.crt'],
  ["the system's file, to which somebody has added it", bundle],
])('one of NODE_EXTRA_CA_CERTS is trusted: in %s', async (_where, name) => {
  const certs = await system(name);
  expect(await isTrusted(certs, { NODE_EXTRA_CA_CERTS: join(certs, name) })).toBe(true);
});

it('who has told Node whom to trust is started so', async () => {
  const env = { NODE_OPTIONS: '--use-bundled-ca' };
  expect(await isTrusted(await system(byName, bundle), env)).toBe(false);
});
