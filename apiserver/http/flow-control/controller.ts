// API Priority and Fairness (APF, KEP-1040). Each request matches a FlowSchema, which assigns it to
// a priority level with its own seats, so that one busy client cannot starve the others. With
// --enable-priority-and-fairness=false, there are just two limited levels, for read-only and
// mutating requests.
import assert from 'node:assert/strict';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { WatchCacheManager } from '../../storage/cache/watch-cache-manager.ts';
import { startInformer } from '../../storage/informer.ts';
import type { RequestInfo } from '../filters/request-info.ts';
import { SlotArray } from '../filters/slot-array.ts';
import { SlowClientSeats } from './slow-client-seats.ts';
import {
  resolveFlowControlConfig,
  maxInFlightConfig,
  type FlowObjects,
  type FlowControlConfig,
} from './configuration.ts';
import { FlowCounters } from './counters.ts';
import { estimateSeats, estimateWatchFanOutMs, type WorkStats } from './work-estimator.ts';
import { readFlowSchema, type RequestDigest, type FlowSchema } from './flow-schema.ts';
import { dealHand } from './shuffle-sharding.ts';
import { PriorityLevel, type Flow, type Ticket } from './priority-level.ts';
import { SeatPool } from './seat-pool.ts';

export interface FlowControllerDeps {
  readonly maxReadOnlyInFlight: number;
  readonly maxMutatingInFlight: number;
  readonly isApfEnabled: boolean;
  /** The built-in objects, which apply until the stored ones have been loaded. */
  readonly bootstrap: readonly KubeObject[];
  readonly workStats: WorkStats;
  /** Returns the number of requests that hold seats while waiting for a webhook. */
  readonly pendingExternalCalls: () => number;
}

export interface ConfigWatchDeps {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
  readonly signal: AbortSignal;
}

/** A FlowSchema with its priority level, counters and cached flows. */
interface Route {
  readonly schema: FlowSchema;
  readonly level: PriorityLevel;
  readonly counts: FlowCounters;
  readonly flows: Map<string, Flow>;
}

/** The maximum number of flows (users or namespaces) cached per route. */
const maxCachedFlows = 10_000;
/**
 * Seats of requests that wait for webhooks count as free, up to this multiple of the mutating
 * limit.
 */
const maxExternalWaitFactor = 4;
const group = 'flowcontrol.apiserver.k8s.io';

export class FlowController {
  readonly slowClients = new SlowClientSeats();
  readonly #deps: FlowControllerDeps;
  readonly #serverSeats: number;
  readonly #pool: SeatPool;
  readonly #tickets = new SlotArray<Ticket>();
  readonly #bootstrap: FlowObjects;
  #levels: readonly PriorityLevel[] = [];
  #routes: readonly Route[] = [];
  /** Returns the changed objects. Undefined if the configuration is up to date. */
  #pendingConfig: (() => FlowObjects) | undefined;

