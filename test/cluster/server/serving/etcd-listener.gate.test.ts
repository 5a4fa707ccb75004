// Tests the etcd API that is served alongside the Kubernetes API.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startCluster } from '../../../../cluster/index.ts';
import { describeWithEtcd } from '../../../support/programs/describe-with-etcd.ts';
import { etcdctl } from '../../../support/programs/etcd-process.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { TestServer } from '../../../support/servers/running-server.ts';

/** Extracts the TLS files for etcdctl from a kubeconfig. */
async function filesOf(
  server: TestServer,
  kubeconfig: string,
): Promise<{ ca: string; cert: string; key: string }> {
  const write = async (name: string): Promise<string> => {
    const path = join(server.folder, name);
    const text = new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '';
    await writeFile(path, Buffer.from(text, 'base64'));
    return path;
  };
  return {
    ca: await write('certificate-authority-data'),
    cert: await write('client-certificate-data'),
    key: await write('client-key-data'),
  };
}

describeWithEtcd('--listen-client-urls of serve', () => {
  it('with --auto-tls accepts only cluster administrators', async () => {
    const [port = 0, metricsPort = 0] = await freePorts(2);
    const server = await TestServer.start([
      `--listen-client-urls=https://127.0.0.1:${port}`,
      `--listen-metrics-urls=http://127.0.0.1:${metricsPort}`,
      '--auto-tls',
    ]);
    const url = `https://127.0.0.1:${port}`;
    const files = await filesOf(server, server.server.kubeconfigs.forAdmin());
    const keys = ['get', '/registry/namespaces/', '--prefix', '--keys-only'];
    const { stdout } = await etcdctl(keys, [url], files);
    expect(stdout).toContain('/registry/namespaces/kube-system\n');
    const shortTimeouts = ['--command-timeout=1s', '--dial-timeout=1s'];
    const anonymous = ['--cacert', files.ca, ...shortTimeouts];
    expect((await etcdctl([...anonymous, ...keys], [url])).code).toBe(1);
    // A user with limited RBAC permissions must not gain full access through the etcd API.
    const user = await filesOf(server, await server.server.kubeconfigs.forUser('anna', ['dev']));
    expect((await etcdctl([...shortTimeouts, ...keys], [url], user)).code).toBe(1);
    const health = await fetch(`http://127.0.0.1:${metricsPort}/health`);
    expect(await health.json()).toMatchObject({ health: 'true' });
    await server.stop();
  });

  it('with --auto-tls trusts an added CA until it is removed', async () => {
    const [port = 0] = await freePorts(1);
    const url = `https://127.0.0.1:${port}`;
    const other = await TestServer.start();
    const theirs = await filesOf(other, other.server.kubeconfigs.forAdmin());
    const dataDir = join(other.folder, 'second');
    const options = { dataDir, autoTls: true, listenClientUrls: [url] };
    const cluster = await startCluster(options);
    const pki = (name: string): string => join(dataDir, 'pki', name);
    const own = { ca: pki('ca.crt'), cert: pki('admin.crt'), key: pki('admin.key') };
    const key = '/registry/.authorities/other';
    const isAccepted = async (files: typeof own): Promise<boolean> =>
      (await etcdctl(['--command-timeout=2s', 'get', key], [url], files)).code === 0;
    await etcdctl(['put', '--', key, await readFile(theirs.ca, 'utf8')], [url], own);
    while (!(await isAccepted({ ...theirs, ca: own.ca })));
    await etcdctl(['del', key], [url], own);
    while (await isAccepted({ ...theirs, ca: own.ca }));
    expect(await isAccepted(own)).toBe(true);
    await cluster.stop();
    await other.stop();
  });
});
