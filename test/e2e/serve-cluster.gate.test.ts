// Tests three processes that are each a Raft member and an API server. All must serve the same
// data, including after the leader is killed.
import { once } from 'node:events';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ApiClient, type ApiResponse, type Json } from '../support/clients/api-client.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { etcdctl } from '../support/programs/etcd-process.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { untilEqual } from '../support/until.ts';

const names = ['m1', 'm2', 'm3'] as const;
type Name = (typeof names)[number];

interface Member {
  readonly flags: readonly string[];
  readonly dataDir: string;
  readonly etcdUrl: string;
  server: ServerProcess;
  /** A client for this member that uses the kubeconfig of m1. */
  client: ApiClient;
}

const members = new Map<Name, Member>();
let dir = '';

const member = (name: Name): Member => members.get(name)!;
const at = (name: Name): ApiClient => member(name).client;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-cluster-'));
  const ports = await freePorts(6);
  const peerUrls = names.map((_name, index) => `http://127.0.0.1:${ports[index]!}`);
  const cluster = names.map((name, index) => `${name}=${peerUrls[index]!}`).join(',');
  const started = names.map(async (name, index) => {
    const etcdUrl = `http://127.0.0.1:${ports[index + 3]!}`;
    const flags = [
      `--name=${name}`,
      `--listen-peer-urls=${peerUrls[index]!}`,
      `--initial-cluster=${cluster}`,
      `--listen-client-urls=${etcdUrl}`,
      '--request-timeout=3s',
    ];
    const dataDir = join(dir, name);
    return { name, flags, dataDir, etcdUrl, server: await ServerProcess.start(flags, dataDir) };
  });
  for (const { name, ...rest } of await Promise.all(started)) {
    // Safe because the client is set below, once all members have started.
    members.set(name, { ...rest, client: undefined as never });
  }
  for (const name of names) await connectTo(name);
});

afterAll(async () => {
  for (const { client, server } of members.values()) {
    client.close();
    await server.kill();
  }
  await rm(dir, { recursive: true, force: true });
});

/**
 * Retries until the member and the kubeconfig of m1 trust each other, which happens once the
 * members have exchanged their CAs.
 */
async function connectTo(name: Name): Promise<void> {
  const { kubeconfigPath } = member('m1').server;
  await until(async () => {
    const client = await ApiClient.fromKubeconfig(member(name).server.url, kubeconfigPath);
    member(name).client = client;
    const code = await client.get('/api/v1/namespaces/default').then((response) => response.code);
    if (code !== 200) client.close();
    return code === 200;
  });
}

/** Polls a condition in another process until it holds or the test times out. */
async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition().catch(() => false))) await pause(50);
}

const path = '/api/v1/namespaces/default/configmaps';
const body = (name: string): Json => ({ metadata: { name }, data: { name } });
interface Stored {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
}
// Safe because every response here has metadata.
const metaOf = (json: Json): Stored['metadata'] => (json as unknown as Stored).metadata;

const create = (through: Name, name: string): Promise<ApiResponse> =>
  at(through).post(path, body(name));
const listNames = async (through: Name): Promise<string[]> => {
  // Safe because the response is a list.
  const { items } = (await at(through).get(path)).json as { items: Json[] };
  return items.map((item) => metaOf(item).name);
};

async function isLeader(name: Name): Promise<boolean> {
  return /^etcd_server_is_leader 1$/m.test((await at(name).get('/metrics')).text);
}

async function leaderAmong(candidates: readonly Name[]): Promise<Name> {
  let leader: Name | undefined;
  await until(async () => {
    for (const name of candidates) if (await isLeader(name)) leader = name;
    return leader !== undefined;
  });
  return leader!;
}

/** Resolves when the removed member has exited by itself. */
async function removeMember(out: Name, through: Name): Promise<void> {
  const { etcdUrl } = member(through);
  const list = (await etcdctl(['member', 'list'], [etcdUrl])).stdout.split('\n');
  const [id = ''] = list.find((line) => line.includes(` ${out},`))?.split(',') ?? [];
  const ended = once(member(out).server.child, 'exit');
  // The health check rejects a removal for five seconds after a member rejoins.
  await until(async () => (await etcdctl(['member', 'remove', id], [etcdUrl])).code === 0);
  expect(await ended).toEqual([0, null]);
  at(out).close();
}

