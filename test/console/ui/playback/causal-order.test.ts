// Runs real replicas and recorders through elections, partitions and restarts, delays each member's
// reports as a busy machine does, and checks the message history against the rules of Raft.
import { expect, it } from '@jest/globals';
import type { ConsoleEvent, MemberState } from '../../../../console/events.js';
import { Recorder } from '../../../../console/recorder.js';
import type { Flight } from '../../../../console/ui/playback/schedule.js';
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.js';
import { EventStore } from '../../../../console/ui/state/event-store.js';
import { membersAt } from '../../../../console/ui/view-model/members.js';
import { FaultInjector, Trace } from '../../../../store/index.js';
import { faultInjectingTransport } from '../../../../store/member/fault-injecting-transport.js';
import { Cluster } from '../../../store-simulation/cluster.js';
import type { Process } from '../../../store-simulation/process.js';
import { World } from '../../../store-simulation/world.js';
import { itSlow } from '../../../support/slow.js';

const epochMs = 1_790_000_000_000;
const nameOf = (id: bigint): string => `member-${id}`;

class ObservedCluster {
  readonly scheduler = new PlaybackScheduler(new EventStore());
  readonly cluster: Cluster;
  readonly #world: World;
  readonly #maxDelayMs: number;
  readonly #faults = new Map<bigint, FaultInjector>();

  constructor(world: World, maxDelayMs: number) {
    this.#world = world;
    this.#maxDelayMs = maxDelayMs;
    this.cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 2 });
    const { network } = this.cluster;
    const transportOf = network.transportOf.bind(network);
    network.transportOf = (id, process) =>
      faultInjectingTransport(transportOf(id, process), this.#observe(id, process));
    const drawFrame = (): void => {
      this.scheduler.scheduleUpTo(epochMs + world.nowMs);
      world.schedule(50, drawFrame);
    };
    drawFrame();
  }

  setState(id: bigint, state: MemberState): void {
    const machine = this.cluster.machines.get(id);
    if (state === 'down') machine.kill();
    else if (state === 'starting') machine.start();
    else this.#faults.get(id).isPartitioned = state === 'cut off';
    const at = epochMs + this.#world.nowMs;
    this.scheduler.handleEvents([{ type: 'state', member: nameOf(id), state, at }]);
  }

  /** A member reports only once it is ready, with a clock that is off by up to 3 ms. */
  #observe(id: bigint, process: Process): FaultInjector {
    const world = this.#world;
    const skewMs = world.random.between(-3, 3);
    const clock = { ...process.clock, now: () => epochMs + world.nowMs + skewMs };
    const faultInjector = new FaultInjector(clock);
    this.#faults.set(id, faultInjector);
    const trace = new Trace(clock);
    let arrivesAtMs = 0;
    const report = (events: readonly ConsoleEvent[]): void => {
      const delayMs = world.random.chance(0.3) ? world.random.between(0, this.#maxDelayMs) : 0;
      arrivesAtMs = Math.max(arrivesAtMs + 0.001, world.nowMs + delayMs);
      // A killed member loses the reports that it has not sent yet.
      process.later(arrivesAtMs - world.nowMs, () => {
        this.scheduler.handleEvents(events);
      });
    };
    const markEntry = ({ type, index, term }): void => {
      // Entries without a request are left out of the history, unless they start a term.
      const ids = index % 4 === 0 ? [] : ['write'];
      const at = clock.now();
      if (type === 'append')
        report([{ type: 'entry', member: nameOf(id), index, term, bytes: 1, ids, at }]);
    };
    process.later(world.random.between(100, 900), () => {
      const { replica } = this.cluster.machines.get(id).node;
      const raftStatus = () => ({
        role: ['leader', 'follower'].includes(replica.role) ? replica.role : 'candidate',
        leader: replica.leader,
        term: replica.term,
        lastIndex: replica.lastIndex,
        commitIndex: replica.commitIndex,
        appliedIndex: replica.appliedIndex,
      });
      const node = { raftStatus, nameOf, header: () => ({ revision: 1 }) };
      faultInjector.listen({ sent: markEntry, received: markEntry });
      this.setState(id, faultInjector.isPartitioned ? 'cut off' : 'running');
      new Recorder({ name: nameOf(id), clock, trace, node, faultInjector, nameOf }, report);
    });
    return faultInjector;
  }
}

