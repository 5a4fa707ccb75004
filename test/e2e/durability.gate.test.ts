// Repeatedly kills the server with SIGKILL during concurrent writes. Acknowledged writes must
// survive, resourceVersions must not decrease, and no cluster IP or node port may be allocated
// twice or leaked.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ApiClient, Json } from '../support/clients/api-client.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

const kills = 4;
const writers = 12;
/** Acknowledged writes before each kill. */
const writesPerRound = 150;
/** A /26 without network and broadcast address. */
const addresses = 62;

const flags = ['--service-cluster-ip-range=10.9.0.0/26', '--service-node-port-range=30000-30199'];
const configMaps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';

let dataDir: string;
let running: ServerProcess;

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  running = await ServerProcess.start(flags, dataDir);
});

afterEach(async () => {
  await running.stop();
  await rm(dataDir, { recursive: true, force: true });
});

interface AcknowledgedWrite {
  readonly version: number;
  /** Empty if the last acknowledged write was a delete. */
  readonly value: string;
}

/**
 * Records acknowledged writes. A key whose last request got no response may have the old or the new
 * value.
 */
class WriteTracker {
  readonly known = new Map<string, AcknowledgedWrite>();
  readonly inDoubt = new Set<string>();
  acknowledged = 0;
  newest = 0;

  record(path: string, object: Json, value: string): void {
    const version = Number(metadataOf(object)['resourceVersion']);
    this.known.set(path, { version, value });
    this.inDoubt.delete(path);
    this.newest = Math.max(this.newest, version);
    this.acknowledged += 1;
  }
}

const metadataOf = (object: Json): Json => object['metadata'] as Json;

/** Creates and then updates the writer's ConfigMaps until the server is killed. */
async function write(api: ApiClient, tracker: WriteTracker, writer: string): Promise<void> {
  for (let turn = 0; ; turn++) {
    const name = `${writer}-${String(turn % 10)}`;
    const path = `${configMaps}/${name}`;
    const object = { metadata: { name }, data: { turn: String(turn) } };
    tracker.inDoubt.add(path);
    const response = await (turn < 10 ? api.post(configMaps, object) : api.put(path, object));
    expect([200, 201]).toContain(response.code);
    tracker.record(path, response.json, String(turn));
  }
}

/** Creates Services and deletes most of them until the server is killed. */
async function churnServices(api: ApiClient, tracker: WriteTracker, writer: string): Promise<void> {
  for (let turn = 0; ; turn++) {
    const name = `s-${writer}-${String(turn)}`;
    const path = `${services}/${name}`;
    const spec = { type: 'NodePort', ports: [{ port: 80 }] };
    tracker.inDoubt.add(path);
    const created = await api.post(services, { metadata: { name }, spec });
    expect(created.code).toBe(201);
    tracker.record(path, created.json, addressOf(created.json));
    if (turn % 4 === 0) continue;
    tracker.inDoubt.add(path);
    const deleted = await api.delete(path);
    expect(deleted.code).toBe(200);
    tracker.known.set(path, { version: 0, value: '' });
    tracker.inDoubt.delete(path);
  }
}

const addressOf = ({ spec }: Json): string => {
  const { clusterIP, ports } = spec as { clusterIP: string; ports: { nodePort?: number }[] };
  return `${clusterIP} ${String(ports[0]?.nodePort)}`;
};

async function killDuringWrites(tracker: WriteTracker, round: number): Promise<void> {
  const { api } = running;
  const target = tracker.acknowledged + writesPerRound;
  const jobs = Array.from({ length: writers }, (_, at) => {
    const writer = `r${String(round)}w${String(at)}`;
    return at % 6 === 0 ? churnServices(api, tracker, writer) : write(api, tracker, writer);
  });
  // Each writer ends with a connection error.
  const ended = Promise.allSettled(jobs);
  while (tracker.acknowledged < target) await new Promise((resolve) => setImmediate(resolve));
  await running.kill();
  for (const result of await ended) {
    if (result.status === 'rejected') expect(String(result.reason)).toMatch(/ECONN|socket|EPIPE/);
  }
  api.close();
  running = await ServerProcess.start(flags, dataDir);
}

async function checkAll(tracker: WriteTracker): Promise<void> {
  const { api } = running;
  const found = new Map<string, AcknowledgedWrite>();
  for (const [collection, valueOf] of [
    [configMaps, (object: Json) => (object['data'] as { turn: string }).turn],
    [services, addressOf],
  ] as const) {
    const list = await api.get(collection);
    expect(Number(metadataOf(list.json)['resourceVersion'])).toBeGreaterThanOrEqual(tracker.newest);
    for (const item of list.json['items'] as Json[]) {
      const version = Number(metadataOf(item)['resourceVersion']);
      const path = `${collection}/${String(metadataOf(item)['name'])}`;
      found.set(path, { version, value: valueOf(item) });
    }
  }
  for (const [path, { version, value }] of tracker.known) {
    const now = found.get(path);
    if (tracker.inDoubt.has(path)) {
      if (now !== undefined) expect(now.version).toBeGreaterThanOrEqual(version);
    } else if (value === '') {
      expect([path, now]).toEqual([path, undefined]);
    } else {
      expect([path, now]).toEqual([path, { version, value }]);
    }
  }
}

async function checkAddresses(): Promise<void> {
  const { api } = running;
  const list = await api.get('/api/v1/services');
  const specs = (list.json['items'] as Json[]).map(
    ({ spec }) => spec as { clusterIP: string; ports: { nodePort?: number }[] },
  );
  const ips = specs.map(({ clusterIP }) => clusterIP);
  expect(new Set(ips).size).toBe(ips.length);
  const ports = specs
    .flatMap((spec) => spec.ports.map(({ nodePort }) => nodePort ?? 0))
    .filter((port) => port > 0);
  expect(new Set(ports).size).toBe(ports.length);
  // Every unused address must still be allocatable, which shows that no crash leaked one.
  let free = 0;
  for (;;) {
    const metadata = { name: `free-${String(free)}` };
    const { code, json } = await api.post(services, { metadata, spec: { ports: [{ port: 80 }] } });
    if (code !== 201) {
      expect(json['message']).toContain('range is full');
      break;
    }
    free += 1;
  }
  expect(ips.length + free).toBe(addresses);
}

describe('a server killed during writes', () => {
  it('retains every acknowledged write and neither duplicates nor leaks cluster IPs', async () => {
    const tracker = new WriteTracker();
    for (let round = 0; round < kills; round++) {
      await killDuringWrites(tracker, round);
      await checkAll(tracker);
      // The stored state resolves the writes whose outcome was unknown.
      tracker.inDoubt.clear();
      await resync(tracker);
    }
    await checkAddresses();
  });
});

/** Rereads every key, so that the next round starts from the stored state. */
async function resync(tracker: WriteTracker): Promise<void> {
  for (const [path, { value }] of [...tracker.known]) {
    const response = await running.api.get(path);
    if (response.code === 404) tracker.known.set(path, { version: 0, value: '' });
    else if (path.startsWith(configMaps)) {
      const { turn } = response.json['data'] as { turn: string };
      tracker.record(path, response.json, turn);
    } else tracker.record(path, response.json, value === '' ? addressOf(response.json) : value);
  }
}
