// API Priority and Fairness (APF, KEP-1040). Each request matches a FlowSchema, which assigns it to
// a priority level with its own seats, so that one busy client cannot starve the others. With
// --enable-priority-and-fairness=false, there are just two limited levels, for read-only and
// mutating requests.
import assert from 'node:assert/strict';
import type { Catalog } from '../../kinds/resource-registry.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { WatchCaches } from '../../storage/cache/watch-cache-manager.js';
import { inform } from '../../storage/informer.js';
import type { RequestInfo } from '../filters/request-info.js';
import { Slots } from '../filters/slot-array.js';
import { Arrivals } from './slow-client-seats.js';
import { planOf, simplePlan, type FlowObjects, type Plan } from './configuration.js';
import { Counts } from './counters.js';
import { seatsOf, tellingMs, type Known } from './work-estimator.js';
import { readFlowSchema, type Asked, type FlowSchema } from './flow-schema.js';
import { dealHand } from './shuffle-sharding.js';
import { Level, type Flow, type Ticket } from './priority-level.js';
import { SeatPool } from './seat-pool.js';

export interface FairnessParts {
  readonly readingMax: number;
  readonly writingMax: number;
  readonly isFair: boolean;
  /** The built-in objects, which apply until the stored ones have been loaded. */
  readonly standing: readonly KubeObject[];
  readonly known: Known;
  /** Returns the number of requests that hold seats while waiting for a webhook. */
  readonly away: () => number;
}

export interface Followed {
  readonly catalog: Catalog;
  readonly caches: WatchCaches;
  readonly signal: AbortSignal;
}

/** A FlowSchema with its priority level, counters and cached flows. */
interface Way {
  readonly schema: FlowSchema;
  readonly level: Level;
  readonly counts: Counts;
  readonly flows: Map<string, Flow>;
}

/** The maximum number of flows (users or namespaces) cached per route. */
const flowsMax = 1000;
/**
 * Seats of requests that wait for webhooks count as free, up to this multiple of the mutating
 * limit.
 */
const awayMax = 4;
const group = 'flowcontrol.apiserver.k8s.io';

export class Fairness {
  readonly arrivals = new Arrivals();
  readonly #parts: FairnessParts;
  readonly #seats: number;
  readonly #pool: SeatPool;
  readonly #open = new Slots<Ticket>();
  readonly #standing: FlowObjects;
  #levels: readonly Level[] = [];
  #ways: readonly Way[] = [];
  /** Returns the changed objects. Undefined if the configuration is up to date. */
  #changed: (() => FlowObjects) | undefined;

