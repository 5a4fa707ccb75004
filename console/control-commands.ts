// Executes the console's control commands and coordinates them across members. While a write is
// paused, request deadlines are suspended on all members. To pause a write before it is
// acknowledged, the leader first parks its followers' replies. Breakpoints are shared: the latest
// command wins, and all viewers see the same state.
import { printable } from '../runtime/text/sanitize.ts';
import { encodeUtf8 } from '../runtime/text/utf8.ts';
import { summarizeValue } from './value-summary.ts';
import { CutLinks } from './cut-links.ts';
import type { MemberLink, MemberProcesses } from './member-link.ts';
import {
  breakpointNames,
  type Breakpoint,
  type ConsoleEvent,
  type ControlCommand,
  type Fault,
  type KeyCopy,
  type MemberState,
} from './events.ts';

export class ConsoleRequestError extends Error {}

type MemberCommand = Exclude<
  ControlCommand,
  {
    type:
      | 'compact'
      | 'restore'
      | 'link'
      | 'read'
      | 'bytes'
      | 'storage'
      | 'prepare-challenge'
      | 'challenge'
      | 'check'
      | 'await-recovery';
  }
>;

const slowDiskMs = 400;
const watchLagMs = 4000;
/** A stall is a lag that outlasts any lesson. Healing delivers the events at once. */
const watchStallMs = 60 * 60_000;
/** Longer than a command takes to reach a busy member, and shorter than an election timeout. */
const simultaneousVoteDelayMs = 600;

const faultConfirmations: Readonly<Record<Fault, string>> = {
  kill: 'Killed',
  pause: 'Paused',
  'cut off': 'Cut off',
  'slow disk': `Added ${slowDiskMs} ms to each disk write of`,
};

export class ControlCommands {
  readonly #links: ReadonlyMap<string, MemberLink>;
  readonly #processes: MemberProcesses | undefined;
  readonly #onEvent: (event: ConsoleEvent) => void;
  readonly #now: () => number;
  /** Maps each armed breakpoint to the client whose next write it pauses. */
  readonly #armed = new Map<Breakpoint, string>();
  #leader: string | undefined;
  readonly #roles = new Map<string, string>();
  #isLagging = false;
  #isQuotaLowered = false;
  /** The paused requests by ID, with their member and breakpoint. */
  readonly #held = new Map<string, { readonly member: string; readonly breakpoint: Breakpoint }>();
  /**
   * Set while a leader parks its followers' replies, which means that it does not process them. It
   * also names the paused request and the member that received it.
   */
  #parked: { readonly leader: string; readonly id: string; readonly member: string } | undefined;
  /** Members that are partitioned or have a slow disk. */
  readonly #faulted = new Set<string>();
  /**
   * Maps the target of a fault command, such as "leader", to the member that it last resolved to.
   */
  readonly #lastFaultTargets = new Map<string, string>();
  readonly #states = new Map<string, MemberState>();
  readonly #cutLinks: CutLinks;
  /** The cut-off or partition to make when a write reaches the `disk` breakpoint. */
  #cutOffAtWrite: MemberCommand | undefined;

