// A cluster of the store's Raft cores in which nothing happens without a command. It adds these to
// the commands of transcript-cluster.ts:
//
//   timeout 1      Start an election as in the Raft paper, without a pre-vote.
//   heartbeat 1    Advance the leader's clock by one heartbeat interval.
//   write 1        Give the leader the next of the writes x=1, x=2 …
//   tick           Advance all clocks by one tick.
//   wait           Advance all clocks until a member sends a message.
//   separate 1     Put the member behind the partition, where it reaches only others that are there.
//   rejoin 1, heal Bring one member back from there; bring all back.
//   rule off|on    Switch the current-term rule (Raft §5.4.2).
import {
  noMember,
  type Entry,
  type MemberId,
  type Message,
} from '../../store/consensus/raft/message.ts';
import { CommitHistory } from './commit-history.ts';
import type { Experiment } from './experiments/experiment.ts';
import {
  majorityIndexOf,
  nameOf,
  toLabEntry,
  toLabMessage,
  toMemberState,
  type LabEvent,
  type LabMember,
  type LabState,
  type PendingMessage,
} from './lab-state.ts';
import { defaultSettings, MemoryDisk, type Member } from './member.ts';
import { matching, TranscriptCluster } from './transcript-cluster.ts';

const encoder = new TextEncoder();
const encodeWrite = (value: number): Uint8Array => encoder.encode(`x=${value}`);

/** A Lehmer generator with a fixed seed, so that a replay draws the same election timeouts. */
function createRandom(): () => number {
  const modulus = 2 ** 31 - 1;
  let state = 2014;
  return () => {
    state = (state * 48271) % modulus;
    return state / modulus;
  };
}

function createDisk(voters: readonly MemberId[], log: readonly number[], term: number): MemoryDisk {
  const disk = new MemoryDisk({ voters, learners: [] }, { index: 0, term: 0 });
  const entries = log.map((it, n): Entry => ({
    index: n + 1,
    term: it,
    type: 'normal',
    data: encodeWrite(it),
  }));
  disk.write({ entries, hardState: { term, vote: noMember, commit: 0 } }, new Map());
  return disk;
}

export class Lab {
  readonly #cluster: TranscriptCluster;
  readonly #ids: readonly MemberId[];
  readonly #history = new CommitHistory();
  readonly #grantedVotes: Message[] = [];
  readonly #cutOff = new Set<MemberId>();
  #lastValue: number;
  #isRuleOn = true;
  #wasRuleOff = false;
  /** Undefined until `startRecording`, because describing every message would slow a replay. */
  #events: LabEvent[] | undefined;

