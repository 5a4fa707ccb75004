import { SeatPool } from '../../../../apiserver/http/flow-control/seat-pool.ts';

const holderOf = ({ seatsUsed = 0, waiting = 0, ...limits }) => ({
  limits: { nominal: 5, lower: 2, upper: 20, ...limits },
  seatsUsed,
  waiting,
});

it.each([
  ['all that the other lends', {}, {}, 0, 8],
  ['all that the other does not use', {}, { seatsUsed: 4 }, 0, 6],
  ['its upper limit', { upper: 7 }, {}, 0, 7],
  ['its lower limit if the pool is overdrawn', {}, { seatsUsed: 12 }, 0, 2],
  ['one seat if it has lent all', { lower: 0 }, { seatsUsed: 10 }, 0, 1],
  ['its share while the other waits for its own', {}, { waiting: 1 }, 0, 5],
  [
    'idle seats while the other waits to borrow',
    {},
    { waiting: 1, nominal: 3, seatsUsed: 3 },
    0,
    7,
  ],
  ['the seats of requests that wait for webhooks', {}, {}, 3, 11],
  ['those seats beyond its upper limit', { upper: 6 }, {}, 3, 9],
  ['no more than a borrowing limit', { upper: 6, isStrict: true }, {}, 3, 6],
])('one of two levels that share 10 seats takes %s', (_title, own, other, calls, expected) => {
  const pool = new SeatPool(() => calls);
  const holder = holderOf(own);
  pool.configure(10, [holder, holderOf(other)]);
  const takeAll = () => Array.from({ length: 30 }).filter(() => pool.take(holder, 1)).length;
  expect(takeAll()).toBe(expected);
  pool.release(holder, expected);
  expect(takeAll()).toBe(expected);
});

it('the queued requests of a level do not keep it from borrowing', () => {
  const pool = new SeatPool();
  const holder = holderOf({ seatsUsed: 4, waiting: 1 });
  pool.configure(10, [holder]);
  expect([pool.take(holder, 7), pool.take(holder, 6)]).toEqual([false, true]);
});
