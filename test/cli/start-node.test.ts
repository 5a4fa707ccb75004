// Whom the programs of `frontdesk envtest-assets` trust when nobody names an authority for the one they call.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { startNode, systemBundle } from '../../cli/envtest/start-node.js';
import { TestIssuer } from '../support/issuer.js';

/** OpenSSL's name for a certificate of CN=issuer-ca. */
const byName = '312f6b30.0';
let issuer: TestIssuer;
let folder = '';

beforeAll(async () => {
  issuer = await TestIssuer.start();
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-authorities-'));
  await writeFile(join(folder, byName), issuer.authority);
});
afterAll(async () => {
  await issuer.stop();
  await rm(folder, { recursive: true });
});

async function isTrusted(env: Record<string, string>): Promise<boolean> {
  const call = 'fetch(process.argv[1]).then(() => true, () => false).then(console.log)';
  const words = ['-c', startNode(['-e', call]), 'script', issuer.url];
  const { stdout } = await promisify(execFile)('/bin/sh', words, { env });
  return stdout === 'true\n';
}

it('a stranger is not trusted', async () => {
  expect(await isTrusted({})).toBe(false);
});

it('an authority of NODE_EXTRA_CA_CERTS is', async () => {
  expect(await isTrusted({ NODE_EXTRA_CA_CERTS: join(folder, byName) })).toBe(true);
});

it('one of SSL_CERT_DIR is, where the system keeps its own in that way', async () => {
  expect(await isTrusted({ SSL_CERT_DIR: folder })).toBe(existsSync(systemBundle));
});

it('who has told Node whom to trust is started so', async () => {
  expect(await isTrusted({ SSL_CERT_DIR: folder, NODE_OPTIONS: '--use-bundled-ca' })).toBe(false);
});
