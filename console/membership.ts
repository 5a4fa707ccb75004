// Follows the member list of a cluster for learning, which the user can change with etcdctl. The
// supervisor has a fixed set of processes, so a replacement takes the name and the peer URL of the
// member that was removed.
import { sleep, type Clock } from '../runtime/time/clock.ts';
import type { ConsoleEvent, ListedMember } from './events.ts';
import type { MemberLink, MemberProcesses, MembershipChange } from './member-link.ts';

interface MembershipDeps {
  readonly links: readonly MemberLink[];
  readonly processes?: MemberProcesses | undefined;
  readonly clock: Clock;
}

const retryDelayMs = 500;
const maxRepairMs = 60_000;
/** A member that has removed itself still has to answer that request. */
const stopDelayMs = 1000;

export class Membership {
  readonly #deps: MembershipDeps;
  /** Empty until a member has reported it. */
  members: readonly ListedMember[] = [];
  #applied = 0;
  /** The removed members whose old process may still run. */
  readonly #stopping = new Set<string>();
  #leader: string | undefined;
  /** A new member's store is erased only once, because it may have acknowledged entries since. */
  readonly #joinedIds = new Set<string>();
  #repair: Promise<void> | undefined;

  constructor(deps: MembershipDeps) {
    this.#deps = deps;
  }

  /** True if the list has not been changed, or has been repaired. */
  get isWhole(): boolean {
    return this.#nextRepair() === undefined;
  }

  /** Returns false for a member list that is older than the known one. */
  handleEvent(event: ConsoleEvent): boolean {
    if (event.type === 'status' && event.role === 'leader') this.#leader = event.member;
    if (event.type !== 'membership') return true;
    if (event.applied < this.#applied) return false;
    const removed = this.members.filter(({ id }) => !event.members.some((each) => each.id === id));
    const isRestored = this.#applied === 0;
    this.#applied = event.applied;
    this.members = event.members;
    if (!isRestored) for (const { name } of removed) this.#stopSoon(name);
    return true;
  }

  /** Restored members form a new cluster, whose log starts again. */
  onDataReplaced(): void {
    this.#applied = 0;
    this.#stopping.clear();
  }

  isRemoved(name: string): boolean {
    const isSupervised = this.#deps.links.some((link) => link.name === name);
    return isSupervised && this.members.length > 0 && this.#find(name) === undefined;
  }

  /** Starts a member in the way that its entry in the list requires. */
  start(name: string): void {
    const { processes } = this.#deps;
    const member = this.#find(name);
    if (this.isRemoved(name)) return;
    if (member?.hasStarted === false && !this.#joinedIds.has(member.id)) {
      this.#joinedIds.add(member.id);
      this.#stopping.delete(name);
      processes?.join(name, this.members);
    } else processes?.start(name);
  }

  /** Makes each process a voter again, one at a time. `isWhole` then tells whether that worked. */
  repair(): Promise<void> {
    return (this.#repair ??= this.#runRepairs().finally(() => (this.#repair = undefined)));
  }

  async #runRepairs(): Promise<void> {
    const { clock, links } = this.#deps;
    const deadlineMs = clock.monotonic() + maxRepairMs;
    while (clock.monotonic() < deadlineMs) {
      const change = this.#nextRepair();
      if (change === undefined) return;
      if (change.type === 'start') this.start(change.name);
      else
        links
          .find(({ name }) => name === this.#leader)
          ?.sendCommand({ type: 'membership', change });
      await sleep(clock, retryDelayMs);
    }
  }

  #nextRepair(): MembershipChange | { type: 'start'; name: string } | undefined {
    const { links, processes } = this.#deps;
    if (processes === undefined) return undefined;
    for (const { id, name, hasStarted, isLearner } of this.members) {
      const isSupervised = links.some((link) => link.name === name);
      if (!hasStarted) return isSupervised ? { type: 'start', name } : { type: 'remove', id };
      if (isLearner && isSupervised) return { type: 'promote', id };
    }
    const removed = links.find(({ name }) => this.isRemoved(name));
    return removed && { type: 'add-learner', peerUrl: processes.peerUrlOf(removed.name) };
  }

  /** A member that is paused or cut off would not learn of its removal. */
  #stopSoon(name: string): void {
    const { clock, processes } = this.#deps;
    this.#stopping.add(name);
    clock.after(stopDelayMs, () => {
      if (this.#stopping.delete(name)) processes?.kill(name);
    });
  }

  #find(name: string): ListedMember | undefined {
    return this.members.find((member) => member.name === name);
  }
}
