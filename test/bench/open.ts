// Measures `frontdesk open` on a snapshot of 100,000 Pods, stored as kube-apiserver stores them.
// Usage: node test/bench/open.ts [COUNT]. It reads /proc, so it needs Linux.
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { bodyOf, encodeObject } from '../../apiserver/schema/protobuf/encode.ts';
import { realCluster, writeSnapshot } from '../support/stores/etcd-snapshot.ts';
import { openBackupProcess } from '../support/servers/opened-backup.ts';

const count = Number(process.argv[2] ?? 100_000);
const goal = { seconds: 15, mebibytes: 1536 };

function* pods(): Generator<[string, Uint8Array]> {
  // A recorded ReplicaSet supplies the spec and managed fields of a realistic size.
  const lists = realCluster.lists() as Record<string, KubeObject[]>;
  const owner = lists['/apis/apps/v1/replicasets']![0]!;
  const pod = {
    ...lists['/api/v1/pods']!.at(-1),
    spec: getObject(owner, 'spec', 'template', 'spec')!,
  };
  const metadata = { ...owner.metadata, name: 'pod-0000000', namespace: 'ns-000' };
  const template = Buffer.from(
    bodyOf(encodeObject({ ...pod, apiVersion: 'v1', kind: 'Pod', metadata })!),
  );
  for (let index = 0; index < count; index++) {
    const name = `pod-${String(index).padStart(7, '0')}`;
    const namespace = `ns-${String(index % 500).padStart(3, '0')}`;
    const value = Buffer.from(template);
    value.write(name, template.indexOf(metadata.name));
    value.write(namespace, template.indexOf(metadata.namespace));
    yield [`/registry/pods/${namespace}/${name}`, value];
  }
}

function usageOf(pid: number | undefined, sinceMs: number) {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  const peak = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1];
  return {
    seconds: Math.round(performance.now() - sinceMs) / 1000,
    cpuSeconds: (Number(stat[11]) + Number(stat[12])) / 100,
    peakMebibytes: Math.round(Number(peak) / 1024),
  };
}

const folder = mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
try {
  const path = join(folder, 'snapshot.db');
  await writeSnapshot(path, pods);
  console.log(`${count} Pods, ${Math.round(statSync(path).size / 2 ** 20)} MiB`);
  const startMs = performance.now();
  const opened = await openBackupProcess([path]);
  try {
    const ready = usageOf(opened.child.pid, startMs);
    let listed = 0;
    let token = '';
    do {
      const { json } = await opened.send(`/api/v1/pods?limit=500&continue=${token}`);
      listed += json.items.length;
      token = json.metadata['continue'] ?? '';
    } while (token !== '');
    console.table({ ready, [`then ${listed} listed`]: usageOf(opened.child.pid, startMs) });
    const isMet =
      listed === count && ready.seconds <= goal.seconds && ready.peakMebibytes <= goal.mebibytes;
    console.log(`Goal of ${goal.seconds} s and ${goal.mebibytes} MiB: ${isMet ? 'met' : 'missed'}`);
    process.exitCode = isMet ? 0 : 1;
  } finally {
    await opened.stop();
  }
} finally {
  rmSync(folder, { recursive: true });
}
