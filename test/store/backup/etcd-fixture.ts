// Shared fixtures for backup tests: a store with varied history, a summary of its client-visible
// state, and member configurations.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { connectEtcd, type KeyValueStore, type Op } from '../../../store/index.ts';
import { etcdctl, EtcdProcess } from '../../support/programs/etcd-process.ts';
import type { Output } from '../../support/programs/kubectl.ts';
import { program } from '../../support/program.ts';
import { freePorts } from '../../support/network/free-ports.ts';

/** Runs `frontdesk ARGS`. Never rejects. */
export function frontdesk(...args: readonly string[]): Promise<Output> {
  return new Promise((resolve) => {
    execFile(process.execPath, [program, ...args], (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
      resolve({ code, stdout, stderr });
    });
  });
}

export async function ok(output: Promise<Output>): Promise<string> {
  const { code, stdout, stderr } = await output;
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr}${stdout}`);
  return stdout;
}

export const ctl = (endpoint: string, ...args: readonly string[]): Promise<string> =>
  ok(etcdctl(args, [endpoint]));

/** A seeded random number generator, so that failures are reproducible. */
function seededIntegers(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

const text = (bytes: string): Uint8Array => Buffer.from(bytes);

/**
 * Writes a history with puts, overwrites, deletes, txns, leases, multi-page values, a compaction
 * halfway, users and roles. Resolves with some revisions that are still readable.
 */
export async function writeHistory(
  endpoint: string,
  seed: number,
  txns: number,
): Promise<number[]> {
  const store = await connectEtcd({ endpoints: [endpoint] });
  const below = seededIntegers(seed);
  try {
    const leases = [7n, 0x1234_5678_9abcn, 3n];
    for (const id of leases) await store.grantLease(5_000 + Number(id % 100n), id);
    const readable: number[] = [];
    for (let i = 0; i < txns; i++) {
      const { revision } = await store.txn({
        compare: [],
        success: opsOf(i, below, leases),
        failure: [],
      });
      if (i === Math.floor(txns / 2)) await store.compact(revision - 3);
      if (i > txns / 2 && i % 20 === 0) readable.push(revision);
    }
    await store.revokeLease(3n);
    await addUsers(endpoint);
    return readable;
  } finally {
    await store.close();
  }
}

function opsOf(at: number, below: (bound: number) => number, leases: readonly bigint[]): Op[] {
  const name = (): Uint8Array => text(`/registry/kind-${below(5)}/name-${below(4_000)}`);
  if (at % 17 === 3) {
    const key = `/registry/kind-${below(5)}/name-${below(30)}`;
    return [{ type: 'delete', key: text(key), end: text(`${key}9`) }];
  }
  const keys = new Map(
    Array.from({ length: 1 + below(100) }, () => {
      const key = name();
      return [Buffer.from(key).toString(), key];
    }),
  );
  return [...keys.values()].map((key) => {
    const size = below(400) === 0 ? 60_000 + below(100_000) : below(300);
    const lease = below(10) === 0 ? leases[below(leases.length)] : undefined;
    return {
      type: 'put' as const,
      key,
      value: Buffer.alloc(size, `${at}`),
      ...(lease === undefined ? {} : { lease }),
    };
  });
}

async function addUsers(endpoint: string): Promise<void> {
  await ctl(endpoint, 'role', 'add', 'reader');
  await ctl(endpoint, 'role', 'grant-permission', 'reader', '--prefix=true', 'read', '/registry/');
  await ctl(endpoint, 'role', 'grant-permission', 'reader', 'readwrite', 'one', 'two');
  await ctl(endpoint, 'user', 'add', 'ann:secret');
  await ctl(endpoint, 'user', 'grant-role', 'ann', 'reader');
}

/** Captures the client-visible state that a migration must preserve, including past `revisions`. */
export async function captureState(
  endpoint: string,
  revisions: readonly number[],
): Promise<unknown> {
  const store = await connectEtcd({ endpoints: [endpoint] });
  try {
    const [hash] = JSON.parse(await ctl(endpoint, 'endpoint', 'hashkv', '-w', 'json')) as [
      { HashKV: { hash: number; compact_revision: number; header: { revision: number } } },
    ];
    const lease = JSON.parse(
      await ctl(endpoint, 'lease', 'timetolive', '123456789abc', '--keys', '-w', 'json'),
    ) as { id?: number; 'granted-ttl': number; keys: string[] };
    return {
      revision: hash.HashKV.header.revision,
      hash: hash.HashKV.hash,
      compacted: hash.HashKV.compact_revision,
      now: await contentOf(store, 0),
      past: await Promise.all(revisions.map((revision) => contentOf(store, revision))),
      leases: (await ctl(endpoint, 'lease', 'list')).split('\n').sort(),
      leaseTtl: lease['granted-ttl'],
      leaseKeys: [...lease.keys].sort(),
      users: await ctl(endpoint, 'user', 'get', 'ann'),
      roles: await ctl(endpoint, 'role', 'get', 'reader'),
    };
  } finally {
    await store.close();
  }
}

async function contentOf(store: KeyValueStore, revision: number): Promise<string> {
  const all = await store.range({ key: Uint8Array.of(0), end: Uint8Array.of(0), revision });
  const hash = createHash('sha256');
  for (const { key, value, createRevision, modRevision, version, lease } of all.kvs) {
    hash.update(key).update(value);
    hash.update(` ${createRevision} ${modRevision} ${version} ${lease.toString()} `);
  }
  return `${all.count} keys ${hash.digest('hex')}`;
}

export interface RestoreTarget {
  readonly name: string;
  readonly dataDir: string;
  readonly endpoint: string;
  readonly peerUrl: string;
}

/**
 * Returns member configurations with free ports and not yet created data directories under `dir`.
 */
export async function allocateTargets(
  dir: string,
  count: number,
): Promise<readonly RestoreTarget[]> {
  const ports = await freePorts(2 * count);
  return Array.from({ length: count }, (_, i) => ({
    name: `m${i + 1}`,
    dataDir: join(dir, `m${i + 1}`),
    endpoint: `http://127.0.0.1:${ports[2 * i] ?? 0}`,
    peerUrl: `http://127.0.0.1:${ports[2 * i + 1] ?? 0}`,
  }));
}

export const clusterText = (targets: readonly RestoreTarget[]): string =>
  targets.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');

/** Returns the restore flags for one member. etcdctl and frontdesk accept the same ones. */
export function restoreFlags(
  { name, dataDir, peerUrl }: RestoreTarget,
  targets: readonly RestoreTarget[],
): readonly string[] {
  return [
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${clusterText(targets)}`,
    '--initial-cluster-token=restored',
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
}

/** Starts members from existing data directories. */
export function launchAll(
  targets: readonly RestoreTarget[],
  command: readonly string[],
): Promise<readonly EtcdProcess[]> {
  return Promise.all(
    targets.map(({ name, dataDir, endpoint, peerUrl }) =>
      EtcdProcess.launch({
        program: command,
        name,
        dataDir,
        endpoint,
        ownsDataDir: false,
        tls: undefined,
        flags: [
          `--listen-peer-urls=${peerUrl}`,
          `--initial-advertise-peer-urls=${peerUrl}`,
          `--initial-cluster=${clusterText(targets)}`,
          '--initial-cluster-token=restored',
          '--unsafe-no-fsync',
        ],
      }),
    ),
  );
}
