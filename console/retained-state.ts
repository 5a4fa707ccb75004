// Retains the events that still matter after they are evicted from the event buffer: each member's
// status, the settings that lessons change, and open requests such as watches and paused writes. A
// viewer that connects later needs them to interpret newer events.
import type { ConsoleEvent } from './events.ts';

/** The maximum number of open requests to retain. Long-running requests are rare. */
const maxRequests = 1_000;
/** Limits the events of a request that is retried many times. */
const maxEventsPerRequest = 20;

type RequestEvent = Extract<ConsoleEvent, { id: string; type: 'request' | RequestEventType }>;
type RequestEventType = 'user' | 'passed' | 'txn' | 'held' | 'released' | 'response';

/** Names an event that turns a setting or a fault on or off (see lessons/cluster-state.ts). */
function settingChangeOf(event: ConsoleEvent): string | undefined {
  switch (event.type) {
    case 'executed': {
      const { details } = event;
      const isHealOfAll = details.type === 'heal' && details.member === 'all';
      return isHealOfAll || ['controllers', 'stall', 'lag'].includes(details.type)
        ? details.type
        : undefined;
    }
    case 'storage':
      return ['limit-space', 'start-encryption', 'stop-encryption'].find(
        (it) => it === event.action,
      );
    case 'maintained':
      return event.task === 'disarm' ? event.task : undefined;
    case 'response':
      // Only a failed write shows that the space alarm is active.
      return event.code === 500 ? 'internal-error' : undefined;
    default:
      return undefined;
  }
}

export class RetainedState {
  /** The latest event of each type that describes a member or the links. */
  readonly #members = new Map<string, ConsoleEvent>();
  /** The latest event of each kind that `settingChangeOf` names. */
  readonly #settings = new Map<string, ConsoleEvent>();
  /** The events of each open request, in arrival order. */
  readonly #requests = new Map<string, RequestEvent[]>();

  /** The retained events in chronological order, which the UI expects. */
  get events(): readonly ConsoleEvent[] {
    const ofRequests = [...this.#requests.values()].flat();
    // A response can be in two of the maps.
    const all = new Set([...this.#members.values(), ...ofRequests, ...this.#settings.values()]);
    return [...all].sort((one, other) => one.at - other.at);
  }

  /** Processes evicted events, which must be in order. */
  retain(events: readonly ConsoleEvent[]): void {
    for (const event of events) this.#retainEvent(event);
  }

  clear(): void {
    this.#members.clear();
    this.#settings.clear();
    this.#requests.clear();
  }

  #retainEvent(event: ConsoleEvent): void {
    const change = settingChangeOf(event);
    if (change !== undefined) this.#settings.set(change, event);
    switch (event.type) {
      case 'status':
      case 'raft':
      case 'links':
      case 'membership':
        this.#members.set(`${event.type} ${event.member}`, event);
        return;
      case 'state':
        this.#members.set(`state ${event.member}`, event);
        if (event.state === 'down') this.#dropRequestsOf(event.member);
        return;
      case 'request':
        if (this.#requests.size < maxRequests) this.#requests.set(event.id, [event]);
        return;
      case 'user':
      case 'passed':
      case 'txn':
      case 'held':
      case 'released':
      case 'response': {
        const known = this.#requests.get(event.id);
        if (known && known.length < maxEventsPerRequest) known.push(event);
        return;
      }
      case 'ended':
        this.#requests.delete(event.id);
        return;
      default:
    }
  }

  /** Drops the requests of a dead member, which could not report that they ended. */
  #dropRequestsOf(member: string): void {
    for (const [id, [request]] of this.#requests)
      if (request?.member === member) this.#requests.delete(id);
  }
}
