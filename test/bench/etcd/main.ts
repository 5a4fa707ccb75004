// `node --expose-gc test/bench/etcd/main.ts` alternates between frontdesk's store and a real etcd, with the same client
// on the same machine, and then benchmarks the embedded store. Compare the ratios, because absolute
// numbers depend on the machine. This is not a test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import { parseArgs } from 'node:util';
import {
  frontdeskEtcd,
  EtcdProcess,
  startEtcdCluster,
} from '../../support/programs/etcd-process.ts';
import { median } from '../case.ts';
import { compareAgedStores } from './aged-store.ts';
import { cases, clusterCases, type Case } from './cases.ts';
import { durablePuts, growth } from './embedded.ts';

// `--xl` runs only `etcdctl check perf --load=xl`, and `--perf` adds the three smaller loads.
// `--cluster` runs only the cases with three members. `--rounds COUNT` reports the median of each case.
// `--aged` runs only the case of an aged store, whose content `--scale FACTOR` multiplies.
// `--against DIR` compares with the built checkout in that directory instead of etcd.
const { values: flags } = parseArgs({
  options: {
    xl: { type: 'boolean' },
    perf: { type: 'boolean' },
    cluster: { type: 'boolean' },
    aged: { type: 'boolean' },
    scale: { type: 'string' },
    against: { type: 'string' },
    rounds: { type: 'string', default: '1' },
  },
});
const rounds = Number(flags.rounds);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('--rounds must be a positive integer');
const scale = Number(flags.scale ?? 1);
if (!(scale >= 0)) throw new Error('--scale must be a number that is not negative');
if (flags.scale !== undefined && !flags.aged) throw new Error('--scale requires --aged');

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const rate = (perSecond: number): string => `${Math.round(perSecond).toLocaleString('en')}/s`;

const row = (name: string, ours: string, theirs: string, ratio: string): void => {
  print(`${name.padEnd(44)} ${ours.padEnd(14)} ${theirs.padEnd(14)} ${ratio}`);
};

const otherName = flags.against ?? 'etcd';
const other =
  flags.against === undefined
    ? ['etcd']
    : [process.execPath, `${flags.against}/dist/bundle/frontdesk/main.js`, 'etcd'];
const programs = [frontdeskEtcd, other] as const;

/** Runs each case on fresh servers, frontdesk and then etcd, so that machine noise affects both. */
async function compare(
  list: readonly Case[],
  start: (program: readonly string[]) => Promise<readonly EtcdProcess[]>,
): Promise<void> {
  for (const { name, run } of list) {
    const results: number[][] = programs.map(() => []);
    for (let round = 0; round < rounds; round++)
      for (const [index, program] of programs.entries()) {
        const members = await start(program);
        try {
          results[index]!.push(await run(members.map(({ endpoint }) => endpoint)));
        } finally {
          await Promise.all(members.map((member) => member.stop()));
        }
      }
    const [ours = 0, theirs = 1] = results.map(median);
    row(name, rate(ours), rate(theirs), (ours / theirs).toFixed(2));
  }
}

const compareClusters = (): Promise<void> =>
  compare(clusterCases, (program) => startEtcdCluster(3, { program, isQuick: false }));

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
if (flags.aged) {
  print(
    await compareAgedStores({ frontdesk: frontdeskEtcd, [otherName]: other }, { rounds, scale }),
  );
  process.exit(0);
}
row('WHAT', 'FRONTDESK', flags.against ?? 'ETCD', 'RATIO');
if (flags.xl) await checkPerf('xl');
else if (flags.cluster) await compareClusters();
else {
  await compare(cases, async (program) => [await EtcdProcess.start({ program, isQuick: false })]);
  await compareClusters();
  for (const load of flags.perf ? ['s', 'm', 'l', 'xl'] : ['xl']) await checkPerf(load);
  print('');
  for (const line of [...(await durablePuts()), ...(await growth())]) print(line);
}
