// The first list after a change serializes its entries in time slices of a few milliseconds.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { finishEntries } from '../../../../apiserver/http/response/list-body.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

it('yields to the event loop between large entries', async () => {
  const clock = new SteppedClock(0);
  let finished = 0;
  const entry = {
    get bytes(): Uint8Array {
      finished += 1;
      clock.advance(30);
      return new Uint8Array(500_000);
    },
  };
  const entries = Array.from({ length: 20 }, () => entry);
  const done = finishEntries({ revision: 1, entries }, clock);
  expect(finished).toBe(1);
  await nextTurn();
  expect(finished).toBeLessThan(4);
  await done;
  expect(finished).toBe(20);
});

it('stops at an entry whose bytes are not cached, to avoid serializing it twice', () => {
  const kept = { bytes: new Uint8Array(1) };
  const entries = [kept, { ...kept, isGrown: true }, kept];
  expect(finishEntries({ revision: 1, entries }, new SteppedClock(0))).toBe(false);
  expect(finishEntries({ revision: 1, entries: [kept] }, new SteppedClock(0))).toBe(true);
});
