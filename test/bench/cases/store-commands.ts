// The commands that read a whole store or a key's history, at a usual size and at ten times that.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { openBackupProcess } from '../../support/servers/opened-backup.ts';
import type { Case, Measurement } from '../case.ts';
import { repeat } from '../client.ts';
import { EtcdLoader } from '../etcd/loader.ts';
import { realPod, runningStatus } from '../real-pod.ts';
import { readCpuMs, type Server } from '../server.ts';
import { findBin, measureCommand } from './client-commands.ts';

const podsPerTxn = 20;
const historyKey = '/registry/pods/default/p0';

function putPod(index: number) {
  const pod = realPod(`p${index}`, `n${index % 100}`, { name: 'app', uid: 'owner' });
  const metadata = { ...pod.metadata, namespace: 'default', uid: `uid-${index}` };
  const object = { apiVersion: 'v1', kind: 'Pod', ...pod, metadata, status: runningStatus(index) };
  const key = Buffer.from(`/registry/pods/default/p${index}`);
  return { request_put: { key, value: Buffer.from(JSON.stringify(object)) } };
}

/** Each transaction also writes the first Pod again, which gives it a history. */
async function fill(server: Server, podCount: number): Promise<void> {
  const loader = new EtcdLoader(server.etcdUrls, 4);
  await repeat(Math.ceil(podCount / podsPerTxn), 4, (txn) => {
    const pods = Array.from({ length: podsPerTxn }, (_, at) => putPod(1 + txn * podsPerTxn + at));
    return loader.call('etcdserverpb.KV/Txn', { success: [putPod(0), ...pods] });
  });
  loader.close();
}

async function measureRound(server: Server, podCount: number): Promise<Measurement[]> {
  const directory = mkdtempSync(join(server.directory, 'round-'));
  const kubeconfig = server.writeKubeconfig();
  const measurements: Measurement[] = [];
  const record = (name: string, value: number): void => {
    const label = `${podCount.toLocaleString('en-US')} Pods, ${name}: CPU`;
    measurements.push({ label, value, unit: 'ms' });
  };
  const run = (label: string, argv: readonly string[], expected = ''): void => {
    record(label, measureCommand({ label, argv, expected }, directory, kubeconfig).cpuMs);
  };
  const frontdesk = (label: string, line: string, expected?: string): void => {
    run(label, [process.execPath, findBin(server), ...line.split(' ')], expected);
  };

  const { cpuMs } = await server.measure(async () => {
    frontdesk('inspect --history', `inspect --history ${historyKey} --keys-only`, historyKey);
  });
  record('inspect --history, in the server', cpuMs);
  frontdesk('snapshot save', 'snapshot save backup.db');
  frontdesk('snapshot restore', 'snapshot restore backup.db --data-dir=restored');
  run('etcdctl snapshot restore', ['etcdctl', 'snapshot', 'restore', 'backup.db']);
  frontdesk('recover --from', 'recover --from=backup.db --data-dir=recovered --force');
  frontdesk('recover', 'recover --data-dir=recovered --force');
  for (const [name, path] of [
    ['a snapshot', 'backup.db'],
    ['a data directory', 'recovered'],
  ] as const) {
    const opened = await openBackupProcess([join(directory, path)]);
    record(`open ${name}`, readCpuMs(opened.child));
    await opened.stop();
  }
  return measurements;
}

const commandCase = (name: string, defaultPodCount: number): Case => ({
  name,
  isOptional: true,
  targets: ['frontdesk'],
  needsCurrentBuild: true,
  needsCheckout: true,
  servesEtcdApi: true,
  programs: ['bash', 'etcdctl'],
  defaultRounds: 1,
  async prepare(server, scale) {
    await fill(server, scale(defaultPodCount));
    // After a restart, no history is in memory.
    await server.restart();
    await server.waitUntilIdle();
    return () => measureRound(server, scale(defaultPodCount));
  },
});

export const storeCommandCases = [
  commandCase('store-commands', 5_000),
  commandCase('store-commands-10x', 50_000),
];
