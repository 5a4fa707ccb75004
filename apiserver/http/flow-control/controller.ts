// Priority and fairness (KEP-1040): every request belongs to a flow schema, which leads to a priority level with seats of its own, so that
// one client with many requests takes none from the others. Read next: priority-level.ts (who goes next), seat-pool.ts (who may have how
// many). Without it (--enable-priority-and-fairness=false) there are two levels, for reading and for writing.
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
  /** What every cluster has: it counts until the objects are known. */
  readonly standing: readonly KubeObject[];
  readonly known: Known;
  /** Requests that have seats, but wait for programs elsewhere. */
  readonly away: () => number;
}

export interface Followed {
  readonly catalog: Catalog;
  readonly caches: WatchCaches;
  readonly signal: AbortSignal;
}

/** A schema, where it leads to, and those who have come by it. */
interface Way {
  readonly schema: FlowSchema;
  readonly level: Level;
  readonly counts: Counts;
  readonly flows: Map<string, Flow>;
}

/** A way remembers so many users, or namespaces. */
const flowsMax = 1000;
/** Seats of those who are away count as free, up to so many times those of writes. */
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
  /** Objects that have changed since the plan was made; undefined: it is up to date. */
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

  /** Running and waiting. */
  get open(): readonly Ticket[] {
    return this.#open.items();
  }

  /** From when they are known, the cluster's objects count. */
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

  /** Finds the request's place. It may be refused: then the ticket is over. */
  enter(asked: Asked, nowMs: number): Ticket {
    if (this.#changed !== undefined) this.#update(this.#changed(), nowMs);
    const { info } = asked;
    let { user } = asked;
    let way = this.#wayOf(user, info);
    // Who acts as another for single actions is not free of all limits by that.
    if (way.level.isExempt && user.impersonation !== undefined) {
      user = user.impersonation.sender;
      way = this.#wayOf(user, info);
    }
    const { level } = way;
    const seats = level.isExempt ? 1 : this.#seatsOf(asked, level);
    const ticket = level.enter(flowOf(way, user, info), seats, asked, nowMs);
    if (ticket.state !== 'over') ticket.slot = this.#open.add(ticket);
    // Others may have come to wait who can begin by now.
    if (level.waiting > 0) level.dispatch(nowMs);
    return ticket;
  }

  /** Where nobody waits for seats, a body of unknown length takes one: most are short, and the others would be refused at once. */
  #seatsOf({ info, search, bodyBytes }: Asked, { limits }: Level): number {
    const { isFair, known } = this.#parts;
    const sent = isFair ? bodyBytes : (bodyBytes ?? 0);
    return seatsOf({ info, search, bodyBytes: sent }, limits.nominal, known);
  }

  /** When the request has ended; also when it has waited too long, or its client has gone. Again: nothing happens. */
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

  /** Begins what there are seats for. Levels that have less than their share come first. */
  dispatch(nowMs: number): void {
    const waiting = this.#levels.filter((level) => level.waiting > 0);
    if (waiting.length === 0) return;
    for (const level of waiting) if (level.hasLess) level.dispatch(nowMs);
    for (const level of waiting) level.dispatch(nowMs);
  }

  /** What no schema is for goes where the last one leads to: to catch-all. */
  #wayOf(user: UserInfo, info: RequestInfo): Way {
    for (const way of this.#ways) if (way.schema.matches(user, info)) return way;
    const last = this.#ways.at(-1);
    assert(last !== undefined, 'there is always a way');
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
