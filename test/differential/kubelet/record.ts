// Runs the scenarios on a real kubelet in new namespaces, and writes recording.json. It needs root,
// and takes about five minutes on an idle machine. With names, it replaces only those scenarios.
//
//   KUBE_BIN_DIR=/path/to/bin node test/differential/kubelet/record.ts [NAME...]
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../cluster/index.ts';
import { startRealKubelet } from '../../support/programs/real-kubelet.ts';
import { runIsolated } from '../../support/programs/run-isolated.ts';
import { observe } from './observe.ts';
import { fixtures, scenarios } from './scenarios.ts';

async function record(names) {
  const cluster = await startCluster();
  const client = cluster.client();
  for (const object of fixtures) await client.create(object);
  const { version } = await startRealKubelet(cluster.kubeconfigPath, {
    eventRecordQPS: 0,
    featureGates: { ContainerRestartRules: true },
  });
  const time = { now: () => performance.now() / 1000, sleep: (seconds) => sleep(seconds * 1000) };
  const chosen = scenarios.filter(({ name }) => names.length === 0 || names.includes(name));
  const pods = new Map(chosen.map(({ name }) => [name, undefined]));
  const queue = chosen.values();
  // More Pods at once would slow each other down.
  await Promise.all(
    Array.from({ length: 6 }, async (_, worker) => {
      await time.sleep(5 + worker * 3);
      for (const scenario of queue) {
        pods.set(scenario.name, await observe(client, scenario, time));
        await client.delete(scenario.pod, { gracePeriodSeconds: 0 });
      }
    }),
  );
  await cluster.stop();
  return { source: `kubelet of ${version}`, pods: [...pods] };
}

const args = process.argv.slice(2);
if (args[0] === '--isolated') process.stdout.write(JSON.stringify(await record(args.slice(1))));
else {
  const output = await runIsolated(new URL(import.meta.url), ['--isolated', ...args]);
  const { source, pods } = JSON.parse(output);
  const path = new URL('recording.json', import.meta.url);
  const kept = args.length === 0 ? {} : JSON.parse(readFileSync(path, 'utf8')).pods;
  writeFileSync(path, JSON.stringify({ source, pods: { ...kept, ...Object.fromEntries(pods) } }));
  process.stdout.write(`${pods.length} Pods recorded. Run npm run format.\n`);
}
