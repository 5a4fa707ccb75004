// The schedule of an endurance run: a light, steady load on whole API servers, and a kill every few
// minutes. One member is never killed, and its memory, descriptors and files must level off.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../store-simulation/random.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import type { Members } from '../members.ts';
import { poll } from '../paused-controllers.ts';
import { abandonBackup, abandonRequest } from './abandoned-requests.ts';
import { sampleUsage, summarizeThirds, type Usage } from './usage.ts';
import { Workload } from './workload.ts';

const survivor = 0;
const killIntervalMs = 150_000;
const downtimeMs = 10_000;
/** In a shorter run, the history and the Events still grow after the first third. */
const minJudgedSeconds = 1_800;
/** Kills and elections fail some rounds of an activity. */
const maxFailedShare = 0.1;

export const enduranceFlags = [
  '--etcd-compaction-interval=2m',
  '--event-ttl=1m',
  '--snapshot-interval=2m',
  '--snapshot-retention=2',
  '--corrupt-check-time=10s',
  // A busy machine must not cause elections.
  '--election-timeout=3000',
];

export interface EnduranceDeps {
  readonly members: Members;
  readonly random: Random;
  /** Receives the violations. The first one ends the run. */
  readonly faults: string[];
  readonly print: (line: string) => void;
}

/** Returns the writes that the Kubernetes API acknowledged. */
export async function runEndurance(seconds: number, deps: EnduranceDeps) {
  const { members, random, faults, print } = deps;
  const apis = await Promise.all(members.endpoints.map((_, at) => connectWhenReady(members, at)));
  const workload = new Workload(random.fork());
  await workload.prepare(apis[survivor]);
  await members.moveLeader(survivor);

  const samples: Usage[] = [];
  const startMs = performance.now();
  const ended = AbortSignal.timeout(seconds * 1000);
  const log = (line: string): void =>
    print(`${Math.round((performance.now() - startMs) / 1000)} s: ${line}`);
  let victim: number | undefined;

  await Promise.all([
    repeat('Pods', 700, (round) => workload.replacePod(anyApi(), round)),
    repeat('Secrets', 3_000, (round) => workload.replaceSecret(anyApi(), round)),
    repeat('namespaces and CRDs', 10_000, (round) => workload.replaceTenant(anyApi(), round)),
    repeat('watches', 100, (round) => workload.watch(anyApi(), round)),
    repeat('abandoned requests', 2_000, (round) => abandonRequest(apis[survivor], round)),
    repeat('abandoned backups', 12_000, (round) =>
      abandonBackup(members.endpoints[survivor], round),
    ),
    repeat('backups', 100_000, backUp),
    repeat('kills', killIntervalMs, killAndRestart),
    repeat('samples', 30_000, async () => {
      samples.push(await sampleUsage(members, survivor));
      log(JSON.stringify(samples.at(-1)));
    }),
  ]);
  for (const api of apis) api.close();

  print(`median (maximum) of m${survivor + 1} in each third of the run:`);
  for (const { name, thirds, isGrowing } of summarizeThirds(samples)) {
    print(`  ${name}: ${thirds.map(({ median, max }) => `${median} (${max})`).join(', ')}`);
    if (isGrowing && seconds >= minJudgedSeconds) faults.push(`${name} did not level off`);
  }
  if (seconds < minJudgedSeconds) print(`growth is not checked below ${minJudgedSeconds} s`);
  return workload.acknowledged;

  /** The member that is measured gets at least half of the requests. */
  function anyApi(): ApiClient {
    const member = random.integer(2) === 0 ? survivor : random.integer(members.size);
    return apis[member === victim ? survivor : member];
  }

  async function repeat(name: string, pauseMs: number, run: (round: number) => Promise<void>) {
    let [rounds, failed] = [0, 0];
    for (;;) {
      await sleep(pauseMs, undefined, { signal: ended }).catch(() => undefined);
      if (ended.aborted || faults.length > 0) break;
      await run(rounds++).catch((error) => {
        failed++;
        log(`${name}: ${error}`);
      });
    }
    const summary = `${name}: ${rounds} rounds, of which ${failed} failed`;
    print(summary);
    if (failed > rounds * maxFailedShare) faults.push(summary);
  }

  async function backUp(): Promise<void> {
    const file = `${members.dataDirOf(survivor)}.backup`;
    for (const args of [
      ['save', file, `--endpoints=${members.endpoints[survivor]}`],
      ['status', file],
    ]) {
      const { code, stderr } = await runCommand(['snapshot', ...args]);
      if (code !== 0) faults.push(`snapshot ${args[0]} failed: ${stderr}`);
    }
  }

  /** Every second victim is made the leader first, so the survivor restarts its controllers. */
  async function killAndRestart(round: number): Promise<void> {
    const member = 1 + random.integer(members.size - 1);
    const isLeader = round % 2 === 0;
    try {
      if (isLeader) await members.moveLeader(member);
      await sleep(random.between(0, 3_000));
      log(`kill the ${isLeader ? 'leader' : 'follower'} m${member + 1}`);
      victim = member;
      await members.kill(member);
      apis[member].close();
      await sleep(downtimeMs);
      members.launch(member);
      apis[member] = await connectWhenReady(members, member);
      victim = undefined;
      await members.moveLeader(survivor);
    } catch (error) {
      faults.push(`the cluster did not recover from the kill of m${member + 1}: ${error}`);
    }
  }
}

async function connectWhenReady(members: Members, member: number): Promise<ApiClient> {
  const api = await poll(() =>
    ApiClient.fromKubeconfig(members.apiUrlOf(member), members.kubeconfigOf(member)),
  );
  await poll(async () => (await api.get('/readyz')).code === 200);
  return api;
}
