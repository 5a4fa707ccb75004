// The load that runs beside the commands of docs/guides/work-with-etcd.md, in the guide's directory. It
// writes, reads and watches through the load balancer. While the guide restarts each API server, no
// request may fail. It then freezes an API server and each etcd member, and checks that no
// acknowledged write and no watch event was lost.
// The argument lists the client URLs of the members.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { ApiClient, type ApiResponse, type Json } from '../support/clients/api-client.ts';
import { etcdctl } from '../support/programs/etcd-process.ts';
import { configMap } from '../support/objects/objects.ts';
import { until } from '../support/until.ts';

const configmaps = '/api/v1/namespaces/default/configmaps';
const requestIntervalMs = 100;
/** Less than gRPC's keepalive needs to close a connection, and enough for a busy machine. */
const maxRecoveryMs = 25_000;
/** HAProxy needs two checks of three seconds. client-go would give up after 45. */
const maxDisconnectMs = 15_000;

function connect(kubeconfigPath: string): ApiClient {
  const kubeconfig = readFileSync(kubeconfigPath, 'utf8');
  return new ApiClient(/server: (\S+)/.exec(kubeconfig)![1]!, kubeconfig);
}

const members = process.argv[2]!.split(',');
const ipOf = (url: string): string => new URL(url).hostname;
const balancer = connect('kubeconfig');
const servers = members.map((url) => connect(`apiserver-${ipOf(url)}/kubeconfig`));
const acknowledged: string[] = [];
const watched: string[] = [];
const failures: string[] = [];
let nextName = 0;
let isWriting = true;

async function succeeds(request: Promise<ApiResponse>): Promise<boolean> {
  const { code, text } = await request.catch((error: unknown) => ({
    code: 0,
    text: String(error),
  }));
  if (code !== 200 && code !== 201) failures.push(`${code} ${text}`);
  return code === 200 || code === 201;
}

/** Creates an object and reads it. Returns true if both requests succeed. */
async function writeAndRead(api: ApiClient): Promise<boolean> {
  const name = `load-${nextName++}`;
  if (!(await succeeds(api.post(configmaps, configMap(name))))) return false;
  acknowledged.push(name);
  return succeeds(api.get(`${configmaps}/${name}`));
}

async function write(): Promise<void> {
  while (isWriting) {
    await writeAndRead(balancer);
    await delay(requestIntervalMs);
  }
}

/** Resumes the watch whenever a server ends it. It never lists again, which could hide a gap. */
async function watch(resourceVersion: string): Promise<never> {
  for (;;) {
    const stream = await balancer
      .watch(`${configmaps}?watch=1&resourceVersion=${resourceVersion}`)
      .catch((error: unknown) => void failures.push(`watch: ${String(error)}`));
    if (stream === undefined) {
      await delay(requestIntervalMs);
      continue;
    }
    for (;;) {
      const event = await stream.next().catch(() => undefined);
      if (event === undefined) break;
      assert.equal(event.type, 'ADDED', JSON.stringify(event));
      const { metadata } = event.object;
      watched.push(metadata.name);
      resourceVersion = metadata.resourceVersion;
    }
  }
}

async function freezeMember(url: string): Promise<void> {
  const ip = ipOf(url);
  const pid = Number(readFileSync(`etcd-${ip}.pid`, 'utf8'));
  const startMs = performance.now();
  process.kill(pid, 'SIGSTOP');
  await Promise.all(servers.map((api) => until(() => writeAndRead(api), maxRecoveryMs)));
  const last = acknowledged.at(-1)!;
  await until(() => watched.includes(last), maxRecoveryMs);
  const recoveryMs = Math.round(performance.now() - startMs);
  process.kill(pid, 'SIGCONT');
  console.log(`all servers recovered ${recoveryMs} ms after the member ${ip} was frozen`);
  assert.ok(recoveryMs < maxRecoveryMs);
  // The member must catch up, because the next fault needs it for a quorum.
  const tls = { ca: 'etcd-ca.crt', cert: 'etcd-client.crt', key: 'etcd-client.key' };
  await until(async () => (await etcdctl(['endpoint', 'health'], [url], tls)).code === 0);
}

/** The load balancer must close the connections to a frozen server, because that never will. */
async function freezeServer(url: string): Promise<void> {
  const ip = ipOf(url);
  const pid = Number(readFileSync(`apiserver-${ip}.pid`, 'utf8'));
  // Each new connection goes to the server that has the fewest, so every server gets some.
  const path = '/api/v1/namespaces/default/secrets?watch=1';
  const idle = await Promise.all(Array.from({ length: 12 }, () => balancer.watch(path)));
  let isClosed = false;
  const onEnd = () => (isClosed = true);
  for (const stream of idle) stream.next().then(onEnd, onEnd);
  const startMs = performance.now();
  process.kill(pid, 'SIGSTOP');
  await until(() => isClosed, maxDisconnectMs);
  await until(() => writeAndRead(balancer), maxRecoveryMs);
  const last = acknowledged.at(-1)!;
  await until(() => watched.includes(last), maxRecoveryMs);
  const recoveryMs = Math.round(performance.now() - startMs);
  process.kill(pid, 'SIGCONT');
  console.log(`clients recovered ${recoveryMs} ms after the API server ${ip} was frozen`);
  for (const stream of idle) stream.close();
}

void watch((await balancer.get(configmaps)).json['metadata'].resourceVersion);
const writers = [write(), write(), write()];
await until(() => acknowledged.length >= writers.length);
writeFileSync('load.started', '\n');

await until(() => existsSync('restarts.done'), 150_000);
assert.deepEqual(failures, [], 'requests failed during the rolling restart');
console.log(`${acknowledged.length} writes and reads succeeded during the rolling restart`);

await freezeServer(members[0]!);
for (const url of members) await freezeMember(url);
isWriting = false;
await Promise.all(writers);

// A write that failed with an unknown outcome may be stored too. The watch must then have shown it.
await until(async () => {
  const { code, json } = await balancer.get(configmaps);
  if (code !== 200) return false;
  const names: string[] = json['items'].map(({ metadata }: Json) => metadata.name);
  const stored = names.filter((name) => name.startsWith('load-'));
  assert.deepEqual(
    acknowledged.filter((name) => !stored.includes(name)),
    [],
    'writes were lost',
  );
  assert.equal(new Set(watched).size, watched.length, 'the watch repeated an event');
  return stored.every((name) => watched.includes(name));
});
process.exit(0);
