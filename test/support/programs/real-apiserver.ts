// Runs a real kube-apiserver on loopback, without controllers.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiClient } from '../clients/api-client.ts';
import { freePorts } from '../network/free-ports.ts';

/**
 * Calls `use` with a client, the release, such as `1.34`, a function that kills and restarts the
 * server, and the path of a kubeconfig. Resolves to the full version.
 */
export async function withRealApiServer(binary, etcd, certificates, use, extraFlags = {}) {
  const { directory } = certificates;
  const version = /v(\d+\.\d+)\.\d+/.exec(execFileSync(binary, ['--version']).toString());
  assert(version, `${binary} has no version`);
  const [port] = await freePorts(1);
  const key = join(directory, 'sa-signer.key');
  const flags = {
    'etcd-servers': etcd.endpoint,
    'etcd-prefix': `/${version[1]}`,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': port,
    'endpoint-reconciler-type': 'none',
    'service-cluster-ip-range': '10.96.0.0/16',
    'tls-cert-file': join(directory, 'apiserver.crt'),
    'tls-private-key-file': join(directory, 'apiserver.key'),
    'client-ca-file': join(directory, 'client-cert-auth-ca.crt'),
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
    'service-account-issuer': 'https://kubernetes.default.svc',
    // No controller creates the default ServiceAccount.
    'disable-admission-plugins': 'ServiceAccount',
    ...extraFlags,
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  let server, closed;
  async function kill() {
    server?.kill('SIGKILL');
    await closed;
  }
  try {
    const url = `https://127.0.0.1:${port}`;
    const kubeconfig = await certificates.user(url, 'admin', 'system:masters');
    const api = await ApiClient.fromKubeconfig(url, kubeconfig);
    async function restart() {
      await kill();
      server = spawn(binary, args, { stdio: 'ignore' });
      closed = once(server, 'close');
      while ((await api.get('/readyz').catch(() => undefined))?.code !== 200) {
        assert(server.exitCode === null, `${binary} has exited`);
        await sleep(200);
      }
    }
    await restart();
    await use(api, version[1], restart, kubeconfig);
    api.close();
    return version[0];
  } finally {
    await kill();
  }
}
