// Recorder: turns the marks of one server's trace into facts, while somebody follows: for the page, where an eye must keep up
// (request-sampler.ts), or for a program that chooses the requests it wants. Read next: events.ts.
import { parseRequestInfo, type RequestInfo } from '../http/filters/request-info.js';
import type { Clock, Marked, Obstacles, StoreNode, Trace } from '../../store/index.js';
import { mastersGroup } from '../apimachinery/user-info.js';
import { Gathered } from './event-batcher.js';
import { Pace } from './request-sampler.js';
import { followPulse } from './member-status.js';
import { askOf, filledFields } from './request-details.js';
import type { Fact, Station } from './events.js';

/** The parts of a running server that are looked at. */
export interface Recorded {
  /** As the page calls this member. */
  readonly name: string;
  readonly clock: Clock;
  readonly trace: Trace;
  /** Undefined: the store is an etcd elsewhere. */
  readonly node: StoreNode | undefined;
  readonly obstacles: Obstacles | undefined;
  /** How members are called that the trace knows by their ids. */
  readonly nameOf: (member: bigint) => string;
}

/** Facts without what all facts of a member have in common. */
type Said = Fact extends infer Each
  ? Each extends Fact
    ? Omit<Each, 'at' | 'member'>
    : never
  : never;

type Received = Extract<Marked, { mark: 'received' }>;

interface Followed extends Pick<Received, 'method' | 'parent'> {
  /** What was filled in is told, too: that takes longer than all the rest. */
  readonly isRead: boolean;
  sent?: { readonly body: Uint8Array; readonly contentType: string };
}

/** Passed stages of the pipeline -> the station that is left then. */
const stationOfStage: Readonly<Record<string, Station>> = { authorization: 'permission' };

/** Whose requests go on with the client's trace, as in kube-apiserver: anybody else could choose what is recorded. */
const tracingGroups: readonly string[] = [mastersGroup, 'system:monitoring'];

