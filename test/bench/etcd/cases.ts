// The etcd benchmark cases. Each yields one number per server or cluster, so that two
// implementations can be compared.
import { Buffer } from 'node:buffer';
import { median } from '../case.ts';
import { EtcdLoader } from './loader.ts';

export interface Case {
  readonly name: string;
  /** Returns operations per second. */
  readonly run: (endpoints: readonly string[]) => Promise<number>;
}

const value = Buffer.alloc(1024, 'v');
const bytes = (text: string): Uint8Array => Buffer.from(text);
/** Number of bursts per case. The median is reported. */
const bursts = 3;

async function measure(
  endpoints: readonly string[],
  clients: number,
  count: number,
  request: (loader: EtcdLoader, i: number, client: number) => Promise<unknown>,
): Promise<number> {
  const loader = new EtcdLoader(endpoints, clients);
  try {
    const rates: number[] = [];
    // The first burst warms up the client and the server.
    for (let burst = 0; burst <= bursts; burst++) {
      const { perSecond } = await loader.run(count, (i, client) =>
        request(loader, burst * count + i, client),
      );
      if (burst > 0) rates.push(perSecond);
    }
    return median(rates);
  } finally {
    loader.close();
  }
}

const put =
  (clients: number, count: number) =>
  (endpoints: readonly string[]): Promise<number> =>
    measure(endpoints, clients, count, (loader, i, client) =>
      loader.call('etcdserverpb.KV/Put', { key: bytes(`put/${clients}/${i}`), value }, client),
    );

async function fill(endpoints: readonly string[], count: number): Promise<void> {
  const loader = new EtcdLoader(endpoints, 64);
  await loader.run(count, (i, client) =>
    loader.call(
      'etcdserverpb.KV/Put',
      { key: bytes(`range/${String(i).padStart(6, '0')}`), value: value.subarray(0, 100) },
      client,
    ),
  );
  loader.close();
}

async function ranges(endpoints: readonly string[], limit: number): Promise<number> {
  await fill(endpoints, 1000);
  const request =
    limit === 1
      ? { key: bytes('range/000500') }
      : { key: bytes('range/'), range_end: bytes('range0'), limit };
  return measure(endpoints, 64, limit === 1 ? 10_000 : 500, (loader, _i, client) =>
    loader.call('etcdserverpb.KV/Range', request, client),
  );
}

/**
 * Runs the txn that kube-apiserver uses for updates: compare the revision, then put or else read.
 */
function txns(endpoints: readonly string[]): Promise<number> {
  return measure(endpoints, 64, 5000, (loader, i, client) => {
    const key = bytes(`txn/${i}`);
    return loader.call(
      'etcdserverpb.KV/Txn',
      {
        compare: [{ result: 0, target: 2, key, mod_revision: 0 }],
        success: [{ request_put: { key, value } }],
        failure: [{ request_range: { key } }],
      },
      client,
    );
  });
}

/** Measures events delivered per second with one writer and 1,000 watches on its key. */
async function fanOut(endpoints: readonly string[]): Promise<number> {
  const watchers = 1000;
  const writes = 100;
  const loader = new EtcdLoader(endpoints, 500);
  try {
    let arrived = 0;
    let finish: () => void = () => undefined;
    await Promise.all(
      Array.from({ length: watchers }, (_, i) =>
        loader.watch('fan', i, (count) => {
          arrived += count;
          if (arrived === watchers * writes) finish();
        }),
      ),
    );
    const done = new Promise<void>((resolve) => (finish = resolve));
    const from = performance.now();
    for (let i = 0; i < writes; i++)
      await loader.call('etcdserverpb.KV/Put', { key: bytes('fan'), value });
    await done;
    return (watchers * writes * 1000) / (performance.now() - from);
  } finally {
    loader.close();
  }
}

export const cases: readonly Case[] = [
  { name: 'put of 1 KB, 1 client', run: put(1, 1500) },
  { name: 'put of 1 KB, 64 clients', run: put(64, 8000) },
  { name: 'put of 1 KB, 1,000 clients', run: put(1000, 10_000) },
  { name: 'range of 1 key, 64 clients', run: (endpoints) => ranges(endpoints, 1) },
  { name: 'range of 1,000 keys of 100 B, 64 clients', run: (endpoints) => ranges(endpoints, 1000) },
  { name: 'txn compare + put, 64 clients', run: txns },
  { name: 'watch fan-out to 1,000 watches, events', run: fanOut },
];

export const clusterCases: readonly Case[] = [
  { name: '3 members: put of 1 KB, 1 client', run: put(1, 800) },
  { name: '3 members: put of 1 KB, 64 clients', run: put(64, 5000) },
  { name: '3 members: put of 1 KB, 1,000 clients', run: put(1000, 6000) },
];
