// Tests the extension-apiserver-authentication ConfigMap, which aggregated API servers read.
import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mergeAuthenticationInfo } from '../../controllers/cluster-authentication-trust.ts';
import type { Cluster } from '../../cluster/index.ts';
import { createCa } from '../../apiserver/pki/certificates.ts';
import { start } from '../support/servers/cluster-in-process.ts';

type Data = Readonly<Record<string, string>>;

const ref = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'kube-system', name: 'extension-apiserver-authentication' },
};
const year = (from: number) => ({ notBeforeMs: Date.UTC(from), notAfterMs: Date.UTC(from + 20) });

async function until(cluster: Cluster, predicate: (data: Data) => boolean): Promise<Data> {
  for (;;) {
    const found = await cluster
      .client()
      .get<{ data: Data }>(ref)
      .catch(() => undefined);
    if (found !== undefined && predicate(found.data)) return found.data;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

it('publishes the CA bundles and request header settings, and restores them after a change', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-proxy-'));
  const requestheaderClientCaFile = join(dir, 'proxy.pem');
  const proxy = createCa('proxy-ca', year(2020)).certificate;
  await writeFile(requestheaderClientCaFile, proxy);
  const cluster = await start({
    requestheaderClientCaFile,
    requestheaderAllowedNames: ['front'],
    requestheaderUsernameHeaders: ['X-Remote-User'],
    requestheaderUidHeaders: ['X-Remote-Uid'],
    requestheaderGroupHeaders: ['X-Remote-Group'],
    requestheaderExtraHeadersPrefix: ['X-Remote-Extra-'],
  });
  const first = await until(cluster, () => true);
  expect(first).toEqual({
    'client-ca-file': expect.stringContaining('BEGIN CERTIFICATE'),
    'requestheader-client-ca-file': proxy,
    'requestheader-username-headers': '["x-remote-user"]',
    'requestheader-uid-headers': '["x-remote-uid"]',
    'requestheader-group-headers': '["x-remote-group"]',
    'requestheader-extra-headers-prefix': '["x-remote-extra-"]',
    'requestheader-allowed-names': '["front"]',
  });
  expect(new X509Certificate(first['client-ca-file'] ?? '').ca).toBe(true);
  // The CA of another server is retained until it expires.
  const other = createCa('other-ca', year(2020)).certificate;
  const old = createCa('old-ca', year(2000)).certificate;
  const withdrawn = createCa('frontdesk-ca', year(2020)).certificate;
  await cluster
    .client()
    .patch(ref, { data: { 'client-ca-file': other + old + withdrawn, odd: 'x' } });
  const second = await until(cluster, (data) => !('odd' in data));
  expect(second['client-ca-file']).toBe(other + (first['client-ca-file'] ?? ''));
  await cluster.client().delete(ref);
  expect(await until(cluster, () => true)).toEqual(first);
  await rm(dir, { recursive: true });
});

it('yields while merging a bundle with many invalid certificates', () => {
  const block = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const existing = { 'client-ca-file': block.repeat(10_000) };
  const own = createCa('own-ca', year(2020)).certificate;
  const steps = mergeAuthenticationInfo(existing, { 'client-ca-file': own }, Date.UTC(2026));
  let count = 1;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) count++;
  expect(step.value).toEqual({ 'client-ca-file': own });
  expect(count).toBeGreaterThan(100);
});