describeWithEtcd('three API servers with one store', () => {
  it('accept writes on any member, and list them immediately on the others', async () => {
    for (const [index, name] of names.entries()) {
      expect((await create(name, `from-${name}`)).code).toBe(201);
      const next = names[(index + 1) % names.length]!;
      expect(await listNames(next)).toContain(`from-${name}`);
    }
  });

  it('send all watchers the same events in the same order', async () => {
    const { resourceVersion } = metaOf((await at('m1').get(path)).json);
    const watches = await Promise.all(
      names.map((name) => at(name).watch(`${path}?watch=1&resourceVersion=${resourceVersion}`)),
    );
    await Promise.all(
      Array.from({ length: 12 }, (_, i) => create(names[i % names.length]!, `together-${i}`)),
    );
    const last = await create('m2', 'last');
    expect(last.code).toBe(201);
    const seen = await Promise.all(
      watches.map((watch) => watch.until(({ object }) => metaOf(object).name === 'last')),
    );
    const versions = seen.map((events) =>
      events.map(({ object }) => Number(metaOf(object).resourceVersion)),
    );
    expect(versions[0]).toHaveLength(13);
    expect(versions[0]).toEqual([...versions[0]!].sort((a, b) => a - b));
    expect(versions[1]).toEqual(versions[0]);
    expect(versions[2]).toEqual(versions[0]);
    for (const watch of watches) watch.close();
  });

  it('expose the registry to etcdctl, and send watch events for its writes', async () => {
    const { etcdUrl } = member('m2');
    const keys = await etcdctl(['get', '/registry', '--prefix', '--keys-only'], [etcdUrl]);
    expect(keys.stdout.split('\n')).toEqual(
      expect.arrayContaining(['/registry/namespaces/default', '/registry/configmaps/default/last']),
    );
    const watch = await at('m3').watch(`${path}?watch=1`);
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'by-hand', namespace: 'default', uid: 'x', creationTimestamp: null },
    };
    const key = '/registry/configmaps/default/by-hand';
    expect((await etcdctl(['put', key, JSON.stringify(object)], [etcdUrl])).code).toBe(0);
    const [event] = (await watch.until((one) => metaOf(one.object).name === 'by-hand')).slice(-1);
    expect(event?.type).toBe('ADDED');
    expect(await listNames('m1')).toContain('by-hand');
    watch.close();
  });

  it('serve custom resources on every member', async () => {
    const group = '/apis/example.com/v1/namespaces/default/widgets';
    const schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const created = await at('m3').post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' },
        versions: [
          { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
        ],
      },
    });
    expect(created.code).toBe(201);
    for (const name of names) await until(async () => (await at(name).get(group)).code === 200);
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } };
    expect((await at('m1').post(group, widget)).code).toBe(201);
    expect((await at('m2').get(`${group}/w`)).code).toBe(200);
  });

  it('fail over the leader and the controllers, and let the old leader rejoin', async () => {
    // An election can fall between the three requests.
    let leaders;
    await untilEqual(async () => {
      const isLeading = await Promise.all(names.map(isLeader));
      leaders = names.filter((_, index) => isLeading[index]);
      return leaders.length;
    }, 1);
    const [leader] = leaders;
    const others = names.filter((name) => name !== leader);
    const [one, other] = others as [Name, Name];
    expect((await at(one).post('/api/v1/namespaces', { metadata: { name: 'work' } })).code).toBe(
      201,
    );
    await member(leader).server.kill();
    // A create that times out during the election may still be committed, so its retry gets 409.
    await until(async () => [201, 409].includes((await create(one, 'without-leader')).code));
    expect(await listNames(other)).toContain('without-leader');
    await leaderAmong(others);
    // Namespace deletion shows that the controllers are running.
    expect((await at(other).delete('/api/v1/namespaces/work')).code).toBe(200);
    await until(async () => (await at(one).get('/api/v1/namespaces/work')).code === 404);

    at(leader).close();
    const { flags, dataDir } = member(leader);
    member(leader).server = await ServerProcess.start(flags, dataDir);
    await connectTo(leader);
    expect(await listNames(leader)).toEqual(await listNames(one));
  });

  it("accept an old kubeconfig on a replaced member that got another member's CA", async () => {
    const leader = await leaderAmong(names);
    const out = names.find((name) => name !== leader)!;
    const oldKubeconfig = await readFile(member(out).server.kubeconfigPath, 'utf8');
    const { flags, dataDir } = member(out);
    await removeMember(out, leader);
    await rm(dataDir, { recursive: true });
    for (const file of ['pki/ca.crt', 'pki/ca.key'])
      await cp(join(member(leader).dataDir, file), join(dataDir, file));
    const peerUrls = flags.find((flag) => flag.includes('peer-urls'))!.replace('listen-', '');
    const add = ['member', 'add', out, peerUrls];
    await until(async () => (await etcdctl(add, [member(leader).etcdUrl])).code === 0);
    const server = await ServerProcess.start(
      [...flags, '--initial-cluster-state=existing'],
      dataDir,
    );
    Object.assign(member(out), { server, client: new ApiClient(server.url, oldKubeconfig) });
    expect(await listNames(out)).toEqual(await listNames(leader));
  });

  it('exit when removed from the cluster', async () => {
    const leader = await leaderAmong(names);
    const out = names.find((name) => name !== leader)!;
    await removeMember(out, leader);
    members.delete(out);
  });

  it('name unreachable members, fail /readyz and log no stack trace without a quorum', async () => {
    const leader = await leaderAmong([...members.keys()]);
    const left = [...members.keys()].find((name) => name !== leader)!;
    let log = '';
    member(left).server.child.stderr?.on('data', (chunk: Buffer) => (log += chunk.toString()));
    await member(leader).server.kill();
    await until(async () => (await at(left).get('/readyz')).code === 500);
    await until(async () => (await at(left).get(path)).code === 503);
    for (const { code, headers, json } of [await at(left).get(path), await create(left, 'lost')]) {
      expect([code, json['kind'], headers['retry-after']]).toEqual([503, 'Status', undefined]);
      expect(json['message']).toContain(`the store has no leader: cannot reach ${leader} (http:`);
    }
    // The log comes through another pipe than the responses.
    await untilEqual(() => log.includes(` cluster: no majority, cannot reach ${leader} `), true);
    expect(log).toMatch(/ cluster: leader \w+ of term \d+ is lost\n/);
    expect(log).not.toContain('stack');
  });
});
