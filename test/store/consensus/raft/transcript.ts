// Interprets transcripts/*.txt. A transcript is a sequence of blocks, each with comments (#),
// commands, a line of dashes, the expected output and a blank line.
//
// Members 1, 2, 3 … receive messages from one pool in the order sent. Saves finish immediately
// unless held. The election timeout is 15 ticks, the leader lease 10 and the heartbeat interval 2.
//
//   members 3 [learners=4] [window=2] [append-bytes=100] [uncommitted-bytes=50]
//   campaign 1, tick 1 [times], propose 1 text [times], propose-bytes 1 size [times], read 1 id
//   conf 1 add-voter|add-learner|remove 4, transfer 1 2
//   join 4                 Start a new, empty member.
//   deliver [2->1 …]       Deliver the pooled messages (in these directions), but not replies.
//   stabilize [1 2]        Deliver (between these members) until no messages remain.
//   cut 1->2, cut 3, mend  Drop the messages of a link or a member; restore all links.
//   drop                   Drop all pooled messages.
//   elect 1                Elect member 1 and stabilize, printing only the result.
//   hold 1                 Delay the saves of member 1.
//   save 1, release 1      Finish its oldest save; finish all of them.
//   crash 1, restart 1     Lose unsaved data; start from disk.
//   compact 1 index        Checkpoint, and compact the log up to the index.
//   status, log 1, progress 1, pool

import { membershipText, entryText, messageText, readyLines } from './transcript-text.js';
import { Member, MemoryDisk, defaultSettings } from './member.js';
import type { ConfChange, MemberId } from '../../../../store/consensus/raft/message.js';
import type { Packet, Settings } from './member.js';

export interface Block {
  readonly lines: readonly string[];
  readonly commands: readonly string[];
  readonly expected: string;
}

const rule = '----';

export function parseTranscript(text: string): Block[] {
  return text
    .split(/\n{2,}/)
    .map((block) => block.trimEnd())
    .filter((block) => block !== '')
    .map((block) => {
      const all = block.split('\n');
      const end = all.indexOf(rule);
      const lines = end < 0 ? all : all.slice(0, end);
      return {
        lines,
        commands: lines.filter((line) => line !== '' && !line.startsWith('#')),
        expected: end < 0 ? '' : all.slice(end + 1).join('\n'),
      };
    });
}

/** Runs a transcript and returns it with the actual outputs. */
export function runTranscript(text: string): string {
  const cluster = new TranscriptCluster();
  return parseTranscript(text)
    .map(({ lines, commands }) => {
      if (commands.length === 0) return lines.join('\n');
      const output = commands.flatMap((command) => cluster.run(command));
      return [...lines, rule, ...(output.length > 0 ? output : ['ok'])].join('\n');
    })
    .join('\n\n')
    .concat('\n');
}

class TranscriptCluster {
  private readonly members = new Map<MemberId, Member>();
  private readonly disks = new Map<MemberId, MemoryDisk>();
  private readonly held = new Set<MemberId>();
  private readonly cuts = new Set<string>();
  private pool: Packet[] = [];
  private settings: Settings = defaultSettings;
  private output: string[] = [];

  run(line: string): string[] {
    const [command = '', ...args] = line.split(/\s+/);
    this.output = [];
    if (!this.control(command, args) && !this.input(command, args) && !this.show(command, args))
      throw new Error(`unknown command: ${line}`);
    return this.output;
  }

  private control(command: string, args: readonly string[]): boolean {
    const id = BigInt(/^\d+$/.test(args[0] ?? '') ? (args[0] ?? 0) : 0);
    switch (command) {
      case 'members':
        this.create(args);
        return true;
      case 'join':
        this.start(id, new MemoryDisk());
        return true;
      case 'deliver':
        this.deliverOnce((packet) => args.length === 0 || args.includes(direction(packet)));
        return true;
      case 'stabilize':
        this.stabilize(args.map(BigInt));
        return true;
      case 'cut':
        for (const arg of args) this.cuts.add(arg);
        return true;
      case 'mend':
        this.cuts.clear();
        return true;
      case 'drop':
        for (const { message } of this.pool) this.output.push(`lost ${messageText(message)}`);
        this.pool = [];
        return true;
      case 'hold':
        this.held.add(id);
        return true;
      case 'save':
        this.pool.push(...this.member(id).finishSave());
        this.settle(id);
        return true;
      case 'elect':
        this.elect(id);
        return true;
      case 'release':
        this.held.delete(id);
        this.settle(id);
        return true;
      case 'crash':
        this.members.delete(id);
        this.held.delete(id);
        return true;
      case 'restart':
        this.start(id, this.disks.get(id)!);
        return true;
      default:
        return false;
    }
  }

  private input(command: string, args: readonly string[]): boolean {
    const [first = '', second = '', third = ''] = args;
    if (!/^\d+$/.test(first)) return false;
    const id = BigInt(first);
    const { raft } = this.member(id);
    const repeat = (times: string, step: () => void): void => {
      for (let i = 0; i < Number(times === '' ? 1 : times); i++) step();
    };
    const report = (outcome: string): void => {
      if (outcome !== 'accepted') this.output.push(`${first}: ${outcome}`);
    };
    switch (command) {
      case 'campaign':
        raft.campaign();
        break;
      case 'tick':
        repeat(second, () => {
          raft.tick();
          this.settle(id);
        });
        break;
      case 'propose':
        repeat(third, () => {
          report(raft.propose(new TextEncoder().encode(second)));
        });
        break;
      case 'propose-bytes':
        repeat(third, () => {
          report(raft.propose(new Uint8Array(Number(second))));
        });
        break;
      case 'read':
        raft.requestRead(BigInt(second));
        break;
      case 'conf':
        report(raft.proposeConfChange(confChange(second, third)));
        break;
      case 'transfer':
        raft.transferLeader(BigInt(second));
        break;
      case 'compact':
        this.member(id).saveCheckpoint();
        this.member(id).disk.compact(Number(second));
        break;
      default:
        return false;
    }
    this.settle(id);
    return true;
  }