  constructor(deps: FlowControllerDeps) {
    this.#deps = deps;
    this.#serverSeats = deps.maxReadOnlyInFlight + deps.maxMutatingInFlight;
    this.#pool = new SeatPool(() =>
      Math.min(deps.pendingExternalCalls(), maxExternalWaitFactor * deps.maxMutatingInFlight),
    );
    const ofKind = (kind: string) => deps.bootstrap.filter((object) => object.kind === kind);
    this.#bootstrap = {
      levels: ofKind('PriorityLevelConfiguration'),
      schemas: ofKind('FlowSchema').map(readFlowSchema),
    };
    this.#applyConfig(
      deps.isApfEnabled
        ? resolveFlowControlConfig(this.#serverSeats, { levels: [], schemas: [] }, this.#bootstrap)
        : maxInFlightConfig(deps.maxReadOnlyInFlight, deps.maxMutatingInFlight),
    );
  }

  get levels(): readonly PriorityLevel[] {
    return this.#levels;
  }

  get counts(): readonly FlowCounters[] {
    return this.#routes.map(({ counts }) => counts);
  }

  /** All executing and queued requests. */
  get tickets(): readonly Ticket[] {
    return this.#tickets.items();
  }

  /** Watches the stored APF objects and applies them once both informers have synced. */
  watchConfig({ resources, caches, signal }: ConfigWatchDeps): void {
    if (!this.#deps.isApfEnabled) return;
    const levels = new Map<string, KubeObject>();
    const schemas = new Map<string, FlowSchema>();
    let hasSynced = false;
    const objects = (): FlowObjects => ({
      levels: [...levels.values()],
      schemas: [...schemas.values()],
    });
    const watchObjects = <T>(
      plural: string,
      byName: Map<string, T>,
      read: (object: KubeObject) => T,
    ) =>
      startInformer({
        clock: caches.clock,
        signal,
        cache: () => {
          const resource = resources.find(group, 'v1', plural);
          return resource && caches.for(resource);
        },
        onChange: ({ path, after }) => {
          if (after === undefined) byName.delete(path);
          else byName.set(path, read(after.read()));
          if (hasSynced) this.#pendingConfig = objects;
        },
      }).synced;
    const synced = [
      watchObjects('prioritylevelconfigurations', levels, (object) => object),
      watchObjects('flowschemas', schemas, readFlowSchema),
    ];
    void Promise.all(synced).then(() => {
      hasSynced = true;
      this.#pendingConfig = objects;
    });
  }

  /**
   * Classifies a request, then starts, queues or rejects it. A rejected ticket has the state
   * 'over'.
   */
  enter(request: RequestDigest, nowMs: number): Ticket {
    if (this.#pendingConfig !== undefined) this.#update(this.#pendingConfig(), nowMs);
    const { info } = request;
    let { user } = request;
    let route = this.#classify(user, info);
    // Constrained impersonation of an exempt user does not make the impersonating user exempt.
    if (route.level.isExempt && user.impersonation !== undefined) {
      user = user.impersonation.sender;
      route = this.#classify(user, info);
    }
    const { level } = route;
    const seats = level.isExempt ? 1 : this.#estimateSeats(request, level);
    const ticket = level.enter(getFlow(route, user, info), seats, request, nowMs);
    if (ticket.state !== 'over') ticket.slot = this.#tickets.add(ticket);
    // Other queued requests may be able to start by now.
    if (level.waiting > 0) level.dispatch(nowMs);
    return ticket;
  }

  /**
   * Without APF there are no queues, so a body of unknown length takes one seat. Most such bodies
   * are short, and a larger estimate would get other requests rejected immediately.
   */
  #estimateSeats({ info, search, bodyBytes }: RequestDigest, { limits }: PriorityLevel): number {
    const { isApfEnabled, workStats } = this.#deps;
    const assumedBytes = isApfEnabled ? bodyBytes : (bodyBytes ?? 0);
    return estimateSeats({ info, search, bodyBytes: assumedBytes }, limits.nominal, workStats);
  }

  /** Releases a request that has finished, timed out in its queue or been cancelled. Idempotent. */
  leave(ticket: Ticket, nowMs: number, reason: 'time-out' | 'cancelled' = 'cancelled'): void {
    if (ticket.state === 'over') return;
    this.#tickets.delete(ticket.slot);
    const { level } = ticket;
    level.leave(
      ticket,
      nowMs,
      reason,
      level.isExempt ? 0 : estimateWatchFanOutMs(ticket.request.info, this.#deps.workStats),
    );
    this.dispatch(nowMs);
  }

  /**
   * Starts the queued requests for which seats are free. Levels below their nominal share go first.
   */
  dispatch(nowMs: number): void {
    const waiting = this.#levels.filter((level) => level.waiting > 0);
    if (waiting.length === 0) return;
    for (const level of waiting) if (level.isBelowNominal) level.dispatch(nowMs);
    for (const level of waiting) level.dispatch(nowMs);
  }

  /** A request that matches no schema uses the last one, which is catch-all. */
  #classify(user: UserInfo, info: RequestInfo): Route {
    for (const route of this.#routes) if (route.schema.matches(user, info)) return route;
    const last = this.#routes.at(-1);
    assert(last !== undefined, 'at least one FlowSchema is configured');
    return last;
  }

  #update(objects: FlowObjects, nowMs: number): void {
    this.#pendingConfig = undefined;
    this.#applyConfig(resolveFlowControlConfig(this.#serverSeats, objects, this.#bootstrap));
    this.dispatch(nowMs);
  }

  #applyConfig({ levels, schemas }: FlowControlConfig): void {
    const previousLevels = new Map(this.#levels.map((level) => [level.name, level]));
    const current = levels.map((config) => {
      const existing = previousLevels.get(config.name);
      const level =
        existing?.isExempt === config.isExempt && !existing.isQuiescing
          ? existing
          : new PriorityLevel(config.name, config.isExempt, this.#pool);
      level.applyConfig(config);
      return level;
    });
    const quiescing = this.#levels.filter((level) => !current.includes(level) && !level.isIdle);
    for (const level of quiescing) level.quiesce();
    this.#levels = [...current, ...quiescing];
    this.#pool.configure(
      this.#serverSeats,
      this.#levels.filter(({ isExempt }) => !isExempt),
    );
    const routes = new Map(this.#routes.map((route) => [route.counts.schema, route]));
    this.#routes = schemas.flatMap((schema) => {
      const level = current.find(({ name }) => name === schema.level);
      if (level === undefined) return [];
      const existing = routes.get(schema.name);
      const counts =
        existing?.level === level ? existing.counts : new FlowCounters(schema.name, level.name);
      return [{ schema, level, counts, flows: new Map<string, Flow>() }];
    });
  }
}

function getFlow(route: Route, user: UserInfo, info: RequestInfo): Flow {
  const { schema, level, counts, flows } = route;
  const { queues, handSize } = level.shape;
  const distinguisher = queues > 1 ? schema.distinguish(user, info) : '';
  const existing = flows.get(distinguisher);
  if (existing !== undefined) return existing;
  if (flows.size >= maxCachedFlows) flows.clear();
  const hand = dealHand(`${schema.name}\0${distinguisher}`, queues, handSize);
  const flow = { schema, distinguisher, hand, counts };
  flows.set(distinguisher, flow);
  return flow;
}
