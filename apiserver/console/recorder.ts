// Converts one server's trace marks into console events. For the UI, requests are sampled at a rate
// that a viewer can follow. Trace exporters supply their own filter instead.
import { parseRequestInfo, type RequestInfo } from '../http/filters/request-info.js';
import type { Clock, Marked, Obstacles, StoreNode, Trace } from '../../store/index.js';
import { mastersGroup } from '../apimachinery/user-info.js';
import { Gathered } from './event-batcher.js';
import { Pace } from './request-sampler.js';
import { followPulse } from './member-status.js';
import { askOf, filledFields } from './request-details.js';
import type { Fact, Station } from './events.js';

/** The components of a running server that the recorder observes. */
export interface Recorded {
  /** The member name that the console displays. */
  readonly name: string;
  readonly clock: Clock;
  readonly trace: Trace;
  /** Undefined if the store is an external etcd. */
  readonly node: StoreNode | undefined;
  readonly obstacles: Obstacles | undefined;
  /** Returns the name of the member with this ID. */
  readonly nameOf: (member: bigint) => string;
}

/** An event without the fields that are common to all events. */
type Said = Fact extends infer Each
  ? Each extends Fact
    ? Omit<Each, 'at' | 'member'>
    : never
  : never;

type Received = Extract<Marked, { mark: 'received' }>;

interface Followed extends Pick<Received, 'method' | 'parent'> {
  /**
   * Whether to compute the fields set by defaulting and admission, which costs more than all other
   * recording.
   */
  readonly isRead: boolean;
  sent?: { readonly body: Uint8Array; readonly contentType: string };
}

/** Maps a completed filter of the request pipeline to the stage that it ends. */
const stationOfStage: Readonly<Record<string, Station>> = { authorization: 'permission' };

/**
 * As in kube-apiserver, only these groups continue the client's trace. Otherwise any client could
 * force its requests to be recorded.
 */
const tracingGroups: readonly string[] = [mastersGroup, 'system:monitoring'];

export class Recorder {
  readonly #recorded: Recorded;
  readonly #gathered: Gathered;
  readonly #stops: (() => void)[] = [];
  /** The offset from the cluster's monotonic clock to Unix time. */
  readonly #epochMs: number;
  readonly #followed = new Map<string, Followed>();
  /** Undefined when recording for the UI. */
  readonly #choose: ((received: Received) => boolean) | undefined;
  readonly #pace = new Pace((rate, atMs) => {
    this.#say({ type: 'rate', ...rate }, atMs);
  });

  /**
   * Starts recording.
   * @param filter Selects the requests to record. With a filter, field changes and member status
   * are not reported.
   */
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

  /** Stops recording and flushes the pending events. */
  stop(): void {
    const isRunning = this.#stops.length > 0;
    for (const stop of this.#stops.splice(0)) stop();
    this.#followed.clear();
    if (isRunning) this.#gathered.tellAll();
  }

  #say(said: Said, atMs = this.#recorded.clock.monotonic()): void {
    // Safe because this only restores the fields that Omit removed, which TypeScript cannot verify
    // for a union.
    const fact = { ...said, member: this.#recorded.name, at: this.#epochMs + atMs } as Fact;
    this.#gathered.add(fact);
  }

  /** Returns false for a new request that is not recorded. */
  #hear(marked: Marked): boolean {
    if (marked.mark === 'received') return this.#received(marked);
    if ('id' in marked) {
      const followed = this.#followed.get(marked.id);
      if (followed) this.#heardOf(followed, marked);
    } else if (this.#choose === undefined || this.#followed.size > 0) this.#heardOfAll(marked);
    return true;
  }

  /** Handles marks that do not belong to a single request. */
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

/** Treats a malformed path as a non-resource path. The request pipeline rejects it later. */
function infoOf(method: string, path: string, search: string): RequestInfo {
  try {
    return parseRequestInfo(method, path, search);
  } catch {
    return { type: 'path', verb: method.toLowerCase(), path };
  }
}
