// Runs each scenario with the simulated controllers and with the real kube-controller-manager and
// kube-scheduler, and compares the objects and Events after every step.
import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { seed } from '../../support/seeds.ts';
import { until } from '../../support/until.ts';
import { replicaSet, service } from '../../support/objects/workloads.ts';
import { missingPrograms, startClusters } from './clusters.ts';
import { snapshotter } from './snapshot.ts';
import { create, refTo } from './steps.ts';
import { describeNeeding } from '../../support/needing.ts';

/** Only a failing step takes this long, so the value allows for a slow machine. */
const stepTimeoutMs = Number(process.env['STEP_TIMEOUT_MS'] ?? 60_000);
const testTimeoutMs = 600_000;
const pollMs = 200;

const scenarios = [];
for (const file of readdirSync(new URL('scenarios', import.meta.url)))
  scenarios.push(...(await import(`./scenarios/${file}`)).scenarios);

let clusters;
let ready;

/** The real programs cannot report readiness without a port, so a probe workload shows it. */
async function start() {
  if (missingPrograms.length > 0)
    throw new Error(`${missingPrograms.join(' and ')} must be on PATH or in KUBE_BIN_DIR`);
  clusters = await startClusters();
  // The scheduler's messages count the Nodes, so all of them exist before any scenario starts.
  for (const node of scenarios.flatMap(({ nodes = [] }) => nodes))
    await Promise.all(
      [clusters.ours, clusters.reference].map((each) => each.client().create(node)),
    );
  await run({ steps: [create(replicaSet('probe'), service('probe'))] }, 2 * stepTimeoutMs);
}

let namespaceCount = 0;

async function run(scenario, timeoutMs = stepTimeoutMs) {
  const { steps, cases = new Map(), namespace = `scenario-${(namespaceCount += 1)}` } = scenario;
  const sides = [clusters.ours, clusters.reference].map((cluster) => {
    const client = cluster.client();
    return {
      cluster,
      client,
      namespace,
      snapshot: snapshotter(client, { ...scenario, namespace }),
    };
  });
  for (const { client } of sides) {
    await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await until(() => client.get(refTo('ServiceAccount/default', namespace)).catch(() => false));
  }
  for (const [index, step] of steps.entries()) {
    await Promise.all(sides.map(step));
    const [ours, reference] = await converge(sides, timeoutMs);
    const differences = listDifferences(ours, reference);
    const inputs = [...cases]
      .filter(([id]) => differences.some((line) => new RegExp(`\\b${id}\\b`).test(line)))
      .map(([id, values]) => `${id}: ${JSON.stringify(values)}`);
    const heading = `after step ${index + 1}:`;
    expect([heading, ...differences, ...inputs]).toEqual([heading]);
  }
}

function listDifferences(ours, real, path = []) {
  if (isDeepStrictEqual(ours, real)) return [];
  if (!(ours instanceof Object && real instanceof Object))
    return [`${path.join('.')}: ours ${JSON.stringify(ours)}, real ${JSON.stringify(real)}`];
  return Object.keys({ ...ours, ...real })
    .sort()
    .flatMap((key) => listDifferences(ours[key], real[key], [...path, key]));
}

/**
 * Nothing shows when the real controllers have finished. This returns the snapshots once they have
 * been equal twice in a row, with our controllers idle, or have not changed for `timeoutMs`.
 */
async function converge(sides, timeoutMs) {
  const lastMs = performance.now() + 4 * timeoutMs;
  for (let previous, changedMs; ;) {
    clusters.checkPrograms();
    await clusters.ours.advanceTime(0);
    const startMs = performance.now();
    const snapshots = await Promise.all(sides.map(({ snapshot }) => snapshot()));
    const isStable = isDeepStrictEqual(snapshots, previous);
    if (!isStable) [previous, changedMs] = [snapshots, startMs];
    if (isStable && isDeepStrictEqual(...snapshots)) return snapshots;
    if (startMs > Math.min(changedMs + timeoutMs, lastMs)) return snapshots;
    // Both servers run in this process, so snapshots must leave them time for the real controllers.
    await delay(Math.max(pollMs, 6 * (performance.now() - startMs)));
  }
}

const suite = describeNeeding(
  `${missingPrograms.join(' and ')} on PATH or in KUBE_BIN_DIR`,
  missingPrograms.length === 0,
);

suite(`the simulated controllers act like the real ones, with the seed ${seed}`, () => {
  const compare = async (scenario) => {
    await (ready ??= start());
    await run(scenario);
  };

  afterAll(async () => {
    await clusters?.stop();
    expect(clusters?.errors ?? []).toEqual([]);
  });

  // The scenarios that wait for the real controllers' timers start first.
  for (const scenario of scenarios.sort((a, b) => (b.isSlow ?? false) - (a.isSlow ?? false)))
    test.concurrent(scenario.name, () => compare(scenario), testTimeoutMs);
});