  constructor({ logs, term }: Pick<Experiment, 'logs' | 'term'>) {
    // The logs of the paper's figure 8 arise only if each append carries one entry.
    const settings = { ...defaultSettings, maxAppendBytes: 1, random: createRandom() };
    this.#cluster = new TranscriptCluster(settings, {
      onReady: ({ raft }, { apply }) => {
        for (const entry of apply) this.#history.recordApplied(raft, entry);
      },
      onLost: (message, cause) => {
        const isPartitioned = cause === 'unreachable' && this.#cluster.isRunning(message.to);
        this.#events?.push({
          type: isPartitioned ? 'partitioned' : cause,
          ...toLabMessage(message),
        });
      },
      aroundDelivery: this.#observeDelivery.bind(this),
    });
    this.#ids = logs.map((_, n) => BigInt(n + 1));
    this.#lastValue = Math.max(0, ...logs.flat());
    for (const [n, log] of logs.entries())
      this.#cluster.start(BigInt(n + 1), createDisk(this.#ids, log, term));
  }

  get isRuleOn(): boolean {
    return this.#isRuleOn;
  }

  get state(): LabState {
    return { members: this.listMembers(), messages: this.listMessages(), isRuleOn: this.#isRuleOn };
  }

  get events(): readonly LabEvent[] {
    return this.#events ?? [];
  }

  startRecording(): void {
    this.#events = [];
  }

  /** Lists the pending messages that match the selectors of `deliver`, or all of them. */
  listMessages(selectors: readonly string[] = []): PendingMessage[] {
    return this.#cluster.pool
      .filter(matching(selectors))
      .map(({ id, message }) => ({ id, ...toLabMessage(message) }));
  }

  listMembers(): LabMember[] {
    return this.#ids.map((id) => {
      const { raft, disk, state } = this.#cluster.member(id);
      const lastWrite = state.findLast(({ data }) => data.length > 0);
      const votes = this.#grantedVotes.filter(({ to, term }) => to === id && term === raft.term);
      return {
        ...toMemberState(raft),
        id,
        isRunning: this.#cluster.isRunning(id),
        isCutOff: this.#cutOff.has(id),
        entries: disk.entries(1, disk.lastIndex + 1, Infinity).map(toLabEntry),
        value: lastWrite && toLabEntry(lastWrite).content,
        ticksUntilTimeout: raft.electionTimer.timeoutTicks - raft.electionTimer.elapsedTicks,
        voteCount: 1 + votes.length,
      };
    });
  }

  findViolation(): string | undefined {
    return this.#history.findViolation(this.#ids.map((id) => this.#cluster.member(id)));
  }

  /** Returns true if a button or a link may run the command now. It accepts any string. */
  allows(command: string): boolean {
    const { pool, running } = this.#cluster;
    if (command === 'stabilize') return pool.length > 0;
    if (command === 'wait' || command === 'tick') return running.length > 0;
    if (command === 'heal') return this.#cutOff.size > 0;
    if (command === (this.#isRuleOn ? 'rule off' : 'rule on')) return true;
    if (/^(?:deliver|drop)(?:(?: m\d+){1,100}| \d?->\d)?$/.test(command))
      return pool.some(matching(command.split(' ').slice(1)));
    const [, verb, number = 0] = /^(\w+) (\d)$/.exec(command) ?? [];
    const id = BigInt(number);
    if (!this.#ids.includes(id)) return false;
    if (verb === (this.#cutOff.has(id) ? 'rejoin' : 'separate')) return true;
    if (!this.#cluster.isRunning(id)) return verb === 'restart';
    if (verb === 'crash') return true;
    const isLeader = this.#cluster.member(id).raft.role === 'leader';
    return isLeader ? verb === 'write' || verb === 'heartbeat' : verb === 'timeout';
  }

  /** Runs a command that `allows` accepts. */
  run(command: string): void {
    const [verb, argument = ''] = command.split(' ');
    const member = (): Member => this.#cluster.member(BigInt(argument));
    this.#events?.push({ type: 'command', command });
    switch (verb) {
      case 'timeout':
        this.#change(member(), ({ raft }) => {
          raft.forceElection();
        });
        break;
      case 'heartbeat':
        this.#tick(member(), defaultSettings.heartbeatTicks);
        break;
      case 'write':
        this.#change(member(), ({ raft }) => raft.propose(encodeWrite(++this.#lastValue)));
        break;
      case 'separate':
        this.#cutOff.add(BigInt(argument));
        this.#cutLinks();
        break;
      case 'rejoin':
        this.#cutOff.delete(BigInt(argument));
        this.#cutLinks();
        break;
      case 'heal':
        this.#cutOff.clear();
        this.#cutLinks();
        break;
      case 'tick':
        this.#tickAll();
        break;
      case 'wait':
        this.#waitForMessage();
        break;
      case 'rule':
        this.#isRuleOn = argument === 'on';
        this.#wasRuleOff = true;
        // A leader may already know that a majority has an entry of an earlier term.
        for (const each of this.#cluster.running) this.#change(each, () => undefined);
        break;
      default:
        this.#cluster.run(command);
    }
  }

  #waitForMessage(): void {
    const count = this.#cluster.pool.length;
    while (this.#cluster.pool.length === count) this.#tickAll();
  }

  /** Cuts exactly the links between the two sides of the partition. */
  #cutLinks(): void {
    this.#cluster.run('heal');
    const others = this.#ids.filter((id) => !this.#cutOff.has(id));
    for (const a of this.#cutOff)
      for (const b of others) this.#cluster.run(`cut ${a}->${b} ${b}->${a}`);
  }

  #tickAll(): void {
    for (const member of this.#cluster.running) this.#tick(member, 1);
  }

  #tick(member: Member, times: number): void {
    this.#change(member, ({ raft }) => {
      this.#cluster.tick(raft.id, times);
    });
  }

  /** Gives a member an input, performs the effects, and records the change of its state. */
  #change(member: Member, input: (member: Member) => void): void {
    const { raft } = member;
    const before = this.#events && toMemberState(raft);
    input(member);
    // This is the mistake that Raft §5.4.2 forbids: it counts replicas whatever the entry's term.
    // It reaches into the core's private state, so that the store needs no such option.
    if (!this.#isRuleOn && raft.role === 'leader') raft['core'].log.commitTo(majorityIndexOf(raft));
    this.#cluster.settle(raft.id);
    if (before) this.#events?.push({ type: 'changed', before, after: toMemberState(raft) });
  }

  #observeDelivery(message: Message, deliver: () => void): void {
    const member = this.#cluster.member(message.to);
    if (message.type === 'vote-reply' && message.granted) this.#grantedVotes.push(message);
    const eventCount = this.events.length;
    this.#events?.push({
      type: 'delivered',
      ...toLabMessage(message),
      receipt: { outcome: member.raft.judge(message), state: toMemberState(member.raft) },
    });
    try {
      this.#change(member, deliver);
    } catch (error) {
      // Several checks of the core rely on Leader Completeness. In the store, they are fatal too.
      if (!this.#wasRuleOff) throw error;
      this.#cluster.crash(message.to);
      // The verdict on the message did not come true, so this event takes its place.
      this.#events?.splice(eventCount, 1, { type: 'stopped', name: nameOf(message.to) });
    }
  }
}
