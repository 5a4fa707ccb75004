// Compares the simulated kubelet, in strict mode and with realistic timing, with the recording of a
// real one.
import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { startCluster } from '../../../cluster/index.ts';
import { frozenClock } from '../../support/clocks/frozen-clock.ts';
import { realNode } from '../../support/programs/real-kubelet.ts';
import { observe } from './observe.ts';
import { fixtures, scenarios } from './scenarios.ts';

const path = new URL('recording.json', import.meta.url);
const recording = JSON.parse(readFileSync(path, 'utf8'));

/** Runs all scenarios at once. The clock stands still between steps, so load has no effect. */
async function simulate() {
  const cluster = await startCluster({
    simulatedNodes: 1,
    simulationStrict: true,
    simulationTiming: 'realistic',
    clock: frozenClock(),
  });
  try {
    const client = cluster.client();
    const metadata = { name: realNode.name, labels: { 'frontdesk.test/simulated': 'true' } };
    for (const object of [{ apiVersion: 'v1', kind: 'Node', metadata }, ...fixtures])
      await client.create(object);
    await cluster.advanceTime(0);
    let now = 0;
    let unfinished = scenarios.length;
    const sleepers = new Set();
    const sleep = (seconds) => new Promise((wake) => sleepers.add({ at: now + seconds, wake }));
    const results = Promise.all(
      scenarios.map((scenario) =>
        observe(client, scenario, { now: () => now, sleep }).finally(() => unfinished--),
      ),
    );
    while (unfinished > 0) {
      await setImmediate();
      if (sleepers.size < unfinished) continue;
      await cluster.advanceTime(0);
      now += 0.5;
      await cluster.advanceTime(500);
      for (const sleeper of [...sleepers].filter(({ at }) => at <= now)) {
        sleepers.delete(sleeper);
        sleeper.wake();
      }
    }
    return await results;
  } finally {
    await cluster.stop();
  }
}

/** Removes from both sides what is known to differ. */
function comparable(name, { status }) {
  // A real kubelet does not update the reasons if the Pod fails while it is being deleted.
  if (name !== 'delete-waiting') return status;
  return { ...status, conditions: status.conditions.map(({ type, status }) => ({ type, status })) };
}

describe(`the simulated kubelet, beside the ${recording.source}`, () => {
  let results;
  beforeAll(async () => {
    results = await simulate();
  }, 120_000);

  it.each(scenarios.map((scenario, at) => [scenario.name, scenario, at]))(
    'reports the same statuses and Events for %s',
    (name, { until }, at) => {
      const [ours, real] = [results[at], recording.pods[name]];
      expect(comparable(name, ours)).toEqual(comparable(name, real));
      expect(ours.events.toSorted()).toEqual(real.events.toSorted());

      // A real kubelet reports more intermediate statuses, but may skip a short back-off.
      const summaries = ({ steps }) =>
        steps.map(([, summary]) => summary).filter((each) => !each.includes('BackOff*1'));
      const shared = summaries(real).filter((each) => summaries(ours).includes(each));
      expect([...new Set(summaries(ours))]).toEqual([...new Set(shared)]);

      // A real kubelet notices the start and end of a back-off only at its next periodic pass.
      const lagSeconds = real.steps.at(-1)[0] - ours.steps.at(-1)[0];
      expect(lagSeconds).toBeGreaterThanOrEqual(-3);
      expect(lagSeconds).toBeLessThanOrEqual(until === undefined ? 6 : 30);
    },
  );
});