/** Returns the messages of the history, from the first fault on. */
async function drawHistory(seed: number, maxDelayMs: number): Promise<Flight[]> {
  const world = new World(seed);
  const observed = new ObservedCluster(world, maxDelayMs);
  const { cluster, scheduler } = observed;
  const runFor = (ms: number) => world.run(world.nowMs + ms);
  const writeFor = async (ms: number): Promise<void> => {
    for (const end = world.nowMs + ms; world.nowMs < end; await runFor(world.random.delayMs(400))) {
      const put = { type: 'put', key: Buffer.from('k'), value: Buffer.from('v') };
      const member = world.random.pick(cluster.initialMembers);
      cluster
        .call(member, (store) => store.txn({ compare: [], success: [put], failure: [] }))
        .catch(() => undefined);
    }
  };
  for (const id of cluster.initialMembers) observed.setState(id, 'starting');
  await runFor(6000);
  const start = scheduler.schedule.flights.length;
  for (const fault of ['down', 'cut off', 'down', 'cut off'] as const) {
    await writeFor(1000);
    const id = cluster.leader?.identity.memberId ?? 1n;
    observed.setState(id, fault);
    await writeFor(world.random.between(200, 2000));
    observed.setState(id, fault === 'down' ? 'starting' : 'running');
    await runFor(1500);
  }
  await runFor(8000);
  expect(world.failure).toBeUndefined();
  const { flights } = scheduler.schedule;
  const history = flights.filter(({ isIncidental }) => !isIncidental);
  const firstTerm = Math.max(...flights.slice(0, start).map(({ term }) => term));
  const checked = new Set(flights.slice(start));
  const faults = history.flatMap((flight, n) => {
    const missing = checked.has(flight) && missingCause(flight, history.slice(0, n), firstTerm);
    return missing ? [`${flight.kind} ${flight.index} of term ${flight.term}: no ${missing}`] : [];
  });
  expect({ seed, faults }).toEqual({ seed, faults: [] });
  return history.filter((flight) => checked.has(flight));
}

function missingCause(flight: Flight, earlier: readonly Flight[], firstTerm: number) {
  const { kind, sender, term, index, isRefusal } = flight;
  const arrived = earlier.filter((each) => each.to === sender && !each.isLost);
  const granted = arrived.filter((each) => each.term === term && !each.isRefusal);
  if (kind.endsWith('-reply')) {
    const kinds = kind === 'append-reply' ? ['append', 'commit'] : [kind.replace('-reply', '')];
    const isRequest = (each: Flight): boolean =>
      each.sender === flight.to && kinds.includes(each.kind) && (isRefusal || each.index >= index);
    if (!(isRefusal ? arrived : granted).some(isRequest)) return 'request';
  }
  if (kind === 'elected' && !granted.some((each) => each.kind === 'vote-reply')) return 'vote';
  const isElected = term <= firstTerm || granted.some((each) => each.kind === 'elected');
  if ((kind === 'append' || kind === 'commit') && !isElected) return 'election';
  const isAck = (each: Flight): boolean => each.kind === 'append-reply' && each.index >= index;
  if (kind === 'commit' && !granted.some(isAck)) return 'quorum';
  return undefined;
}

async function expectCompleteHistory(seed: number, maxDelayMs: number): Promise<void> {
  const history = await drawHistory(seed, maxDelayMs);
  // Leaving messages out would also satisfy the rules.
  const countOf = (kind: string): number => history.filter((each) => each.kind === kind).length;
  expect(countOf('elected')).toBeGreaterThanOrEqual(2);
  for (const kind of ['vote-reply', 'append', 'append-reply', 'commit'])
    expect(countOf(kind)).toBeGreaterThanOrEqual(countOf('elected'));
}

it("a starting member is up from its first message, although a peer's report of it is late", () => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const vote = { kind: 'vote-reply', term: 2, index: 0, isRefusal: false };
  scheduler.handleEvents([
    { type: 'state', member: 'a', state: 'starting', at: 100 },
    { type: 'state', member: 'a', state: 'running', at: 300 },
    { type: 'state', member: 'a', state: 'down', at: 400 },
    { type: 'received', member: 'b', from: 'a', ...vote, at: 200 },
  ]);
  const states = [150, 250, 450].map((at) => membersAt(scheduler.eventStore, at)[0].state);
  expect(states).toEqual(['starting', 'running', 'down']);
});

it('the message history shows each cause before its effect, although reports are late', async () => {
  await expectCompleteHistory(1, 1000);
});

itSlow(
  'the message history follows the rules of Raft with more seeds and delays',
  async () => {
    for (let seed = 2; seed < 32; seed++) await expectCompleteHistory(seed, 500 * (seed % 6));
  },
  120_000,
);
