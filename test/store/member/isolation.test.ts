import { noTransport } from '../../../store/consensus/transport.ts';
import { openMember } from '../../../store/index.ts';
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import { all, putOp, txnOf } from '../../contracts/operations.ts';

/** Returns a clock that tracks its pending timers. */
function countingClock(): Clock & { readonly waiting: Set<symbol> } {
  const waiting = new Set<symbol>();
  return {
    ...systemClock,
    waiting,
    after(delayMs, task) {
      const timer = Symbol(task.name);
      waiting.add(timer);
      const cancel = systemClock.after(delayMs, () => {
        waiting.delete(timer);
        task();
      });
      return () => {
        waiting.delete(timer);
        cancel();
      };
    },
  };
}

it('sixteen members in one process are isolated and leak no timers', async () => {
  const clock = countingClock();
  const onFatal = (error: unknown): never => {
    throw error;
  };
  const members = await Promise.all(
    Array.from({ length: 16 }, () => openMember({ clock, onFatal })),
  );
  await Promise.all(members.map(({ store }, at) => store.txn(txnOf([putOp(`key ${at}`)]))));
  const found = await Promise.all(members.map(({ store }) => store.range(all)));
  expect(found.map(({ kvs }) => kvs.map(({ key }) => Buffer.from(key).toString()))).toEqual(
    members.map((_, at) => [`key ${at}`]),
  );
  expect(clock.waiting.size).toBeGreaterThan(0);
  await Promise.all(members.map((member) => member.close()));
  expect(clock.waiting.size).toBe(0);
});

it('a member that is stopped while its listener starts leaks no timers', async () => {
  const clock = countingClock();
  const stop = new AbortController();
  let listens: () => void = () => undefined;
  const transport = {
    ...noTransport,
    start: () =>
      new Promise<void>((resolve) => {
        listens = resolve;
        stop.abort();
      }),
    stop: () => {
      listens();
      return Promise.resolve();
    },
  };
  const options = { clock, transport, signal: stop.signal, onClusterEvent: () => undefined };
  const opening = openMember({ ...options, onFatal: () => undefined });
  await expect(opening).rejects.toMatchObject({ code: 'stopped' });
  expect(clock.waiting.size).toBe(0);
});
