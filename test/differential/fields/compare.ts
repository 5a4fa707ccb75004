import { discoverBases } from './bases.ts';
import { drawCases, namedCase } from './cases.ts';
import { explainDifference, knownDifferencesIn } from './known-difference-matching.ts';
import { Report } from './report.ts';
import { findDifferences } from './responses.ts';
import { createRunner, withOurServer, withRealServer } from './servers.ts';
import { removeField } from './values.ts';

const concurrency = 8;

/** Each of these once failed the comparison, so every seed has them. */
const fixedCases = ['update', 'json'].map((verb) => [
  `NetworkPolicy ${verb}`,
  { 'spec.podSelector.matchLabels.app': removeField },
]);

async function explainsItsExample(known, entry, bases, runOnBoth) {
  const testCase = namedCase(bases, ...entry.example);
  if (!testCase) return false;
  const [real, ours] = await runOnBoth(testCase);
  return findDifferences(real, ours).some((difference) =>
    explainDifference(known, testCase, real, ours, difference).includes(entry),
  );
}

/** Sends the cases to both servers. `only` is a pattern for the labels of the bases. */
export async function compareServers({ seed, count, only = '' }) {
  let report;
  await withRealServer((real, release) =>
    withOurServer(release, async (ours) => {
      const known = knownDifferencesIn(release);
      report = new Report(known);
      const bases = (await discoverBases(real)).filter(({ label }) => label.match(only));
      const runners = await Promise.all([real, ours].map((api) => createRunner(api, bases)));
      const runOnBoth = (testCase) => Promise.all(runners.map((run) => run(testCase)));
      // The examples need all the bases.
      for (const entry of only === '' ? known : [])
        if (!(await explainsItsExample(known, entry, bases, runOnBoth)))
          report.unused.push(entry.reason);
      const fixed = only === '' ? fixedCases.map((named) => namedCase(bases, ...named)) : [];
      const queue = [...fixed, ...drawCases(bases, seed, count)].values();
      const work = async () => {
        for (const testCase of queue) report.add(testCase, ...(await runOnBoth(testCase)));
      };
      await Promise.all(Array.from({ length: concurrency }, work));
    }),
  );
  return report;
}
