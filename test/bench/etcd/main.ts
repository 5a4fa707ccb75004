// `npm run bench:etcd` alternates between frontdesk's store and a real etcd, with the same client
// on the same machine, and then benchmarks the embedded store. Compare the ratios, because absolute
// numbers depend on the machine. This is not a test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import { parseArgs } from 'node:util';
import { frontdeskEtcd, EtcdProcess, startEtcdCluster } from '../../support/etcd-process.js';
import { cases, clusterCases, type Case } from './cases.js';
import { durablePuts, growth } from './embedded.js';

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const rate = (perSecond: number): string => `${Math.round(perSecond).toLocaleString('en')}/s`;

const row = (name: string, ours: string, theirs: string, ratio: string): void => {
  print(`${name.padEnd(44)} ${ours.padEnd(14)} ${theirs.padEnd(14)} ${ratio}`);
};

const programs = [frontdeskEtcd, ['etcd']] as const;

/** Runs each case on fresh servers, frontdesk and then etcd, so that machine noise affects both. */
async function compare(
  list: readonly Case[],
  start: (program: readonly string[]) => Promise<readonly EtcdProcess[]>,
): Promise<void> {
  for (const { name, run } of list) {
    const results: number[] = [];
    for (const program of programs) {
      const members = await start(program);
      try {
        results.push(await run(members.map(({ endpoint }) => endpoint)));
      } finally {
        await Promise.all(members.map((member) => member.stop()));
      }
    }
    const [ours = 0, theirs = 1] = results;
    row(name, rate(ours), rate(theirs), (ours / theirs).toFixed(2));
  }
}

/** Runs `etcdctl check perf`, which takes one minute per load. */
async function checkPerf(load: string): Promise<void> {
  const results: string[] = [];
  for (const program of programs) {
    const server = await EtcdProcess.start({ program, isQuick: false });
    const child = spawn('etcdctl', [
      `--endpoints=${server.endpoint}`,
      'check',
      'perf',
      `--load=${load}`,
    ]);
    let printed = '';
    child.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    await once(child, 'close');
    results.push(/Throughput (?:is|too low:) (\d+)/.exec(printed)?.[1] ?? 'no figure');
    await server.stop();
  }
  const [ours = '', theirs = ''] = results;
  row(
    `etcdctl check perf --load=${load}`,
    `${ours}/s`,
    `${theirs}/s`,
    (Number(ours) / Number(theirs)).toFixed(2),
  );
}

print(`node ${process.version}, ${os.cpus().length} x ${os.cpus()[0]?.model ?? 'CPU'}\n`);
row('WHAT', 'FRONTDESK', 'ETCD', 'RATIO');
// `--xl` runs only `etcdctl check perf --load=xl`, and `--perf` adds the three smaller loads.
const { values: flags } = parseArgs({
  options: { xl: { type: 'boolean' }, perf: { type: 'boolean' } },
});
if (flags.xl) await checkPerf('xl');
else {
  await compare(cases, async (program) => [await EtcdProcess.start({ program, isQuick: false })]);
  await compare(clusterCases, (program) => startEtcdCluster(3, { program, isQuick: false }));
  for (const load of flags.perf ? ['s', 'm', 'l', 'xl'] : ['xl']) await checkPerf(load);
  print('');
  for (const line of [...(await durablePuts()), ...(await growth())]) print(line);
}
