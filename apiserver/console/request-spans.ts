// Assembles console events into one trace per request: its start, the duration of each step, and
// its result. The Perfetto and OTLP exporters use these traces.
import type { Fact, Station, Time } from './events.js';

type Of<Type extends Fact['type']> = Extract<Fact, { type: Type }>;

export interface Step {
  readonly name: string;
  readonly fromMs: Time;
  readonly toMs: Time;
}

export interface Journey {
  readonly request: Of<'request'>;
  /** Consecutive steps, without gaps. */
  readonly steps: readonly Step[];
  readonly endMs: Time;
  readonly user?: string;
  readonly trace?: Of<'user'>['trace'];
  /** The key that the request wrote or deleted. */
  readonly key?: string;
  /** The index of the request's Raft log entry. */
  readonly index?: number;
  readonly revision?: number;
  /** Absent while the request has no response. */
  readonly code?: number;
  readonly message?: string;
}

type Growing = { -readonly [Member in keyof Journey]: Journey[Member] } & { steps: Step[] };

const stepOfStation: Readonly<Record<Station, string>> = {
  client: 'client',
  permission: 'authentication and authorization',
  admission: 'defaults and admission',
  rules: 'validation',
  transaction: 'transaction',
};

/** Limits the steps of a request that is retried many times. */
const stepsMax = 64;

export class Journeys {
  readonly #done: (journey: Journey) => void;
  readonly #open = new Map<string, Growing>();
  /**
   * Requests whose log entry has not been applied yet. A commit or apply event covers all of a
   * member's entries up to its index.
   */
  readonly #written = new Set<Growing>();

  /** @param onComplete Called when the response is complete or the client has disconnected. */
  constructor(done: (journey: Journey) => void) {
    this.#done = done;
  }

  /** Returns the requests in flight as if they ended at `atMs`. */
  cutAt(atMs: Time): readonly Journey[] {
    return [...this.#open.values()].map((journey) => ({ ...journey, endMs: atMs }));
  }

  hear(fact: Fact): void {
    switch (fact.type) {
      case 'request':
        this.#open.set(fact.id, { request: fact, steps: [], endMs: fact.at });
        return;
      case 'entry':
        for (const id of fact.ids) this.#enters(fact, this.#open.get(id));
        return;
      case 'committed':
        for (const journey of this.#upTo(fact)) step(journey, 'log, disks and majority', fact.at);
        return;
      case 'applied':
        for (const journey of this.#upTo(fact)) {
          step(journey, 'state', fact.at);
          if (fact.revision !== undefined) journey.revision = fact.revision;
          this.#written.delete(journey);
        }
        return;
      case 'user':
      case 'passed':
      case 'asks':
      case 'held':
      case 'released':
      case 'answered':
      case 'ended': {
        const journey = this.#open.get(fact.id);
        if (journey) this.#goesOn(journey, fact);
        return;
      }
      default:
    }
  }

  #enters(fact: Of<'entry'>, journey: Growing | undefined): void {
    if (journey === undefined) return;
    step(journey, 'transaction', fact.at);
    journey.index = fact.index;
    this.#written.add(journey);
  }

  #upTo({ member, index }: { member: string; index: number }): readonly Growing[] {
    return [...this.#written].filter(
      (journey) => journey.request.member === member && (journey.index ?? 0) <= index,
    );
  }

  #goesOn(
    journey: Growing,
    fact: Of<'user' | 'passed' | 'asks' | 'held' | 'released' | 'answered' | 'ended'>,
  ): void {
    switch (fact.type) {
      case 'user':
        journey.user = fact.user;
        if (fact.trace) journey.trace = fact.trace;
        return;
      case 'passed':
        step(journey, stepOfStation[fact.station], fact.at);
        return;
      case 'asks':
        journey.key = fact.key;
        return;
      case 'held':
        step(journey, `up to ${fact.gate}`, fact.at);
        return;
      case 'released':
        step(journey, `held before ${fact.gate}`, fact.at);
        return;
      case 'answered':
        step(journey, 'answer', fact.at);
        journey.code = fact.code;
        if (fact.message !== undefined) journey.message = fact.message;
        return;
      case 'ended':
        step(journey, journey.request.verb === 'watch' ? 'watching' : 'sending', fact.at);
        this.#open.delete(fact.id);
        this.#written.delete(journey);
        this.#done(journey);
    }
  }
}

function step(journey: Growing, name: string, toMs: Time): void {
  const fromMs = journey.endMs;
  // Events from different members can arrive slightly out of order.
  if (journey.steps.length < stepsMax && toMs >= fromMs) journey.steps.push({ name, fromMs, toMs });
  journey.endMs = Math.max(fromMs, toMs);
}
