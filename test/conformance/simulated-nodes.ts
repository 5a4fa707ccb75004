// Starts frontdesk with simulated nodes, and runs the tests that need no container.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { JoinedCluster } from '../e2e/members/joined-cluster.ts';
import { runTests } from './suite.ts';
import { findFailures, isExcused, readTestList } from './test-list.ts';

const serveFlags = [
  '--simulated-nodes=3',
  // With these two, the simulation forgives nothing that a real cluster would not.
  '--simulation-strict',
  '--simulation-timing=realistic',
  // One test waits for two compactions, which take ten minutes by default.
  '--etcd-compaction-interval=2m',
];
/** The tests mostly wait, but each process needs a few seconds of CPU time to start. */
const processCount = 12;

if (process.pid !== 1 || Object.keys(networkInterfaces()).join() !== 'lo')
  throw new Error('run main.ts, which starts this file in its own namespaces');

const { values, positionals: texts } = parseArgs({
  options: { members: { type: 'string', default: '1' } },
  allowPositionals: true,
});
const list = readTestList();
const names = [...list]
  .filter(([name, outcome]) =>
    texts.length === 0 ? !isExcused(outcome) : texts.some((text) => name.includes(text)),
  )
  .map(([name]) => name);
if (names.length === 0) throw new Error(`no test's name contains ${texts.join(' or ')}`);

const dir = mkdtempSync(join(tmpdir(), 'frontdesk-conformance-'));
const cluster = new JoinedCluster();
try {
  for (let number = 1; number <= Number(values.members); number++)
    await cluster.start(`m${number}`, ...serveFlags);
  // The first member starts as the leader, so with several members, the tests talk to a follower.
  const kubeconfigPath = cluster.members.at(-1).kubeconfig;
  const failures = findFailures(
    names,
    await runTests(names, { kubeconfigPath, dir, processCount }),
  );
  for (const failure of failures) console.log(failure);
  console.log(`${names.length - failures.length} of ${names.length} tests passed.`);
  console.log(`The other ${list.size - names.length} tests of the suite were not run.`);
  process.exitCode = failures.length === 0 ? 0 : 1;
} finally {
  for (const { name, output } of cluster.members) writeFileSync(join(dir, `${name}.log`), output);
  await cluster.close();
  console.log(`The report and the logs of the members are in ${dir}`);
}
