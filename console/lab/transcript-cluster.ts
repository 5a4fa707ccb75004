// Interprets the commands that the Raft lab shares with the transcripts of the Raft tests. Members
// 1, 2, 3 … send their messages into one pool. Saves finish immediately unless held.
//
//   deliver [SELECTOR …]   Deliver the pooled messages in the order sent, but not their replies.
//   drop [SELECTOR …]      Drop them. A selector is a link (2->1), a receiver (->1) or an ID (m7).
//   stabilize [1 2]        Deliver (between these members) until no messages remain.
//   tick 1 [times]         Advance the clock of member 1.
//   cut 1->2, cut 3, heal  Drop the messages of a link or a member; restore all links.
//   hold 1                 Delay the saves of member 1.
//   save 1, release 1      Finish its oldest save; finish all of them.
//   crash 1, restart 1     Lose unsaved data; start from disk.
import assert from 'node:assert/strict';
import type { MemberId, Message, Ready } from '../../store/consensus/raft/message.ts';
import { Member, type MemoryDisk, type Packet, type Settings } from './member.ts';

interface PooledPacket extends Packet {
  /** The messages are numbered `m1`, `m2` … in the order sent. */
  readonly id: string;
}

interface ClusterHooks {
  readonly onReady: (member: Member, ready: Ready) => void;
  readonly onLost: (message: Message, cause: 'dropped' | 'unreachable') => void;
  /** Must call `deliver`, which steps the receiver and performs the effects. */
  readonly aroundDelivery: (message: Message, deliver: () => void) => void;
}

type PacketFilter = (packet: PooledPacket) => boolean;

/** A follower that catches up needs at most two rounds of delivery for each entry. */
const maxRounds = 10_000;

const linkOf = ({ from, to }: Message): string => `${from}->${to}`;

/** Without a selector, the filter matches every packet. */
export const matching =
  (selectors: readonly string[]): PacketFilter =>
  ({ id, message }) =>
    selectors.length === 0 ||
    selectors.some((it) => (it.includes('->') ? linkOf(message).endsWith(it) : it === id));

export class TranscriptCluster {
  readonly #settings: Settings;
  readonly #hooks: ClusterHooks;
  readonly #members = new Map<MemberId, Member>();
  readonly #running = new Set<MemberId>();
  readonly #held = new Set<MemberId>();
  readonly #cuts = new Set<string>();
  #pool: PooledPacket[] = [];
  #sentCount = 0;

  constructor(settings: Settings, hooks: ClusterHooks) {
    this.#settings = settings;
    this.#hooks = hooks;
  }

  get pool(): readonly PooledPacket[] {
    return this.#pool;
  }

  /** The members that are up, in the order in which they started. */
  get running(): Member[] {
    return [...this.#running].map((id) => this.member(id));
  }

  isRunning(id: MemberId): boolean {
    return this.#running.has(id);
  }

  /** A member that is down has the state in which it crashed. */
  member(id: MemberId): Member {
    const member = this.#members.get(id);
    if (member === undefined) throw new Error(`there is no member ${id}`);
    return member;
  }

  run(line: string): void {
    const [command, ...args] = line.split(/\s+/);
    const id = (): MemberId => BigInt(args[0] ?? 0);
    switch (command) {
      case 'deliver':
        this.#deliver(matching(args));
        break;
      case 'drop':
        for (const { message } of this.#take(matching(args)))
          this.#hooks.onLost(message, 'dropped');
        break;
      case 'stabilize':
        this.#stabilize(args.map(BigInt));
        break;
      case 'tick':
        this.tick(id(), Number(args[1] ?? 1));
        break;
      case 'cut':
        for (const arg of args) this.#cuts.add(arg);
        break;
      case 'heal':
        this.#cuts.clear();
        break;
      case 'hold':
        this.#held.add(id());
        break;
      case 'save':
        this.#send(this.member(id()).finishSave());
        this.settle(id());
        break;
      case 'release':
        this.#held.delete(id());
        this.settle(id());
        break;
      case 'crash':
        this.crash(id());
        break;
      case 'restart':
        this.start(id(), this.member(id()).disk);
        break;
      default:
        throw new Error(`cannot run: ${line}`);
    }
  }

  start(id: MemberId, disk: MemoryDisk): void {
    const member = new Member(id, disk, this.#settings);
    member.onReady = (ready) => {
      this.#hooks.onReady(member, ready);
    };
    this.#members.set(id, member);
    this.#running.add(id);
    this.settle(id);
  }

  crash(id: MemberId): void {
    this.#running.delete(id);
    this.#held.delete(id);
  }

  tick(id: MemberId, times: number): void {
    for (let i = 0; i < times; i++) {
      this.member(id).raft.tick();
      this.settle(id);
    }
  }

  /** Performs all pending effects of one member. */
  settle(id: MemberId): void {
    assert(this.isRunning(id), 'a member that is down takes no input');
    const member = this.member(id);
    this.#send(member.collect());
    while (member.unsaved.length > 0 && !this.#held.has(id)) {
      this.#send(member.finishSave());
      this.#send(member.collect());
    }
  }

  #send(packets: readonly Packet[]): void {
    for (const packet of packets) this.#pool.push({ id: `m${++this.#sentCount}`, ...packet });
  }

  #take(isSelected: PacketFilter): PooledPacket[] {
    const taken: PooledPacket[] = [];
    const kept: PooledPacket[] = [];
    for (const packet of this.#pool) (isSelected(packet) ? taken : kept).push(packet);
    this.#pool = kept;
    return taken;
  }

  #isCut(message: Message): boolean {
    if (this.#cuts.size === 0) return false;
    return [linkOf(message), message.from, message.to].some((it) => this.#cuts.has(String(it)));
  }

  #deliver(isSelected: PacketFilter): void {
    for (const packet of this.#take(isSelected)) {
      const { message } = packet;
      if (this.isRunning(message.to) && !this.#isCut(message))
        this.#hooks.aroundDelivery(message, () => {
          this.member(message.to).receive(packet);
          this.settle(message.to);
        });
      else this.#hooks.onLost(message, 'unreachable');
      if (message.type === 'snapshot' && this.isRunning(message.from)) {
        this.member(message.from).raft.reportSnapshot(message.to);
        this.settle(message.from);
      }
    }
  }

  #stabilize(only: readonly MemberId[]): void {
    const isSelected: PacketFilter = ({ message }) =>
      only.length === 0 || (only.includes(message.from) && only.includes(message.to));
    for (let round = 0; this.#pool.some(isSelected); round++) {
      assert(round < maxRounds, 'without ticks, the members stop sending messages');
      this.#deliver(isSelected);
    }
  }
}
