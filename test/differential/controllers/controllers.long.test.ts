// Runs each scenario with the simulated controllers and with the real kube-controller-manager and
// kube-scheduler, and compares the objects and Events after every step.
import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, describe, expect, test } from '@jest/globals';
import { until } from '../../support/until.js';
import { replicaSet } from '../../support/workloads.js';
import { hasRealControllers, startClusters } from './clusters.js';
import { snapshotter } from './snapshot.js';
import { create, refTo } from './steps.js';

/** Only a failing step takes this long, so the value allows for a slow machine. */
const stepTimeoutMs = Number(process.env['STEP_TIMEOUT_MS'] ?? 60_000);
const testTimeoutMs = 600_000;
const pollMs = 200;

const scenarios = [];
for (const file of readdirSync(new URL('scenarios', import.meta.url)))
  if (file.endsWith('.js')) scenarios.push(...(await import(`./scenarios/${file}`)).scenarios);

let clusters;
let ready;

/** The real programs cannot report readiness without a port, so a probe workload shows it. */
async function start() {
  clusters = await startClusters();
  await run({ steps: [create(replicaSet('probe'))] }, 2 * stepTimeoutMs);
}

let namespaceCount = 0;

async function run({ steps }, timeoutMs = stepTimeoutMs) {
  const namespace = `scenario-${(namespaceCount += 1)}`;
  const sides = [clusters.ours, clusters.reference].map((cluster) => {
    const client = cluster.client();
    return { cluster, client, namespace, snapshot: snapshotter(client, namespace) };
  });
  for (const { client } of sides) {
    await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await until(() => client.get(refTo('ServiceAccount/default', namespace)).catch(() => false));
  }
  for (const [index, step] of steps.entries()) {
    await Promise.all(sides.map(step));
    const [ours, reference] = await converge(sides, timeoutMs);
    expect({ step: index + 1, ...ours }).toEqual({ step: index + 1, ...reference });
  }
}

/**
 * Nothing shows when the real controllers have finished. This returns the snapshots once they have
 * been equal twice in a row, with our controllers idle, or else after the timeout.
 */
async function converge(sides, timeoutMs) {
  const deadlineMs = performance.now() + timeoutMs;
  for (let agreed; ; await delay(pollMs)) {
    clusters.checkPrograms();
    await clusters.ours.advanceTime(0);
    const [ours, reference] = await Promise.all(sides.map(({ snapshot }) => snapshot()));
    const isEqual = isDeepStrictEqual(ours, reference);
    if (isEqual ? isDeepStrictEqual(ours, agreed) : performance.now() > deadlineMs)
      return [ours, reference];
    agreed = isEqual ? ours : undefined;
  }
}

const suite = hasRealControllers ? describe : describe.skip;
const prefix = hasRealControllers ? '' : 'NOT RUN, needs kube-controller-manager: ';

suite(`${prefix}the simulated controllers act like the real ones`, () => {
  const compare = async (scenario) => {
    await (ready ??= start());
    await run(scenario);
  };

  afterAll(async () => {
    await clusters?.stop();
    expect(clusters?.errors ?? []).toEqual([]);
  });

  describe('in separate namespaces', () => {
    const concurrent = scenarios.filter(({ isExclusive }) => !isExclusive);
    for (const scenario of concurrent)
      test.concurrent(scenario.name, () => compare(scenario), testTimeoutMs);
  });

  describe('with changes to the whole cluster', () => {
    for (const scenario of scenarios.filter(({ isExclusive }) => isExclusive))
      test(scenario.name, () => compare(scenario), testTimeoutMs);
  });
});
