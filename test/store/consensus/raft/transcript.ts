// Runs transcripts/*.txt. A transcript is a sequence of blocks, each with comments (#), commands, a
// line of dashes, the expected output and a blank line.
//
// The election timeout is 15 ticks, the leader lease 10 and the heartbeat interval 2. This file adds
// the following commands to those of console/lab/transcript-cluster.ts:
//
//   members 3 [learners=4] [window=2] [append-bytes=100] [uncommitted-bytes=50]
//   campaign 1, propose 1 text [times], propose-bytes 1 size [times], read 1 id
//   conf 1 add-voter|add-learner|remove 4, transfer 1 2
//   join 4                 Start a new, empty member.
//   elect 1                Elect member 1 and stabilize, printing only the result.
//   compact 1 index        Checkpoint, and compact the log up to the index.
//   status, log 1, progress 1, pool

import { membershipText, entryText, messageText, readyLines } from './transcript-text.ts';
import { MemoryDisk, defaultSettings } from '../../../../console/lab/member.ts';
import { TranscriptCluster } from '../../../../console/lab/transcript-cluster.ts';
import type { ConfChange, MemberId } from '../../../../store/consensus/raft/message.ts';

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
  const cluster = new PrintingCluster();
  return parseTranscript(text)
    .map(({ lines, commands }) => {
      if (commands.length === 0) return lines.join('\n');
      const output = commands.flatMap((command) => cluster.run(command));
      return [...lines, rule, ...(output.length > 0 ? output : ['ok'])].join('\n');
    })
    .join('\n\n')
    .concat('\n');
}

class PrintingCluster {
  private cluster: TranscriptCluster;
  private output: string[] = [];

  run(line: string): string[] {
    const [command = '', ...args] = line.split(/\s+/);
    this.output = [];
    if (command === 'members') this.create(args);
    else if (command === 'join') this.cluster.start(BigInt(args[0]), new MemoryDisk());
    else if (command === 'elect') this.elect(BigInt(args[0]));
    else if (!this.input(command, args) && !this.show(command, args)) this.cluster.run(line);
    return this.output;
  }

  private input(command: string, args: readonly string[]): boolean {
    const [first = '', second = '', third = ''] = args;
    if (!/^\d+$/.test(first) || !this.cluster.isRunning(BigInt(first))) return false;
    const id = BigInt(first);
    const { raft } = this.cluster.member(id);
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
        this.cluster.member(id).saveCheckpoint();
        this.cluster.member(id).disk.compact(Number(second));
        break;
      default:
        return false;
    }
    this.cluster.settle(id);
    return true;
  }

  private show(command: string, [first = '']: readonly string[]): boolean {
    switch (command) {
      case 'status':
        for (const { raft } of this.cluster.running)
          this.output.push(
            `${String(raft.id)}: ${raft.role} term=${String(raft.term)} leader=${String(raft.leader)} ` +
              `commit=${String(raft.commit)} last=${String(raft.lastIndex)} ${membershipText(raft.membership)}`,
          );
        return true;
      case 'log': {
        const { disk } = this.cluster.member(BigInt(first));
        const entries = disk.entries(disk.firstIndex, disk.lastIndex + 1, Number.MAX_SAFE_INTEGER);
        this.output.push(`${first}: [${entries.map(entryText).join(', ')}]`);
        return true;
      }
      case 'progress':
        for (const p of this.cluster.member(BigInt(first)).raft.progress())
          this.output.push(
            `${String(p.member)}: ${p.state}${p.paused ? ' paused' : ''}${p.recentActive ? '' : ' inactive'} ` +
              `match=${String(p.match)} next=${String(p.next)} inflight=${String(p.inflight)}`,
          );
        return true;
      case 'pool':
        for (const { message } of this.cluster.pool) this.output.push(messageText(message));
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
    const settings = {
      ...defaultSettings,
      maxInflightMessages: Number(option('window') ?? defaultSettings.maxInflightMessages),
      maxAppendBytes: Number(option('append-bytes') ?? defaultSettings.maxAppendBytes),
      maxUncommittedBytes: Number(
        option('uncommitted-bytes') ?? defaultSettings.maxUncommittedBytes,
      ),
    };
    this.cluster = new TranscriptCluster(settings, {
      onReady: ({ raft }, ready) => {
        for (const line of readyLines(ready)) this.output.push(`${String(raft.id)}: ${line}`);
      },
      onLost: (message) => this.output.push(`lost ${messageText(message)}`),
      aroundDelivery: (_message, deliver) => deliver(),
    });
    for (const id of [...voters, ...learners])
      this.cluster.start(id, new MemoryDisk({ voters, learners }));
  }

  private elect(id: MemberId): void {
    for (const { raft } of this.cluster.running) {
      if (raft.id === id) continue;
      for (let i = 0; i < defaultSettings.electionTicks; i++) raft.tick();
      this.cluster.settle(raft.id);
    }
    this.cluster.member(id).raft.campaign();
    this.cluster.settle(id);
    this.cluster.run('stabilize');
    const { role, term } = this.cluster.member(id).raft;
    this.output = [`${String(id)}: ${role} term=${String(term)}`];
  }
}

function confChange(type: string, member: string): ConfChange {
  if (type !== 'add-voter' && type !== 'add-learner' && type !== 'remove')
    throw new Error(`unknown membership change: ${type}`);
  return { type, member: BigInt(member), context: new Uint8Array(0) };
}
