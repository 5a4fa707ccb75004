// Runs `serve` of any frontdesk version, with clients for both the Kubernetes API and etcd's JSON
// gateway. It uses only flags and output that every supported version has.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { ApiClient } from '../../support/clients/api-client.ts';
import { freePorts } from '../../support/network/free-ports.ts';

export const fixturePath = (name) => fileURLToPath(new URL(`${name}`, import.meta.url));

export function archiveFixture(name, directory, paths) {
  const flags = ['--owner=0', '--group=0', '--numeric-owner', '--exclude=lock-*'];
  execFileSync('tar', ['-czf', fixturePath(name), ...flags, '-C', directory, ...paths]);
}

export const base64 = (text) => Buffer.from(text).toString('base64');
export const allKeys = { key: base64('\0'), range_end: base64('\0') };

/** The data directory is `data` under `directory`. */
export async function startServer(main, directory, flags = []) {
  mkdirSync(directory, { recursive: true });
  const etcdUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const args = ['serve', '--secure-port=0', '--data-dir=data', `--listen-client-urls=${etcdUrl}`];
  const child = spawn(process.execPath, [main, ...args, ...flags], { cwd: directory });
  const closed = once(child, 'close');
  // A server that still waits for its peers when a test fails must not outlive the test.
  // oxlint-disable-next-line frontdesk/deterministic -- A child process runs in real time.
  const startTimeout = setTimeout(() => child.kill('SIGKILL'), 60_000);
  let stderr = '';
  child.stderr.on('data', (chunk) => (stderr += chunk));
  let url;
  for await (const line of createInterface({ input: child.stdout })) {
    url = /is ready: (\S+)/.exec(line)?.[1];
    if (url !== undefined) break;
  }
  clearTimeout(startTimeout);
  if (url === undefined) throw new Error(`the server exited before it was ready: ${stderr}`);
  child.stdout.resume();
  const api = await ApiClient.fromKubeconfig(url, join(directory, 'data', 'kubeconfig'));

  async function etcd(path, body = {}, token) {
    const response = await fetch(`${etcdUrl}/v3/${path}`, {
      method: 'POST',
      headers: token === undefined ? {} : { authorization: token },
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.json();
  }
  async function stop(signal = 'SIGTERM') {
    api.close();
    child.kill(signal);
    await closed;
  }
  return { url, etcdUrl, api, etcd, stop };
}

/** Starts a server with the settings that the recorded data directory needs. */
export function startFixtureServer(main, directory) {
  const keys = [{ name: 'key1', secret: base64('0123456789abcdef0123456789abcdef') }];
  const configuration = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }] }],
  };
  writeFileSync(join(directory, 'encryption.json'), JSON.stringify(configuration));
  const flags = ['--encryption-provider-config=encryption.json', '--etcd-compaction-interval=0'];
  return startServer(main, directory, flags);
}

/** Reads everything that the store holds, through etcd's API, at each of the given revisions. */
export async function readStore({ etcd }, revisions) {
  const { token } = await etcd('auth/authenticate', { name: 'root', password: 'root-password' });
  const call = async (path, body) => ({ ...(await etcd(path, body, token)), header: undefined });
  const mapValues = async (names, read) =>
    Object.fromEntries(await Promise.all(names.map(async (name) => [name, await read(name)])));
  const leaseIds = (await call('lease/leases')).leases.map(({ ID }) => ID);
  const { header } = await etcd('maintenance/status', {}, token);
  return {
    clusterId: header.cluster_id,
    memberId: header.member_id,
    keys: await mapValues(revisions, (revision) => call('kv/range', { ...allKeys, revision })),
    leases: await mapValues(leaseIds, async (ID) => {
      const { grantedTTL, keys } = await call('lease/timetolive', { ID, keys: true });
      return { grantedTTL, keys };
    }),
    users: await mapValues((await call('auth/user/list')).users, (name) =>
      call('auth/user/get', { name }),
    ),
    roles: await mapValues((await call('auth/role/list')).roles, (role) =>
      call('auth/role/get', { role }),
    ),
  };
}
