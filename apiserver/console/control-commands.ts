// Orders: what viewers ask of the members, all of them together: a held write makes every member patient, and one that is held
// before the followers answer needs its leader to park their answers first. One write is held at a time: of two viewers with
// opposite wishes the later one counts, and both see what is so.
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
  /** Gate -> whose next write it is shut for. */
  readonly #armed = new Map<Gate, string>();
  #leader: string | undefined;
  /** Held now: request -> the member that has it, and where. */
  readonly #held = new Map<string, { readonly member: string; readonly gate: Gate }>();
  /** The leader that does not hear the others, and the write for which that is so, with the member that was asked for it. */
  #parked: { readonly by: string; readonly id: string; readonly member: string } | undefined;
  /** Cut off, or with a slow disk. */
  readonly #obstructed = new Set<string>();
  /** Unknown: it runs. */
  /** Whom the last fault hit, by what it was called in the order. */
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

  /** A write waits until somebody lets it go. */
  get isHolding(): boolean {
    return this.#held.size > 0 || this.#parked !== undefined;
  }

  /** Members that are not as they should be, for who comes later. */
  get troubles(): readonly Fact[] {
    const at = this.#now();
    return [...this.#states]
      .filter(([, state]) => state !== 'runs')
      .map(([member, state]) => ({ type: 'state', at, member, state }));
  }

  /** Nobody looks any more: the next write would wait for nobody. */
  disarmAll(): void {
    for (const gate of this.armed) this.#disarm(gate);
  }

  /** Every fact passes here before it is told. */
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
        // Its client may have gone.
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
        throw new OrderRefused('this is asked of the store');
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

  /** A process that is new knows of no orders; what one held that is gone is held no more. */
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

  /** Nobody waits for what it holds. */
  #isStill(member: string): boolean {
    return ['gone', 'paused', 'starts'].includes(this.#states.get(member) ?? 'runs');
  }

  #heldAt(id: string, member: string, gate: Gate): void {
    if (gate !== 'followers') {
      this.#held.set(id, { member, gate });
      this.#letWait();
      return;
    }
    // It waits in the queue: from now on the leader hears no answers, then it may go.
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
    else throw new OrderRefused('this request is not held (any more)');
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
    if (link === undefined) throw new OrderRefused(`there is no member ${member}`);
    return link;
  }

  /** A member's name, or what it is now. */
  #called(member: string): string {
    if (member === 'leader' && this.#leader !== undefined) return this.#leader;
    if (member !== 'follower') return member;
    const isThere = (name: string): boolean =>
      name !== this.#leader && (this.#states.get(name) ?? 'runs') === 'runs';
    return [...this.#links.keys()].reverse().find(isThere) ?? member;
  }

  /** After the leader was killed, "leader" is the one that led then. */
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
    // A process that was gone tells itself when it runs.
    if (this.#obstructed.delete(member)) this.#state(member, 'runs');
    this.#processes?.start(member);
  }

  get processes(): Processes {
    if (this.#processes === undefined)
      throw new OrderRefused('this page runs in the server: it cannot stop itself');
    return this.#processes;
  }

  #state(member: string, state: MemberState): void {
    const fact = { type: 'state', at: this.#now(), member, state } as const;
    this.hear(fact);
    this.#tell(fact);
  }
}
