// The first list after a change serializes its entries in time slices of a few milliseconds.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { serializeEntries } from '../../../../apiserver/http/response/list-body.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';

it('yields to the event loop between large entries', async () => {
  const clock = new SteppedClock(0);
  let serialized = 0;
  const entry = {
    get bytes(): Uint8Array {
      serialized += 1;
      clock.advance(30);
      return new Uint8Array(500_000);
    },
  };
  const entries = Array.from({ length: 20 }, () => entry);
  const done = serializeEntries({ revision: 1, entries }, clock);
  expect(serialized).toBe(1);
  await nextTurn();
  expect(serialized).toBeLessThan(4);
  await done;
  expect(serialized).toBe(20);
});
