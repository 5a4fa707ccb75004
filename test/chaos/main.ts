// `node test/chaos/main.ts [--seconds=N --members=N --seed=N]` kills, pauses and partitions real processes
// and hangs their disks, while clients write, read and watch. Exits with 1 on a lost write, a
// non-linearizable history, a gap in a watch, an unexpected member exit, a hash mismatch, a wrong
// health report, a cluster that does not recover or a duplicate Pod. With `--endurance`, the same
// checks apply to the long run of endurance/run.ts.
import { parseArgs } from 'node:util';
import { connectEtcd } from '../../store/index.ts';
import { EtcdLoader } from '../bench/etcd/loader.ts';
import { Random } from '../store-simulation/random.ts';
import { runClient, Watcher, type Progress } from './clients.ts';
import { enduranceFlags, runEndurance } from './endurance/run.ts';
import { hungDisk, nextFault } from './faults.ts';
import { History } from './history.ts';
import { Members } from './members.ts';
import {
  completions,
  countPodsAfterPause,
  poll,
  startSimulatedMembers,
} from './paused-controllers.ts';
import { findLostObjects, findViolations } from './verdict.ts';

const clientCount = 6;
const controllerPauses = 2;
/** Much longer than any election. A cluster with a quorum must accept a write within this time. */
const recoveryTimeoutMs = 30_000;
/** Three API servers can take this long to start on a busy machine. */
const connectTimeoutMs = 120_000;
const statusTimeoutMs = 1_000;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string' },
    endurance: { type: 'boolean', default: false },
    members: { type: 'string', default: '3' },
    seed: { type: 'string' },
  },
});
const seconds = Number(values.seconds ?? (values.endurance ? 2_700 : 130));
const seed = Number(values.seed ?? Date.now() % 2 ** 31);
const random = new Random(seed);
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const faults: string[] = [];
const members = await Members.start(
  Number(values.members),
  (member, log) => {
    faults.push(`m${member + 1} exited unexpectedly: ${log.slice(-1500)}`);
  },
  values.endurance ? enduranceFlags : undefined,
);
print(`chaos: ${members.size} members, ${seconds} s, seed ${seed}`);
const requestTimeoutMs = values.endurance ? 15_000 : 3_000;
const stores = await Promise.all(
  members.endpoints.map((endpoint) =>
    connectEtcd({ endpoints: [endpoint], connectTimeoutMs, requestTimeoutMs }),
  ),
);
const stop = new AbortController();
const history = new History();
const progress: Progress = { lastWriteMs: 0, onWrite: () => undefined };
const watchers = stores.map((store, member) => new Watcher(`m${member + 1}`, store, stop.signal));
const watching = watchers.map((watcher) => watcher.run());
const clientStop = new AbortController();
const pauseMs = values.endurance ? 2_000 : 0;
const deps = { stores, history, progress, pauseMs, stopped: clientStop.signal };
const clients = Array.from({ length: clientCount }, (_, i) =>
  runClient(`c${i}`, { ...deps, random: random.fork() }),
);

try {
  await waitForWrite();
  if (values.endurance) {
    const writes = await runEndurance(seconds, { members, random, faults, print });
    await checkFinalState();
    print(`${writes.length} acknowledged writes of Kubernetes objects`);
    faults.push(...findLostObjects(writes, watchers[0]));
  } else {
    const endAt = performance.now() + seconds * 1000;
    for (let count = 1; performance.now() < endAt && faults.length === 0; count++) {
      await injectFault(count);
    }
    await checkFinalState();
    await pauseControllers();
  }
} catch (error) {
  faults.push(String(error));
} finally {
  clientStop.abort();
  stop.abort();
}

const { answered, unknown } = history.counts;
const resumes = watchers.reduce((sum, watcher) => sum + watcher.resumes, 0);
print(
  `${answered} operations answered, ${unknown} without an answer, ${history.acknowledgedPuts().length} acknowledged puts; ` +
    `revision ${watchers[0]?.last ?? 0}; ${resumes} watches resumed`,
);
faults.push(...members.falseAlarms.slice(0, 1), ...findViolations(history, watchers));
for (const fault of faults) print(`FAILED: ${fault}`);
if (faults.length > 0)
  members.endpoints.forEach((_, i) => {
    print(`--- m${i + 1}\n${members.logOf(i).slice(-3000)}`);
  });
