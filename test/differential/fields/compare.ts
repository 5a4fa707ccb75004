import { discoverBases } from './bases.js';
import { drawCases } from './cases.js';
import { Report } from './report.js';
import { createRunner, withOurServer, withRealServer } from './servers.js';

const concurrency = 8;

/** Sends the cases to both servers. `only` is a pattern for the labels of the bases. */
export async function compareServers({ seed, count, only = '' }) {
  const report = new Report();
  await withRealServer((real, release) =>
    withOurServer(release, async (ours) => {
      const bases = (await discoverBases(real)).filter(({ label }) => label.match(only));
      const runners = await Promise.all([real, ours].map((api) => createRunner(api, bases)));
      const queue = drawCases(bases, seed, count).values();
      const work = async () => {
        for (const testCase of queue)
          report.add(testCase, ...(await Promise.all(runners.map((run) => run(testCase)))));
      };
      await Promise.all(Array.from({ length: concurrency }, work));
    }),
  );
  return report;
}