  constructor(parts: FairnessParts) {
    this.#parts = parts;
    this.#seats = parts.readingMax + parts.writingMax;
    this.#pool = new SeatPool(() => Math.min(parts.away(), awayMax * parts.writingMax));
    const ofKind = (kind: string) => parts.standing.filter((object) => object.kind === kind);
    this.#standing = {
      levels: ofKind('PriorityLevelConfiguration'),
      schemas: ofKind('FlowSchema').map(readFlowSchema),
    };
    this.#adopt(
      parts.isFair
        ? planOf(this.#seats, { levels: [], schemas: [] }, this.#standing)
        : simplePlan(parts.readingMax, parts.writingMax),
    );
  }

  get levels(): readonly Level[] {
    return this.#levels;
  }

  get counts(): readonly Counts[] {
    return this.#ways.map(({ counts }) => counts);
  }

  /** All executing and queued requests. */
  get open(): readonly Ticket[] {
    return this.#open.items();
  }

  /** Watches the stored APF objects and applies them once both informers have synced. */
  follow({ catalog, caches, signal }: Followed): void {
    if (!this.#parts.isFair) return;
    const levels = new Map<string, KubeObject>();
    const schemas = new Map<string, FlowSchema>();
    let isKnown = false;
    const found = (): FlowObjects => ({
      levels: [...levels.values()],
      schemas: [...schemas.values()],
    });
    const follow = <T>(plural: string, all: Map<string, T>, read: (object: KubeObject) => T) =>
      inform({
        ...{ clock: caches.clock, signal },
        cache: () => {
          const row = catalog.find(group, 'v1', plural);
          return row && caches.for(row);
        },
        tell: ({ path, after }) => {
          if (after === undefined) all.delete(path);
          else all.set(path, read(after.read()));
          if (isKnown) this.#changed = found;
        },
      }).synced;
    const synced = [
      follow('prioritylevelconfigurations', levels, (object) => object),
      follow('flowschemas', schemas, readFlowSchema),
    ];
    void Promise.all(synced).then(() => {
      isKnown = true;
      this.#changed = found;
    });
  }

  /**
   * Classifies a request, then starts, queues or rejects it. A rejected ticket has the state
   * 'over'.
   */
  enter(asked: Asked, nowMs: number): Ticket {
    if (this.#changed !== undefined) this.#update(this.#changed(), nowMs);
    const { info } = asked;
    let { user } = asked;
    let way = this.#wayOf(user, info);
    // Constrained impersonation of an exempt user does not make the impersonating user exempt.
    if (way.level.isExempt && user.impersonation !== undefined) {
      user = user.impersonation.sender;
      way = this.#wayOf(user, info);
    }
    const { level } = way;
    const seats = level.isExempt ? 1 : this.#seatsOf(asked, level);
    const ticket = level.enter(flowOf(way, user, info), seats, asked, nowMs);
    if (ticket.state !== 'over') ticket.slot = this.#open.add(ticket);
    // Other queued requests may be able to start by now.
    if (level.waiting > 0) level.dispatch(nowMs);
    return ticket;
  }

  /**
   * Without APF there are no queues, so a body of unknown length takes one seat. Most such bodies
   * are short, and a larger estimate would get other requests rejected immediately.
   */
  #seatsOf({ info, search, bodyBytes }: Asked, { limits }: Level): number {
    const { isFair, known } = this.#parts;
    const sent = isFair ? bodyBytes : (bodyBytes ?? 0);
    return seatsOf({ info, search, bodyBytes: sent }, limits.nominal, known);
  }

  /** Releases a request that has finished, timed out in its queue or been cancelled. Idempotent. */
  leave(ticket: Ticket, nowMs: number, why: 'time-out' | 'cancelled' = 'cancelled'): void {
    if (ticket.state === 'over') return;
    this.#open.delete(ticket.slot);
    const { level } = ticket;
    level.leave(
      ticket,
      nowMs,
      why,
      level.isExempt ? 0 : tellingMs(ticket.asked.info, this.#parts.known),
    );
    this.dispatch(nowMs);
  }

  /**
   * Starts the queued requests for which seats are free. Levels below their nominal share go first.
   */
  dispatch(nowMs: number): void {
    const waiting = this.#levels.filter((level) => level.waiting > 0);
    if (waiting.length === 0) return;
    for (const level of waiting) if (level.hasLess) level.dispatch(nowMs);
    for (const level of waiting) level.dispatch(nowMs);
  }

  /** A request that matches no schema uses the last one, which is catch-all. */
  #wayOf(user: UserInfo, info: RequestInfo): Way {
    for (const way of this.#ways) if (way.schema.matches(user, info)) return way;
    const last = this.#ways.at(-1);
    assert(last !== undefined, 'at least one FlowSchema is configured');
    return last;
  }

  #update(found: FlowObjects, nowMs: number): void {
    this.#changed = undefined;
    this.#adopt(planOf(this.#seats, found, this.#standing));
    this.dispatch(nowMs);
  }

  #adopt({ levels, schemas }: Plan): void {
    const before = new Map(this.#levels.map((level) => [level.name, level]));
    const now = levels.map((plan) => {
      const known = before.get(plan.name);
      const level =
        known?.isExempt === plan.isExempt && !known.isEnding
          ? known
          : new Level(plan.name, plan.isExempt, this.#pool);
      level.adopt(plan);
      return level;
    });
    const ending = this.#levels.filter((level) => !now.includes(level) && !level.isIdle);
    for (const level of ending) level.end();
    this.#levels = [...now, ...ending];
    this.#pool.deal(
      this.#seats,
      this.#levels.filter(({ isExempt }) => !isExempt),
    );
    const ways = new Map(this.#ways.map((way) => [way.counts.schema, way]));
    this.#ways = schemas.flatMap((schema) => {
      const level = now.find(({ name }) => name === schema.level);
      if (level === undefined) return [];
      const known = ways.get(schema.name);
      const counts = known?.level === level ? known.counts : new Counts(schema.name, level.name);
      return [{ schema, level, counts, flows: new Map<string, Flow>() }];
    });
  }
}

function flowOf(way: Way, user: UserInfo, info: RequestInfo): Flow {
  const { schema, level, counts, flows } = way;
  const { queues, handSize } = level.shape;
  const distinguisher = queues > 1 ? schema.distinguish(user, info) : '';
  const known = flows.get(distinguisher);
  if (known !== undefined) return known;
  if (flows.size >= flowsMax) flows.clear();
  const hand = dealHand(`${schema.name}\0${distinguisher}`, queues, handSize);
  const flow = { schema, distinguisher, hand, counts };
  flows.set(distinguisher, flow);
  return flow;
}
