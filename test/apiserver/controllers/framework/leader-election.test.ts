import { describe, expect, it } from '@jest/globals';
import {
  runWhileLeader,
  type Leadership,
} from '../../../../apiserver/controllers/framework/leader-election.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

class FakeLeadership implements Leadership {
  isLeader = false;
  readonly #listeners = new Set<() => void>();

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  set(isLeader: boolean): void {
    this.isLeader = isLeader;
    for (const listener of this.#listeners) listener();
  }
}

function setUpLeaderTask(fails: readonly string[] = []) {
  const office = new FakeLeadership();
  const clock = new SteppedClock(0);
  const lifetime = new AbortController();
  const terms: AbortSignal[] = [];
  const failures: unknown[] = [];
  const left = [...fails];
  const start = (term: AbortSignal): Promise<void> => {
    terms.push(term);
    const why = left.shift();
    return why === undefined ? Promise.resolve() : Promise.reject(new Error(why));
  };
  const run = (): Promise<void> =>
    runWhileLeader({
      leadership: office,
      clock,
      signal: lifetime.signal,
      start,
      onError: (error) => failures.push(String(error)),
    });
  return { office, clock, lifetime, terms, failures, run };
}

const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('a leader-only task', () => {
  it('starts and stops with each term and never runs twice concurrently', async () => {
    const { office, terms, run } = setUpLeaderTask();
    await run();
    expect(terms).toHaveLength(0);
    office.set(true);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([false]);
    office.set(false);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([true, false]);
  });

  it('is retried after a failed start while the term lasts', async () => {
    const { office, clock, terms, failures, run } = setUpLeaderTask(['no quorum', 'no quorum']);
    office.set(true);
    await run();
    expect([terms.map((term) => term.aborted), failures]).toEqual([[true], ['Error: no quorum']]);
    clock.advance(1000);
    await nextTick();
    clock.advance(1000);
    await nextTick();
    expect(terms.map((term) => term.aborted)).toEqual([true, true, false]);
    office.set(false);
    clock.advance(5000);
    expect(terms).toHaveLength(3);
  });

  it('stops when the server shuts down', async () => {
    const { office, lifetime, terms, run } = setUpLeaderTask();
    office.set(true);
    await run();
    lifetime.abort();
    office.set(false);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([true]);
  });
});