  constructor(
    links: readonly MemberLink[],
    processes: MemberProcesses | undefined,
    onEvent: (event: ConsoleEvent) => void,
    now: () => number,
  ) {
    this.#links = new Map(links.map((link) => [link.name, link]));
    this.#processes = processes;
    this.#onEvent = onEvent;
    this.#now = now;
    this.#cutLinks = new CutLinks(links, (cut) => {
      onEvent({ type: 'links', at: now(), member: '', cut });
    });
  }

  /** The member that last reported that it leads. */
  get leader(): string | undefined {
    return this.#leader;
  }

  /** The members whose processes are running. */
  get runningMembers(): readonly string[] {
    return [...this.#links.keys()].filter((member) => !this.#isStopped(member));
  }

  get isQuotaLowered(): boolean {
    return this.#isQuotaLowered;
  }

  get armed(): readonly Breakpoint[] {
    return [...this.#armed.keys()];
  }

  /** True while a write is paused. */
  get hasPausedWrite(): boolean {
    return this.#held.size > 0 || this.#parked !== undefined;
  }

  /** Events for the unhealthy members and the cut links, for viewers that connect later. */
  get unhealthyStates(): readonly ConsoleEvent[] {
    const at = this.#now();
    const cut = this.#cutLinks.all;
    const states = [...this.#states]
      .filter(([, state]) => state !== 'running')
      .map(([member, state]): ConsoleEvent => ({ type: 'state', at, member, state }));
    return cut.length === 0 ? states : [...states, { type: 'links', at, member: '', cut }];
  }

  /** Describes the key in each member's own copy of the data, with one line for each member. */
  async readCopies(key: string): Promise<string> {
    const query = { key: encodeUtf8(key), linearizable: false };
    const readCopy = async (member: string): Promise<KeyCopy> => {
      const [kv] = (await this.processes.range(member, query)).kvs;
      const summary = kv ? printable(summarizeValue(kv.value)) : 'no such key';
      return { member, revision: kv?.modRevision ?? 0, summary };
    };
    const copies = await Promise.all(this.runningMembers.map(readCopy));
    this.#onEvent({ type: 'copies-read', at: this.#now(), member: '', copies });
    const describe = (member: string): string => {
      const { revision = 0, summary } = copies.find((copy) => copy.member === member) ?? {};
      const state = this.#states.get(member) ?? 'running';
      return [member, state, revision > 0 && `mod_revision ${revision}`, summary]
        .filter(Boolean)
        .join('  ');
    };
    return [...this.#links.keys()].map(describe).join('\n');
  }

  /** Sets the quota of all members until they are healed. 0 restores their own. */
  setQuota(quotaBytes: number): void {
    this.#isQuotaLowered = quotaBytes > 0;
    this.#broadcast({ type: 'quota', quotaBytes });
  }

  /** Clears all breakpoints. Called when no viewer is left to release a paused write. */
  disarmAll(): void {
    for (const breakpoint of this.armed) this.#disarm(breakpoint);
  }

  /** Updates the command state. Every member event passes through here before it is published. */
  handleEvent(event: ConsoleEvent): void {
    switch (event.type) {
      case 'status':
        this.#roles.set(event.member, event.role);
        if (event.role === 'leader') this.#leader = event.member;
        return;
      case 'held': {
        const cutOff = event.breakpoint === 'disk' ? this.#cutOffAtWrite : undefined;
        this.#disarm(event.breakpoint);
        this.#onWritePaused(event.id, event.member, event.breakpoint);
        if (cutOff === undefined) return;
        // A member gets its commands in order, so the write enters the log right after the cut.
        this.execute(cutOff);
        this.#release(event.id);
        return;
      }
      case 'state':
        this.#onMemberState(event.member, event.state);
        return;
      case 'released':
        this.#held.delete(event.id);
        this.#updateDeadlineSuspension();
        return;
      case 'response':
      case 'ended':
        // The client may have disconnected.
        if (this.#parked?.id === event.id) this.#unpark();
        return;
      default:
    }
  }

  /** Returns a one-line confirmation. */
  execute(command: MemberCommand): string {
    switch (command.type) {
      case 'hold': {
        const { breakpoint, client } = command;
        this.#armed.set(breakpoint, client);
        this.#broadcast({ type: 'arm', breakpoint, client });
        this.#publishBreakpoints();
        return `The next write from ${client} will be held before ${breakpointNames[breakpoint]}.`;
      }
      case 'unhold':
        this.#disarm(command.breakpoint);
        return 'Removed the breakpoint.';
      case 'release':
        this.#release(command.id);
        return 'Released the write.';
      case 'lag':
        this.#isLagging = true;
        this.#broadcast({ type: 'lag', ms: watchLagMs });
        return `Watch events now arrive ${watchLagMs / 1000} s late.`;
      case 'stall':
        this.#isLagging = true;
        this.#broadcast({ type: 'lag', ms: watchStallMs });
        return 'Watch events are now held until you heal the cluster.';
      case 'controllers':
        this.#broadcast(command);
        return `${command.isRunning ? 'Started' : 'Stopped'} the controllers, the scheduler and the kubelet.`;
      case 'fault': {
        const member = this.#resolveMember(command.member);
        const name = member === this.#leader ? `${member}, the leader` : member;
        this.#injectFault(member, command.fault);
        this.#lastFaultTargets.set(command.member, member);
        return `${faultConfirmations[command.fault]} ${name}.`;
      }
      case 'cut-off-at-write': {
        const { name } = this.#getLink(this.#resolveMember(command.member));
        this.execute({ type: 'hold', breakpoint: 'disk', client: 'kubectl' });
        this.#cutOffAtWrite = { type: 'fault', member: command.member, fault: 'cut off' };
        return `${command.member === 'leader' ? 'The leader' : name} will be cut off at the next write.`;
      }
      case 'time-out':
        return this.#timeOut(command.members);
      case 'cut-link':
      case 'heal-link':
        return this.#setLink(command.members, command.type === 'cut-link');
      case 'partition':
        return this.#partition(command.members);
      case 'partition-at-write':
        return this.#partitionAtWrite(command.members);
      case 'heal':
        return this.#healMembers(command.member);
    }
  }

  /** After a fault, "leader" still means the member that was hit. */
  resolveHealTarget(name: string): string {
    return this.#lastFaultTargets.get(name) ?? this.#resolveMember(name);
  }

  #healMembers(name: string): string {
    const target = this.resolveHealTarget(name);
    const members = name === 'all' ? [...this.#links.keys()] : [target];
    const unhealthy = members.filter(
      (member) => (this.#states.get(member) ?? 'running') !== 'running',
    );
    for (const member of members) this.#heal(member);
    if (this.#cutLinks.set(members, [...this.#links.keys()], false)) unhealthy.push('the links');
    // British English has no comma before "and", like the rest of the output.
    const list = new Intl.ListFormat('en-GB').format(unhealthy);
    const confirmations = unhealthy.length > 0 ? [`Healing ${list}.`] : [];
    if (name === 'all') confirmations.push(...this.#endClusterFaults());
    if (confirmations.length > 0) return confirmations.join(' ');
    return name === 'all' ? 'Nothing to heal.' : `Nothing to heal. ${target} has no fault.`;
  }

  /** Ends the faults that belong to no single member, and returns a confirmation for each. */
  #endClusterFaults(): string[] {
    const confirmations: string[] = [];
    if (this.#cutOffAtWrite !== undefined) {
      this.#disarm('disk');
      confirmations.push('Canceled the planned cut-off.');
    }
    if (this.#armed.size > 0) {
      this.disarmAll();
      confirmations.push('Removed the breakpoints.');
    }
    if (this.hasPausedWrite) {
      this.#release('');
      confirmations.push('Released the write.');
    }
    if (this.#isLagging) {
      this.#isLagging = false;
      this.#broadcast({ type: 'lag', ms: 0 });
      confirmations.push('Watch events arrive on time again.');
    }
    if (this.#isQuotaLowered) {
      this.setQuota(0);
      confirmations.push('Restored the quota.');
    }
    return confirmations;
  }

  #setLink(names: readonly string[], isCut: boolean): string {
    const [one, other, extra] = this.#resolveMembers(names);
    if (one === undefined || other === undefined || extra !== undefined)
      throw new ConsoleRequestError('a link joins two different members');
    this.#cutLinks.set([one], [other], isCut);
    return `${isCut ? 'Cut' : 'Healed'} the link between ${one} and ${other}.`;
  }

  #resolveSides(names: readonly string[]): [side: string[], others: string[]] {
    const side = this.#resolveMembers(names);
    const others = [...this.#links.keys()].filter((member) => !side.includes(member));
    if (side.length === 0 || others.length === 0)
      throw new ConsoleRequestError('a partition needs a member on each side');
    return [side, others];
  }

  #partitionAtWrite(names: readonly string[]): string {
    const [side, others] = this.#resolveSides(names);
    this.execute({ type: 'hold', breakpoint: 'disk', client: 'kubectl' });
    this.#cutOffAtWrite = { type: 'partition', members: side };
    return `The next write will separate ${side.join(', ')} from ${others.join(', ')}.`;
  }

  #partition(names: readonly string[]): string {
    const [side, others] = this.#resolveSides(names);
    this.#cutLinks.set(side, others, true);
    return `Separated ${side.join(', ')} from ${others.join(', ')}.`;
  }

  #timeOut(names: readonly string[]): string {
    const members = this.#resolveMembers(names);
    if (members.length === 0) throw new ConsoleRequestError('no follower is running');
    for (const member of members) {
      if (this.#isStopped(member)) throw new ConsoleRequestError(`${member} is not running`);
      if (this.#roles.get(member) === 'leader')
        throw new ConsoleRequestError(`${member} is the leader, which has no election timeout`);
    }
    const voteDelayMs = members.length > 1 ? simultaneousVoteDelayMs : 0;
    for (const member of members)
      this.#getLink(member).sendCommand({ type: 'time-out', voteDelayMs });
    return `Timed out ${members.join(', ')}.`;
  }

  #broadcast(command: Parameters<MemberLink['sendCommand']>[0]): void {
    for (const link of this.#links.values()) link.sendCommand(command);
  }

  #disarm(breakpoint: Breakpoint): void {
    this.#armed.delete(breakpoint);
    if (breakpoint === 'disk') this.#cutOffAtWrite = undefined;
    this.#broadcast({ type: 'disarm', breakpoint });
    this.#publishBreakpoints();
  }

  #publishBreakpoints(): void {
    const [client = ''] = [...this.#armed.values()].slice(-1);
    this.#onEvent({ type: 'armed', at: this.#now(), member: '', breakpoints: this.armed, client });
  }

  /**
   * Handles a member's state change. Breakpoints are sent again to a restarted process, and the
   * paused writes of a dead member are dropped.
   */
  #onMemberState(member: string, state: MemberState): void {
    const isRestarted = state === 'running' && this.#isStopped(member);
    this.#states.set(member, state);

    if (state === 'down') {
      for (const [id, held] of this.#held) if (held.member === member) this.#held.delete(id);
      if (this.#parked?.leader === member || this.#parked?.member === member) this.#unpark();
    }
    if (isRestarted)
      for (const [breakpoint, client] of this.#armed)
        this.#links.get(member)?.sendCommand({ type: 'arm', breakpoint, client });
    this.#updateDeadlineSuspension();
  }

  /**
   * Returns true if the member's process is not running. Its paused writes do not suspend
   * deadlines.
   */
  #isStopped(member: string): boolean {
    return ['down', 'paused', 'starting'].includes(this.#states.get(member) ?? 'running');
  }

  #onWritePaused(id: string, member: string, breakpoint: Breakpoint): void {
    if (breakpoint !== 'followers') {
      this.#held.set(id, { member, breakpoint });
      this.#updateDeadlineSuspension();
      return;
    }
    // The write is paused in the proposal queue. Park the followers' replies first, and then
    // release it.
    const leader = this.#leader ?? member;
    this.#parked = { leader, id, member };
    this.#links.get(leader)?.sendCommand({ type: 'park', isParked: true });
    this.#updateDeadlineSuspension();
    this.#links.get(member)?.sendCommand({ type: 'release', id });
  }

  /** Releases one paused write, or all of them if `id` is empty. */
  #release(id: string): void {
    const held = [...this.#held].filter(([each]) => id === '' || each === id);
    for (const [each, { member }] of held)
      this.#links.get(member)?.sendCommand({ type: 'release', id: each });
    if (held.length > 0) return;
    if (this.#parked === undefined)
      throw new ConsoleRequestError(id === '' ? 'no write is held' : 'this request is not paused');
    this.#unpark();
  }

  #unpark(): void {
    const parked = this.#parked;
    this.#parked = undefined;
    if (parked) this.#links.get(parked.leader)?.sendCommand({ type: 'park', isParked: false });
    this.#updateDeadlineSuspension();
  }

  #updateDeadlineSuspension(): void {
    const holders = [this.#parked?.leader, ...[...this.#held.values()].map(({ member }) => member)];
    const suspendsDeadlines = holders.some(
      (member) => member !== undefined && !this.#isStopped(member),
    );
    this.#broadcast({ type: 'wait', suspendsDeadlines });
  }

  #getLink(member: string): MemberLink {
    const link = this.#links.get(member);
    if (link === undefined) throw new ConsoleRequestError(`member ${member} not found`);
    return link;
  }

  /** Resolves "leader" or "follower" to a member name. Other names are returned unchanged. */
  #resolveMember(member: string, taken: readonly string[] = []): string {
    if (member === 'leader' && this.#leader !== undefined) return this.#leader;
    if (member !== 'follower') return member;
    const isRunningFollower = (name: string): boolean =>
      name !== this.#leader && (this.#states.get(name) ?? 'running') === 'running';
    const free = [...this.#links.keys()].filter((name) => !taken.includes(name));
    return free.findLast(isRunningFollower) ?? member;
  }

  /** Each "follower" stands for another member, and "followers" for all running ones. */
  #resolveMembers(names: readonly string[]): string[] {
    const members: string[] = [];
    for (const name of names) {
      if (name === 'followers')
        members.push(...this.runningMembers.filter((each) => this.#roles.get(each) !== 'leader'));
      else members.push(this.#getLink(this.#resolveMember(name, [...names, ...members])).name);
    }
    return [...new Set(members)];
  }

  #injectFault(member: string, fault: Fault): void {
    const link = this.#getLink(member);
    if (fault === 'kill' || fault === 'pause') {
      this.processes[fault](member);
      return;
    }
    if (fault === 'cut off') link.sendCommand({ type: 'cut', isPartitioned: true });
    else link.sendCommand({ type: 'slow', syncDelayMs: slowDiskMs });
    this.#faulted.add(member);
    this.#publishState(member, fault);
  }

  #heal(member: string): void {
    const link = this.#getLink(member);
    link.sendCommand({ type: 'cut', isPartitioned: false });
    link.sendCommand({ type: 'slow', syncDelayMs: 0 });
    // Process state changes are reported by the supervisor, so only injected faults are reported
    // here.
    if (this.#faulted.delete(member)) this.#publishState(member, 'running');
    this.#processes?.start(member);
  }

  get processes(): MemberProcesses {
    if (this.#processes === undefined)
      throw new ConsoleRequestError(
        'the console runs inside the server process, which cannot stop itself',
      );
    return this.#processes;
  }

  #publishState(member: string, state: MemberState): void {
    const event = { type: 'state', at: this.#now(), member, state } as const;
    this.handleEvent(event);
    this.#onEvent(event);
  }
}
