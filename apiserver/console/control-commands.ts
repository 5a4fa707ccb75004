// Executes the console's control commands and coordinates them across members. While a write is
// paused, request deadlines are suspended on all members. To pause a write before it is
// acknowledged, the leader first parks its followers' replies. Breakpoints are shared: the latest
// command wins, and all viewers see the same state.
import type { MemberLink } from './member-link.js';
import type { Processes } from './processes.js';
import type { Fact, Fault, Gate, Order } from './events.js';

type MemberState = Extract<Fact, { type: 'state' }>['state'];

export class OrderRefused extends Error {}

const slowDiskMs = 400;

export class Orders {
  readonly #links: ReadonlyMap<string, MemberLink>;
  readonly #processes: Processes | undefined;
  readonly #tell: (fact: Fact) => void;
  readonly #now: () => number;
  /** Maps each armed breakpoint to the client whose next write it pauses. */
  readonly #armed = new Map<Gate, string>();
  #leader: string | undefined;
  /** The paused requests by ID, with their member and breakpoint. */
  readonly #held = new Map<string, { readonly member: string; readonly gate: Gate }>();
  /**
   * Set while a leader (`by`) parks its followers' replies. It also names the paused request and
   * the member that received it.
   */
  #parked: { readonly by: string; readonly id: string; readonly member: string } | undefined;
  /** Members that are partitioned or have a slow disk. */
  readonly #obstructed = new Set<string>();
  /**
   * Maps the target of a fault command, such as "leader", to the member that it last resolved to.
   */
  readonly #struck = new Map<string, string>();
  readonly #states = new Map<string, MemberState>();

  constructor(
    links: readonly MemberLink[],
    processes: Processes | undefined,
    tell: (fact: Fact) => void,
    now: () => number,
  ) {
    this.#links = new Map(links.map((link) => [link.name, link]));
    this.#processes = processes;
    this.#tell = tell;
    this.#now = now;
  }

