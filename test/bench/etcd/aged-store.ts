// Compares small writes on a fragmented store with those on a new store that has the same content.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../store-simulation/random.ts';
import { EtcdProcess } from '../../support/programs/etcd-process.ts';
import { formatTable } from '../report.ts';
import { readCpuMs } from '../server.ts';
import { EtcdLoader } from './loader.ts';

const filledBytes = 400e6;
/** From a Lease to a Helm release. A value has between half of such a size and all of it. */
const valueSizes = [400, 2_000, 6_000, 12_000, 12_000, 30_000, 100_000];
const filler = randomBytes(Math.max(...valueSizes));
const smallValue = filler.subarray(0, 256);
/** Both stores commit to their database some time after they have responded. */
const commitDelayMs = 150;

/** The slow writer shares each commit with few other writes, as in a quiet cluster. */
const loads = [
  { name: '64 clients', clients: 64, count: 2_000, pauseMs: 0 },
  { name: '1 client', clients: 1, count: 400, pauseMs: 0 },
  { name: '1 client, 20 ms apart', clients: 1, count: 25, pauseMs: 20 },
];
type Load = (typeof loads)[number];

function planContent(totalBytes: number) {
  const random = new Random(1);
  const entries = [];
  for (let bytes = 0; bytes < totalBytes; bytes += entries.at(-1).value.length) {
    const size = valueSizes[random.integer(valueSizes.length)];
    const value = filler.subarray(0, size - random.integer(size / 2));
    const key = Buffer.from(`fill/${entries.length}`);
    entries.push({ key, value, isKept: random.integer(2) === 0 });
  }
  return entries;
}

/** Writes the entries, deletes those that are not kept, and compacts. */
async function fill({ endpoint }: EtcdProcess, entries): Promise<void> {
  const loader = new EtcdLoader([endpoint], 32);
  try {
    await loader.run(entries.length, (i, client) => {
      const { key, value } = entries[i];
      return loader.call('etcdserverpb.KV/Put', { key, value }, client);
    });
    const deleted = entries.filter(({ isKept }) => !isKept);
    await loader.run(deleted.length, (i, client) =>
      loader.call('etcdserverpb.KV/DeleteRange', { key: deleted[i].key }, client),
    );
    const { header } = await loader.call('etcdserverpb.KV/Put', { key: Buffer.from('filled') });
    await loader.call('etcdserverpb.KV/Compact', { revision: header.revision, physical: true });
  } finally {
    loader.close();
  }
}

/** Returns the server's CPU time and the client's latency for one put, in microseconds. */
async function measure({ endpoint, child }: EtcdProcess, { clients, count, pauseMs }: Load) {
  const loader = new EtcdLoader([endpoint], clients);
  try {
    const cpuBeforeMs = readCpuMs(child);
    let waitedMs = 0;
    await loader.run(count, async (i, client) => {
      const sentMs = performance.now();
      const put = { key: Buffer.from(`small/${i}`), value: smallValue };
      await loader.call('etcdserverpb.KV/Put', put, client);
      waitedMs += performance.now() - sentMs;
      if (pauseMs > 0) await sleep(pauseMs);
    });
    await sleep(commitDelayMs);
    const cpuMs = readCpuMs(child) - cpuBeforeMs;
    return { CPU: (1000 * cpuMs) / count, latency: (1000 * waitedMs) / count };
  } finally {
    loader.close();
  }
}

/** Returns a table of the means. The stores take turns, so that machine noise affects them all. */
export async function compareAgedStores(
  programs: Readonly<Record<string, readonly string[]>>,
  { rounds, scale }: { rounds: number; scale: number },
): Promise<string> {
  const content = planContent(scale * filledBytes);
  const servers: EtcdProcess[] = [];
  const rows = [['Put of 256 B', 'Server', 'New', 'Aged', 'Aged / new', 'New / frontdesk']];
  try {
    for (const program of Object.values(programs)) {
      for (const entries of [content.filter(({ isKept }) => isKept), content]) {
        const server = await EtcdProcess.start({ program, isQuick: false });
        servers.push(server);
        await fill(server, entries);
        await measure(server, { name: 'warm-up', clients: 8, count: 5_000, pauseMs: 0 });
      }
    }
    for (const load of loads) {
      const means = servers.map(() => ({ CPU: 0, latency: 0 }));
      const order = [...servers.keys()];
      for (let round = 0; round < rounds; round++) {
        for (const index of order.reverse()) {
          const { CPU, latency } = await measure(servers[index], load);
          means[index].CPU += CPU / rounds;
          means[index].latency += latency / rounds;
        }
      }
      for (const figure of ['CPU', 'latency']) {
        const values = means.map((mean) => mean[figure]);
        rows.push(...formatRows(`${load.name}: ${figure}`, Object.keys(programs), values));
      }
    }
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
  return formatTable(rows);
}

/** `values` has the figures of the new and of the aged store for each name. */
const formatRows = (label: string, names: readonly string[], values: readonly number[]) =>
  names.map((name, index) => {
    const [onNew, onAged] = values.slice(2 * index);
    const times = [onNew, onAged].map((value) => `${Math.round(value)} µs`);
    const ratios = [onAged / onNew, onNew / values[0]].map((ratio) => `${ratio.toFixed(2)}x`);
    return [label, name, ...times, ...ratios];
  });