print(faults.length === 0 ? 'chaos: nothing lost, nothing out of order' : `replay: --seed=${seed}`);
await Promise.allSettled([...watching, ...stores.map((store) => store.close())]);
await members.close();
process.exit(faults.length === 0 ? 0 : 1);

async function injectFault(count: number): Promise<void> {
  const leader = await findLeader(members.endpoints);
  // A run has few faults, and each run must include this one.
  const fault = count === 1 ? hungDisk(members, leader) : nextFault(members, leader, random);
  const began = performance.now();
  await fault.begin();
  const broken = performance.now();
  // If a quorum remains, writes resume before the fault ends.
  await pause(random.between(1500, 5000));
  const during = progress.lastWriteMs > broken ? 'writes went on' : 'no writes';
  const ended = performance.now();
  await fault.end();
  await waitForWrite();
  const recovered = performance.now();
  print(
    `${count}. ${fault.name}: ${Math.round(ended - began)} ms, ${during}; ` +
      `next write ${Math.round(recovered - ended)} ms after its end`,
  );
  await pause(random.between(300, 1500));
}

/** Resolves at the next acknowledged write. */
function waitForWrite(): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new Error(`no write was acknowledged for ${recoveryTimeoutMs} ms`));
    }, recoveryTimeoutMs);
    progress.onWrite = () => {
      clearTimeout(timer);
      progress.onWrite = () => undefined;
      resolve();
    };
  });
}

/** Returns the index of the member that reports itself as leader, or 0 if none does. */
async function findLeader(endpoints: readonly string[]): Promise<number> {
  const leads = await Promise.all(
    endpoints.map(async (endpoint) => {
      const loader = new EtcdLoader([endpoint], 1);
      try {
        const status = loader.call('etcdserverpb.Maintenance/Status', {});
        const response = await Promise.race([status, pause(statusTimeoutMs)]);
        return response !== undefined && response.leader === response.header?.member_id;
      } catch {
        return false; // The member is down.
      } finally {
        loader.close();
      }
    }),
  );
  return Math.max(0, leads.indexOf(true));
}

async function checkFinalState(): Promise<void> {
  clientStop.abort();
  await Promise.all(clients);
  await finish();
  // An API server keeps writing its Lease, so the watches must end at this revision.
  stop.abort();
  for (const watcher of watchers) await watcher.compareWithStore();
  await waitForHashCheck();
}

/** Heals all faults and waits until every member and every watch reaches the last revision. */
async function finish(): Promise<void> {
  members.links.heal();
  for (let member = 0; member < members.size; member++) {
    members.resume(member);
    members.launch(member);
  }
  const deadline = performance.now() + recoveryTimeoutMs;
  for (;;) {
    const revisions = await Promise.allSettled(
      stores.map(async (store) => (await store.range({ key: Buffer.from('end') })).revision),
    );
    const reached = revisions.map((one) => (one.status === 'fulfilled' ? one.value : -1));
    const last = Math.max(...reached);
    if (reached.every((one) => one === last) && watchers.every((one) => one.last === last)) return;
    if (performance.now() > deadline) {
      const watched = watchers.map((one) => one.last).join(', ');
      throw new Error(`members ended at ${reached.join(', ')}, watches at ${watched}`);
    }
    await pause(100);
  }
}

/** Waits until the leader has compared the hashes of the final state. */
async function waitForHashCheck(): Promise<void> {
  const countChecks = async (): Promise<number> => {
    let count = 0;
    for (const endpoint of members.endpoints) {
      const metrics = await (await fetch(`${endpoint}/metrics`)).text();
      count += Number(/^frontdesk_store_hash_checks_total (\d+)/m.exec(metrics)?.[1]);
    }
    return count;
  };
  const before = await countChecks();
  await poll(async () => (await countChecks()) > before + 1);
}

/** Runs on a cluster of its own, because `frontdesk etcd` has no controllers. */
async function pauseControllers(): Promise<void> {
  const { servers, close } = await startSimulatedMembers();
  try {
    for (let round = 1; round <= controllerPauses; round++) {
      const pauseAfter = 1 + random.integer(completions / 2);
      const created = await countPodsAfterPause(servers, `job-${round}`, pauseAfter);
      print(`pause the controllers' leader after ${pauseAfter} Pods: ${created} were created`);
      if (created !== completions)
        faults.push(`a Job with ${completions} completions created ${created} Pods`);
    }
  } finally {
    await close();
  }
}