  private show(command: string, [first = '']: readonly string[]): boolean {
    switch (command) {
      case 'status':
        for (const [id, { raft }] of this.members)
          this.output.push(
            `${String(id)}: ${raft.role} term=${String(raft.term)} leader=${String(raft.leader)} ` +
              `commit=${String(raft.commit)} last=${String(raft.lastIndex)} ${membershipText(raft.membership)}`,
          );
        return true;
      case 'log': {
        const { disk } = this.member(BigInt(first));
        const entries = disk.entries(disk.firstIndex, disk.lastIndex + 1, Number.MAX_SAFE_INTEGER);
        this.output.push(`${first}: [${entries.map(entryText).join(', ')}]`);
        return true;
      }
      case 'progress':
        for (const p of this.member(BigInt(first)).raft.progress())
          this.output.push(
            `${String(p.member)}: ${p.state}${p.paused ? ' paused' : ''}${p.recentActive ? '' : ' inactive'} ` +
              `match=${String(p.match)} next=${String(p.next)} inflight=${String(p.inflight)}`,
          );
        return true;
      case 'pool':
        for (const { message } of this.pool) this.output.push(messageText(message));
        return true;
      default:
        return false;
    }
  }

  private create(args: readonly string[]): void {
    const option = (name: string): string | undefined =>
      args.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1);
    const count = Number(args[0]);
    const learners = (option('learners')?.split(',') ?? []).map(BigInt);
    const voters = Array.from({ length: count - learners.length }, (_, i) => BigInt(i + 1));
    this.settings = {
      ...defaultSettings,
      maxInflightMessages: Number(option('window') ?? defaultSettings.maxInflightMessages),
      maxAppendBytes: Number(option('append-bytes') ?? defaultSettings.maxAppendBytes),
      maxUncommittedBytes: Number(
        option('uncommitted-bytes') ?? defaultSettings.maxUncommittedBytes,
      ),
    };
    for (const id of [...voters, ...learners]) this.start(id, new MemoryDisk({ voters, learners }));
  }

  private elect(id: MemberId): void {
    for (const [other, { raft }] of this.members) {
      if (other === id) continue;
      for (let i = 0; i < this.settings.electionTicks; i++) raft.tick();
      this.settle(other);
    }
    this.member(id).raft.campaign();
    this.settle(id);
    this.stabilize([]);
    const { role, term } = this.member(id).raft;
    this.output = [`${String(id)}: ${role} term=${String(term)}`];
  }

  private start(id: MemberId, disk: MemoryDisk): void {
    const member = new Member(id, disk, this.settings);
    member.onReady = (ready) => {
      for (const line of readyLines(ready)) this.output.push(`${String(id)}: ${line}`);
    };
    this.disks.set(id, disk);
    this.members.set(id, member);
    this.settle(id);
  }

  private member(id: MemberId): Member {
    const member = this.members.get(id);
    if (!member) throw new Error(`member ${String(id)} is not running`);
    return member;
  }

  /** Performs all pending effects of one member. */
  private settle(id: MemberId): void {
    const member = this.member(id);
    this.pool.push(...member.collect());
    while (member.unsaved.length > 0 && !this.held.has(id))
      this.pool.push(...member.finishSave(), ...member.collect());
  }

  private isCut({ message: { from, to } }: Packet): boolean {
    return [`${String(from)}->${String(to)}`, String(from), String(to)].some((arg) =>
      this.cuts.has(arg),
    );
  }

  private deliverOnce(isSelected: (packet: Packet) => boolean): void {
    const due = this.pool.filter(isSelected);
    this.pool = this.pool.filter((packet) => !isSelected(packet));
    for (const packet of due) {
      const { message } = packet;
      const target = this.members.get(message.to);
      const isLost = target === undefined || this.isCut(packet);
      if (isLost) this.output.push(`lost ${messageText(message)}`);
      else target.receive(packet);
      if (message.type === 'snapshot') {
        this.members.get(message.from)?.raft.reportSnapshot(message.to);
        if (this.members.has(message.from)) this.settle(message.from);
      }
      if (!isLost) this.settle(message.to);
    }
  }

  private stabilize(only: readonly MemberId[]): void {
    const isSelected = ({ message }: Packet): boolean =>
      only.length === 0 || (only.includes(message.from) && only.includes(message.to));
    for (let round = 0; this.pool.some(isSelected); round++) {
      if (round > 1000) throw new Error('does not stabilize');
      this.deliverOnce(isSelected);
    }
  }
}

function direction({ message }: Packet): string {
  return `${String(message.from)}->${String(message.to)}`;
}

function confChange(type: string, member: string): ConfChange {
  if (type !== 'add-voter' && type !== 'add-learner' && type !== 'remove')
    throw new Error(`unknown membership change: ${type}`);
  return { type, member: BigInt(member), context: new Uint8Array(0) };
}