  get armed(): readonly Gate[] {
    return [...this.#armed.keys()];
  }

  /** True while a write is paused. */
  get isHolding(): boolean {
    return this.#held.size > 0 || this.#parked !== undefined;
  }

  /** State events for the unhealthy members, for viewers that connect later. */
  get troubles(): readonly Fact[] {
    const at = this.#now();
    return [...this.#states]
      .filter(([, state]) => state !== 'runs')
      .map(([member, state]) => ({ type: 'state', at, member, state }));
  }

  /** Clears all breakpoints. Called when no viewer is left to release a paused write. */
  disarmAll(): void {
    for (const gate of this.armed) this.#disarm(gate);
  }

  /** Updates the command state. Every member event passes through here before it is published. */
  hear(fact: Fact): void {
    switch (fact.type) {
      case 'pulse':
        if (fact.role === 'leads') this.#leader = fact.member;
        return;
      case 'held':
        this.#disarm(fact.gate);
        this.#heldAt(fact.id, fact.member, fact.gate);
        return;
      case 'state':
        this.#isNow(fact.member, fact.state);
        return;
      case 'released':
        this.#held.delete(fact.id);
        this.#letWait();
        return;
      case 'answered':
      case 'ended':
        // The client may have disconnected.
        if (this.#parked?.id === fact.id) this.#unpark();
        return;
      default:
    }
  }

  give(order: Order): void {
    switch (order.type) {
      case 'hold':
        this.#armed.set(order.gate, order.client);
        this.#all({ type: 'arm', gate: order.gate, client: order.client });
        this.#tellArmed();
        return;
      case 'unhold':
        this.#disarm(order.gate);
        return;
      case 'release':
        this.#release(order.id);
        return;
      case 'fault':
        this.#struck.set(order.member, this.#called(order.member));
        this.#fault(this.#called(order.member), order.fault);
        return;
      case 'mend':
        for (const member of order.member === 'all'
          ? this.#links.keys()
          : [this.#toMend(order.member)])
          this.#mend(member);
        return;
      case 'compact':
      case 'restore':
        throw new OrderRefused('this command must be sent to the store');
    }
  }

  #all(order: Parameters<MemberLink['order']>[0]): void {
    for (const link of this.#links.values()) link.order(order);
  }

  #disarm(gate: Gate): void {
    this.#armed.delete(gate);
    this.#all({ type: 'disarm', gate });
    this.#tellArmed();
  }

  #tellArmed(): void {
    const [client = ''] = [...this.#armed.values()].slice(-1);
    this.#tell({ type: 'armed', at: this.#now(), member: '', gates: this.armed, client });
  }

  /**
   * Handles a member's state change. Breakpoints are sent again to a restarted process, and the
   * paused writes of a dead member are dropped.
   */
  #isNow(member: string, state: MemberState): void {
    const isNew = state === 'runs' && this.#isStill(member);
    this.#states.set(member, state);

    if (state === 'gone') {
      for (const [id, held] of this.#held) if (held.member === member) this.#held.delete(id);
      if (this.#parked?.by === member || this.#parked?.member === member) this.#unpark();
    }
    if (isNew)
      for (const [gate, client] of this.#armed)
        this.#links.get(member)?.order({ type: 'arm', gate, client });
    this.#letWait();
  }

  /**
   * Returns true if the member's process is not running. Its paused writes do not suspend
   * deadlines.
   */
  #isStill(member: string): boolean {
    return ['gone', 'paused', 'starts'].includes(this.#states.get(member) ?? 'runs');
  }

  #heldAt(id: string, member: string, gate: Gate): void {
    if (gate !== 'followers') {
      this.#held.set(id, { member, gate });
      this.#letWait();
      return;
    }
    // The write is paused in the proposal queue. Park the followers' replies first, and then
    // release it.
    const by = this.#leader ?? member;
    this.#parked = { by, id, member };
    this.#links.get(by)?.order({ type: 'park', isParked: true });
    this.#letWait();
    this.#links.get(member)?.order({ type: 'release', id });
  }

  #release(id: string): void {
    const held = this.#held.get(id);
    if (held) this.#links.get(held.member)?.order({ type: 'release', id });
    else if (this.#parked !== undefined) this.#unpark();
    else throw new OrderRefused('this request is not paused');
  }

  #unpark(): void {
    const parked = this.#parked;
    this.#parked = undefined;
    if (parked) this.#links.get(parked.by)?.order({ type: 'park', isParked: false });
    this.#letWait();
  }

  #letWait(): void {
    const holders = [this.#parked?.by, ...[...this.#held.values()].map(({ member }) => member)];
    const isPatient = holders.some((member) => member !== undefined && !this.#isStill(member));
    this.#all({ type: 'wait', isPatient });
  }

  #linkOf(member: string): MemberLink {
    const link = this.#links.get(member);
    if (link === undefined) throw new OrderRefused(`member ${member} not found`);
    return link;
  }

  /** Resolves "leader" or "follower" to a member name. Other names are returned unchanged. */
  #called(member: string): string {
    if (member === 'leader' && this.#leader !== undefined) return this.#leader;
    if (member !== 'follower') return member;
    const isThere = (name: string): boolean =>
      name !== this.#leader && (this.#states.get(name) ?? 'runs') === 'runs';
    return [...this.#links.keys()].reverse().find(isThere) ?? member;
  }

  /**
   * Resolves the target of a heal command. After a fault, "leader" still means the member that was
   * hit.
   */
  #toMend(member: string): string {
    return this.#struck.get(member) ?? this.#called(member);
  }

  #fault(member: string, fault: Fault): void {
    const link = this.#linkOf(member);
    switch (fault) {
      case 'cut off':
        link.order({ type: 'cut', isCutOff: true });
        this.#obstructed.add(member);
        this.#state(member, fault);
        return;
      case 'slow disk':
        link.order({ type: 'slow', syncDelayMs: slowDiskMs });
        this.#obstructed.add(member);
        this.#state(member, fault);
        return;
      case 'kill':
        this.processes.kill(member);
        return;
      case 'pause':
        this.processes.pause(member);
    }
  }

  #mend(member: string): void {
    const link = this.#linkOf(member);
    link.order({ type: 'cut', isCutOff: false });
    link.order({ type: 'slow', syncDelayMs: 0 });
    // Process state changes are reported by the supervisor, so only injected faults are reported
    // here.
    if (this.#obstructed.delete(member)) this.#state(member, 'runs');
    this.#processes?.start(member);
  }

  get processes(): Processes {
    if (this.#processes === undefined)
      throw new OrderRefused(
        'the console runs inside the server process, which cannot stop itself',
      );
    return this.#processes;
  }

  #state(member: string, state: MemberState): void {
    const fact = { type: 'state', at: this.#now(), member, state } as const;
    this.hear(fact);
    this.#tell(fact);
  }
}
