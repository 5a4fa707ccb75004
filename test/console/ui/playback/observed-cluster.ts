// A simulated cluster of real replicas whose reports reach a real scheduler, late and from skewed
// clocks. Independently of those reports, it keeps what each Raft core sent and received.
import type { ConsoleEvent, MemberState } from '../../../../console/events.ts';
import { Recorder } from '../../../../console/recorder.ts';
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import type { Message } from '../../../../store/consensus/raft/message.ts';
import type { Transport } from '../../../../store/consensus/transport.ts';
import { FaultInjector, Trace } from '../../../../store/index.ts';
import { faultInjectingTransport } from '../../../../store/member/fault-injecting-transport.ts';
import { Cluster } from '../../../store-simulation/cluster.ts';
import type { Process } from '../../../store-simulation/process.ts';
import { World } from '../../../store-simulation/world.ts';

const epochMs = 1_790_000_000_000;
export const nameOf = (id: bigint): string => `member-${id}`;

export interface Exchange {
  readonly direction: 'sent' | 'received';
  readonly message: Message;
  /** False if the member was killed before its report of this could arrive. */
  isReported: boolean;
  readonly atMs: number;
}

export class ObservedCluster {
  readonly scheduler = new PlaybackScheduler(new EventStore());
  readonly world: World;
  readonly cluster: Cluster;
  readonly faults = new Map<bigint, FaultInjector>();
  /** The messages that the cores really sent and received, in order. */
  readonly exchanges: Exchange[] = [];
  /** The time before which no report of a member arrives. */
  readonly silentUntilMs = new Map<bigint, number>();
  readonly #maxDelayMs: number;

  constructor(seed: number, members: number, maxDelayMs: number) {
    const world = (this.world = new World(seed));
    this.#maxDelayMs = maxDelayMs;
    this.cluster = new Cluster(world, {
      initialMembers: members,
      maxDrift: 0,
      syncMs: 2,
      decorate: (id, process, transport) => {
        const faultInjector = this.#observe(id, process);
        return {
          faultInjector,
          transport: this.#tap(faultInjectingTransport(transport, faultInjector), process),
        };
      },
    });
    const drawFrame = (): void => {
      this.scheduler.scheduleUpTo(epochMs + world.nowMs);
      world.schedule(50, drawFrame);
    };
    drawFrame();
    for (const id of this.cluster.initialMembers) this.setState(id, 'starting');
  }

  get leaderId(): bigint {
    return this.cluster.leader?.identity.memberId ?? 1n;
  }

  get followerIds(): bigint[] {
    return this.cluster.initialMembers.filter((id) => id !== this.leaderId);
  }

  runFor(ms: number): Promise<unknown> {
    return this.world.run(this.world.nowMs + ms);
  }

  write(member: bigint): void {
    const put = { type: 'put', key: Buffer.from('k'), value: Buffer.from('v') } as const;
    this.cluster
      .call(member, (store) => store.txn({ compare: [], success: [put], failure: [] }))
      .catch(() => undefined);
  }

  /** Cuts each link between these members and the others. */
  partition(side: readonly bigint[]): void {
    for (const [id, faults] of this.faults)
      faults.isLinkCut = (peer) => side.includes(id) !== side.includes(peer);
  }

  setState(id: bigint, state: MemberState): void {
    const machine = this.cluster.machines.get(id);
    if (state === 'down') {
      machine.kill();
      // A report waits for its batch, and then for the delay.
      const sinceMs = this.world.nowMs - this.#maxDelayMs - 50;
      for (const exchange of this.exchanges) {
        const { direction, message, atMs } = exchange;
        if (atMs > sinceMs && (direction === 'sent' ? message.from : message.to) === id)
          exchange.isReported = false;
      }
    } else if (state === 'starting') machine.start();
    else this.faults.get(id).isPartitioned = state === 'cut off';
    const at = epochMs + this.world.nowMs;
    this.scheduler.handleEvents([{ type: 'state', member: nameOf(id), state, at }]);
  }

  #tap(transport: Transport, process: Process): Transport {
    const keep = (direction: Exchange['direction'], messages: readonly Message[]): void => {
      if (!process.isAlive) return;
      for (const message of messages)
        this.exchanges.push({ direction, message, isReported: true, atMs: this.world.nowMs });
    };
    return {
      ...transport,
      send(messages) {
        keep('sent', messages);
        transport.send(messages);
      },
      start: (self, handlers) =>
        transport.start(self, {
          ...handlers,
          messages(messages) {
            keep('received', messages);
            handlers.messages(messages);
          },
        }),
    };
  }

  /** A member reports only once it is ready, with a clock that is off by up to 3 ms. */
  #observe(id: bigint, process: Process): FaultInjector {
    const { world } = this;
    const skewMs = world.random.between(-3, 3);
    const clock = { ...process.clock, now: () => epochMs + world.nowMs + skewMs };
    const faultInjector = new FaultInjector(clock);
    this.faults.set(id, faultInjector);
    let arrivesAtMs = 0;
    const report = (events: readonly ConsoleEvent[]): void => {
      const delayMs = world.random.chance(0.3) ? world.random.between(0, this.#maxDelayMs) : 0;
      arrivesAtMs = Math.max(
        arrivesAtMs + 0.001,
        world.nowMs + delayMs,
        this.silentUntilMs.get(id) ?? 0,
      );
      // A killed member loses the reports that it has not sent yet.
      process.later(arrivesAtMs - world.nowMs, () => {
        this.scheduler.handleEvents(events);
      });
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
      const knownMembers = this.cluster.initialMembers.map((each) => ({
        id: each,
        name: nameOf(each),
        peerUrls: [],
        isLearner: false,
      }));
      const node = { raftStatus, knownMembers, nameOf, header: () => ({ revision: 1 }) };
      this.setState(id, faultInjector.isPartitioned ? 'cut off' : 'running');
      const trace = new Trace(clock);
      new Recorder({ name: nameOf(id), clock, trace, node, faultInjector, nameOf }, report);
    });
    return faultInjector;
  }
}
