// Assembles console events into one trace per request: its start, the duration of each step, and
// its result. The Perfetto and OTLP exporters use these traces.
import type { ConsoleEvent, EventOfType, RequestStage, Time } from './events.ts';

export interface RequestStep {
  readonly name: string;
  readonly fromMs: Time;
  readonly toMs: Time;
}

export interface RequestTrace {
  readonly request: EventOfType<'request'>;
  /** Consecutive steps, without gaps. */
  readonly steps: readonly RequestStep[];
  readonly endMs: Time;
  readonly user?: string;
  readonly trace?: EventOfType<'user'>['trace'];
  /** The key that the request wrote or deleted. */
  readonly key?: string;
  /** The index of the request's Raft log entry. */
  readonly index?: number;
  readonly revision?: number;
  /** Absent while the request has no response. */
  readonly code?: number;
  readonly message?: string;
}

type OpenTrace = { -readonly [Member in keyof RequestTrace]: RequestTrace[Member] } & {
  steps: RequestStep[];
};

const stepNameByStage: Readonly<Record<RequestStage, string>> = {
  client: 'client',
  auth: 'authentication and authorization',
  admission: 'defaults and admission',
  validation: 'validation',
  transaction: 'transaction',
};

/** Limits the steps of a request that is retried many times. */
const maxSteps = 64;

export class RequestSpanCollector {
  readonly #onComplete: (requestTrace: RequestTrace) => void;
  readonly #open = new Map<string, OpenTrace>();
  /**
   * Requests whose log entry has not been applied yet. A commit or apply event covers all of a
   * member's entries up to its index.
   */
  readonly #awaitingApply = new Set<OpenTrace>();

  /** @param onComplete Called when the response is complete or the client has disconnected. */
  constructor(onComplete: (requestTrace: RequestTrace) => void) {
    this.#onComplete = onComplete;
  }

  /** Returns the requests in flight as if they ended at `atMs`. */
  snapshotInFlight(atMs: Time): readonly RequestTrace[] {
    return [...this.#open.values()].map((requestTrace) => ({ ...requestTrace, endMs: atMs }));
  }

  handleEvent(event: ConsoleEvent): void {
    switch (event.type) {
      case 'request':
        this.#open.set(event.id, { request: event, steps: [], endMs: event.at });
        return;
      case 'entry':
        for (const id of event.ids) this.#onLogEntry(event, this.#open.get(id));
        return;
      case 'committed':
        for (const requestTrace of this.#tracesUpTo(event))
          addStep(requestTrace, 'raft commit', event.at);
        return;
      case 'applied':
        for (const requestTrace of this.#tracesUpTo(event)) {
          addStep(requestTrace, 'state', event.at);
          if (event.revision !== undefined) requestTrace.revision = event.revision;
          this.#awaitingApply.delete(requestTrace);
        }
        return;
      default:
        if ('id' in event) this.#onRequestEvent(event, this.#open.get(event.id));
    }
  }

  #onLogEntry(event: EventOfType<'entry'>, requestTrace: OpenTrace | undefined): void {
    if (requestTrace === undefined) return;
    addStep(requestTrace, 'transaction', event.at);
    requestTrace.index = event.index;
    this.#awaitingApply.add(requestTrace);
  }

  #tracesUpTo({ member, index }: { member: string; index: number }): readonly OpenTrace[] {
    return [...this.#awaitingApply].filter(
      (requestTrace) =>
        requestTrace.request.member === member && (requestTrace.index ?? 0) <= index,
    );
  }

  #onRequestEvent(event: ConsoleEvent, requestTrace: OpenTrace | undefined): void {
    if (requestTrace === undefined) return;
    switch (event.type) {
      case 'user':
        requestTrace.user = event.user;
        if (event.trace) requestTrace.trace = event.trace;
        return;
      case 'passed':
        addStep(requestTrace, stepNameByStage[event.stage], event.at);
        return;
      case 'txn':
        requestTrace.key = event.key;
        return;
      case 'held':
        addStep(requestTrace, `up to ${event.breakpoint}`, event.at);
        return;
      case 'released':
        addStep(requestTrace, `held before ${event.breakpoint}`, event.at);
        return;
      case 'response':
        addStep(requestTrace, 'answer', event.at);
        requestTrace.code = event.code;
        if (event.message !== undefined) requestTrace.message = event.message;
        return;
      case 'ended': {
        const isWatch = requestTrace.request.verb === 'watch';
        addStep(requestTrace, isWatch ? 'watching' : 'sending', event.at);
        this.#open.delete(event.id);
        this.#awaitingApply.delete(requestTrace);
        this.#onComplete(requestTrace);
        return;
      }
      default:
    }
  }
}

function addStep(requestTrace: OpenTrace, name: string, toMs: Time): void {
  const fromMs = requestTrace.endMs;
  // Events from different members can arrive slightly out of order.
  if (requestTrace.steps.length < maxSteps && toMs >= fromMs)
    requestTrace.steps.push({ name, fromMs, toMs });
  requestTrace.endMs = Math.max(fromMs, toMs);
}
