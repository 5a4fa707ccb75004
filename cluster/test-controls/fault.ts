// One injected rule: which requests it affects, how often it has applied, and which it now delays.
import { sleep, systemClock } from '../../runtime/time/clock.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { isExempt, matchesRequest } from './match.ts';
import { verbsOf } from './parse.ts';
import type { MutableRecord } from './request-log.ts';
import type {
  FaultAction,
  FaultRule,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';

/** With `abandon`, a write that has not been committed must fail instead of continuing. */
export type ReleaseMode = 'continue' | 'abandon';

export class Fault {
  readonly id: number;
  readonly rule: FaultRule;
  readonly action: FaultAction;
  /** The store's revision when the rule was injected. */
  readonly revision: number;
  count = 0;
  isRemoved = false;
  #matchCount = 0;
  /** One callback for each request or watch that the rule now delays. Calling it ends the delay. */
  readonly #holders = new Set<(release: ReleaseMode) => void>();
  /** The callbacks of `waitForCount`, which run when the count changes or the rule is removed. */
  readonly #waiters = new Set<() => void>();

  constructor(id: number, rule: FaultRule, revision: number) {
    this.id = id;
    this.rule = rule;
    this.action = rule.action;
    this.revision = revision;
  }

  get isActive(): boolean {
    return !this.isRemoved && this.count < (this.rule.times ?? Infinity);
  }

  get isHolding(): boolean {
    return this.#holders.size > 0;
  }

  /** Returns whether the rule is to affect the request. A match that is skipped is counted. */
  shouldAffect(record: RequestRecord): boolean {
    const { match = {}, skip = 0 } = this.rule;
    const isMatch =
      this.isActive &&
      verbsOf(this.action).includes(record.verb) &&
      !isExempt(match, record) &&
      matchesRequest(match, record);
    if (!isMatch) return false;
    this.#matchCount += 1;
    return this.#matchCount > skip;
  }

  countRequest(record: MutableRecord): void {
    this.count += 1;
    this.mark(record);
    for (const check of this.#waiters) check();
  }

  /** Notes in the request log that this rule affected the request, without counting it. */
  mark(record: MutableRecord): void {
    record.fault = { id: this.id, type: this.action.type };
  }

  /** Calls `holder` at the next release, unless the returned function is called first. */
  onRelease(holder: (release: ReleaseMode) => void): () => void {
    this.#holders.add(holder);
    return () => this.#holders.delete(holder);
  }

  release(release: ReleaseMode = 'continue'): void {
    const holders = [...this.#holders];
    this.#holders.clear();
    for (const holder of holders) holder(release);
  }

  remove(release?: ReleaseMode): void {
    this.isRemoved = true;
    this.release(release);
    for (const check of this.#waiters) check();
  }

  /** Resolves when the count is reached, the rule is removed or the time is up. */
  async waitForCount(count: number, timeoutMs: number): Promise<void> {
    const done = new AbortController();
    const check = (): void => {
      if (this.count >= count || this.isRemoved) done.abort();
    };
    this.#waiters.add(check);
    check();
    await keepProcessAlive(sleep(systemClock, timeoutMs, done.signal));
    this.#waiters.delete(check);
  }
}