export class Recorder {
  readonly #recorded: Recorded;
  readonly #gathered: Gathered;
  readonly #stops: (() => void)[] = [];
  /** From the cluster's monotonic clock to the epoch. */
  readonly #epochMs: number;
  readonly #followed = new Map<string, Followed>();
  /** Undefined: it is for people. */
  readonly #choose: ((received: Received) => boolean) | undefined;
  readonly #pace = new Pace((rate, atMs) => {
    this.#say({ type: 'rate', ...rate }, atMs);
  });

  /** Begins at once. `choose`: the requests that a program wants; it is told neither fields nor how the member stands. */
  constructor(
    recorded: Recorded,
    tell: (facts: readonly Fact[]) => void,
    choose?: (received: Received) => boolean,
  ) {
    this.#recorded = recorded;
    this.#gathered = new Gathered(recorded.clock, tell);
    this.#choose = choose;
    const { clock, trace, obstacles, node } = recorded;
    this.#epochMs = clock.now() - clock.monotonic();
    this.#stops.push(trace.listen((marked) => this.#hear(marked)));
    if (obstacles)
      this.#stops.push(
        obstacles.listen({
          held: ({ id, gate }) => {
            this.#say({ type: 'held', id, gate });
          },
          released: ({ id, gate }) => {
            this.#say({ type: 'released', id, gate });
          },
        }),
      );
    if (node && choose === undefined)
      this.#stops.push(
        followPulse(node, clock, (pulse) => {
          this.#say(pulse);
        }),
      );
  }

  /** What was gathered is told first. */
  stop(): void {
    const isRunning = this.#stops.length > 0;
    for (const stop of this.#stops.splice(0)) stop();
    this.#followed.clear();
    if (isRunning) this.#gathered.tellAll();
  }

  #say(said: Said, atMs = this.#recorded.clock.monotonic()): void {
    // as: the compiler does not put the two halves of a union's member together again.
    const fact = { ...said, member: this.#recorded.name, at: this.#epochMs + atMs } as Fact;
    this.#gathered.add(fact);
  }

  /** False: a request that is not followed. */
  #hear(marked: Marked): boolean {
    if (marked.mark === 'received') return this.#received(marked);
    if ('id' in marked) {
      const followed = this.#followed.get(marked.id);
      if (followed) this.#heardOf(followed, marked);
    } else if (this.#choose === undefined || this.#followed.size > 0) this.#heardOfAll(marked);
    return true;
  }

  /** What happens to many requests at once. */
  #heardOfAll(marked: Exclude<Marked, { id: string }>): void {
    const { atMs } = marked;
    switch (marked.mark) {
      case 'logged': {
        const { index, term, bytes } = marked;
        const ids = marked.ids.filter((id) => this.#followed.has(id));
        this.#say({ type: 'entry', index, term, bytes, ids }, atMs);
        return;
      }
      case 'saved': {
        const by = this.#recorded.nameOf(marked.member);
        this.#say({ type: 'saved', index: marked.index, by }, atMs);
        return;
      }
      case 'committed':
        this.#say({ type: 'committed', index: marked.index }, atMs);
        return;
      case 'entered':
        this.#say({ type: 'applied', index: marked.index, revision: marked.revision }, atMs);
        return;
      case 'copied':
        this.#say({ type: 'copied', revision: marked.revision }, atMs);
        return;
      case 'watched': {
        const { revision, ids, watchers } = marked;
        if (watchers > 0)
          this.#say({ type: 'told', revision, ids, more: watchers - ids.length }, atMs);
      }
    }
  }

  #received(marked: Received): boolean {
    const { id, method, path, search, userAgent, parent, atMs } = marked;
    if (!(this.#choose?.(marked) ?? this.#pace.follows(marked))) return false;
    const info = infoOf(method, path, search);
    const { verb } = info;
    const isRead = this.#choose === undefined && this.#pace.canBeRead(userAgent);
    this.#followed.set(id, { method, isRead, ...(parent && { parent }) });
    const about =
      info.type === 'resource'
        ? { plural: info.plural, namespace: info.namespace, name: info.name }
        : { plural: '', namespace: '', name: '' };
    const query = search === '' ? '' : `?${search}`;
    this.#say(
      { type: 'request', id, method, path: path + query, agent: userAgent, verb, ...about },
      atMs,
    );
    return true;
  }

  #heardOf(followed: Followed, marked: Exclude<Extract<Marked, { id: string }>, Received>): void {
    const { id, atMs } = marked;
    switch (marked.mark) {
      case 'passed': {
        if (marked.name === 'authentication') this.#knowsUser(id, followed, marked);
        const station = stationOfStage[marked.name];
        if (station) this.#say({ type: 'passed', id, station }, atMs);
        return;
      }
      case 'sent':
        followed.sent = marked;
        return;
      case 'filled':
        this.#say({ type: 'passed', id, station: 'admission' }, atMs);
        return;
      case 'checked':
        this.#say({ type: 'passed', id, station: 'rules' }, atMs);
        return;
      case 'asked': {
        const ask = askOf(marked.txn);
        if (ask === undefined) return;
        if (followed.isRead) {
          const changes = filledFields(followed.method, followed.sent, ask.value);
          if (changes.length > 0) this.#say({ type: 'filled', id, changes }, atMs);
        }
        this.#say({ type: 'asks', id, ...ask.told }, atMs);
        return;
      }
      case 'answered': {
        const { code, message } = marked;
        this.#say({ type: 'answered', id, code, ...(message !== undefined && { message }) }, atMs);
        return;
      }
      case 'ended':
        this.#followed.delete(id);
        this.#say({ type: 'ended', id }, atMs);
        return;
      default:
    }
  }

  #knowsUser(
    id: string,
    { parent }: Followed,
    { user, atMs }: Extract<Marked, { mark: 'passed' }>,
  ): void {
    const isParent = user.groups.some((group) => tracingGroups.includes(group));
    const trace = parent && { ...parent, isParent };
    this.#say({ type: 'user', id, user: user.name, ...(trace && { trace }) }, atMs);
  }
}

/** What cannot be read is refused later; here it is a path like any other. */
function infoOf(method: string, path: string, search: string): RequestInfo {
  try {
    return parseRequestInfo(method, path, search);
  } catch {
    return { type: 'path', verb: method.toLowerCase(), path };
  }
}
