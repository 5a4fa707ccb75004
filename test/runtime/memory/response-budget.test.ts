import { ResponseBudget } from '../../../runtime/memory/response-budget.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const mib = 2 ** 20;
let clock;
let budget;
let log;

// The shares are 32 MiB for large responses, 24 MiB for small ones and 8 MiB for writes.
beforeEach(() => {
  clock = new SteppedClock();
  budget = new ResponseBudget(clock, 64 * mib);
  log = [];
});

const open = (name = '') =>
  budget.open({
    evict: () => log.push(`${name} evicted`),
    createError: (cause) => new Error(cause),
  });

/** Starts a response that is built in one step, and that its client then does not read. */
function respond(name, sizeMib, isWrite = false) {
  const hold = open(name);
  const build = async () => {
    if (isWrite && !hold.isAdmittedWrite) hold.beginWrite(true);
    hold.resize(sizeMib * mib);
    hold.beginWait(0);
    log.push(`${name} built`);
  };
  hold.build(build).catch((error) => log.push(`${name} ${error.message}`));
  return hold;
}

async function passSeconds(seconds, onSecond = () => undefined) {
  await clock.settle(0);
  for (let second = 0; second < seconds; second++) {
    await clock.settle(1000);
    onSecond();
  }
  return log.splice(0);
}

describe('ResponseBudget', () => {
  it('makes a large response wait until an earlier one has ended, but no other kind', async () => {
    const first = respond('first', 40);
    respond('second', 40);
    respond('small', 1);
    respond('write', 40, true);
    expect(await passSeconds(0)).toEqual(['first built', 'small built', 'write built']);
    first.close();
    expect(await passSeconds(0)).toEqual(['second built']);
  });

  it('never disconnects a client that keeps reading, and refuses those that wait', async () => {
    const slow = respond('slow', 40);
    respond('waiting', 40);
    let seconds = 0;
    const readEveryNineSeconds = () => ++seconds % 9 === 0 && slow.markProgress();
    expect(await passSeconds(50, readEveryNineSeconds)).toEqual(['slow built', 'waiting timeout']);
    expect([budget.evictedCount, budget.refusedCount]).toEqual([0, 1]);
  });

  it('gives the memory of a stalled client to the newest request', async () => {
    for (const name of ['stalled', 'older', 'newest']) respond(name, 40);
    expect(await passSeconds(10)).toEqual(['stalled built']);
    expect(await passSeconds(1)).toEqual(['stalled evicted', 'newest built']);
  });

  it('disconnects a stalled reader of a large response only when another one waits', async () => {
    respond('first', 40);
    expect(await passSeconds(30)).toEqual(['first built']);
    respond('second', 20);
    expect(await passSeconds(1)).toEqual(['first evicted', 'second built']);
  });

  it('disconnects a stalled reader of a snapshot only when a fifth one waits', async () => {
    const holds = ['first', 'second', 'third', 'fourth'].map(open);
    for (const hold of holds) await hold.reserveSnapshot();
    holds[0].beginWait(0);
    expect(await passSeconds(30)).toEqual([]);
    void open()
      .reserveSnapshot()
      .then(() => log.push('fifth admitted'));
    expect(await passSeconds(1)).toEqual(['first evicted', 'fifth admitted']);
  });

  it('disconnects stalled clients once unread output has used up its share', async () => {
    open('first').beginWait(20 * mib);
    expect(await passSeconds(30)).toEqual([]);
    open('second').beginWait(20 * mib);
    expect(await passSeconds(30)).toEqual(['first evicted']);
  });

  it('never refuses a write that waits', async () => {
    const first = respond('first', 10, true);
    respond('second', 10, true);
    expect(await passSeconds(60, () => first.markProgress())).toEqual(['first built']);
    first.close();
    expect(await passSeconds(0)).toEqual(['second built']);
  });

  it('takes a request out of the queue when it ends', async () => {
    const [first, second] = [respond('first', 40), respond('second', 40)];
    await passSeconds(0);
    second.close();
    first.close();
    expect(await passSeconds(0)).toEqual(['second closed']);
    expect([budget.usedBytes, budget.queuedCount]).toEqual([0, 0]);
  });

  it('lets the oldest of concurrent builds finish, and runs the others again in turn', async () => {
    let peakBytes = 0;
    const run = async (name) => {
      const hold = open();
      await hold.build(async () => {
        log.push(`${name} begins`);
        for (let part = 1; part <= 5; part++) {
          hold.resize(part * 7 * mib);
          peakBytes = Math.max(peakBytes, budget.usedBytes);
          await Promise.resolve();
        }
        log.push(`${name} ends`);
      });
      hold.close();
    };
    await Promise.all(['a', 'b', 'c'].map(run));
    expect(log.slice(0, 4)).toEqual(['a begins', 'b begins', 'c begins', 'a ends']);
    expect(log.slice(4).map((line) => line.slice(2))).toEqual(['begins', 'ends', 'begins', 'ends']);
    expect(peakBytes).toBeLessThan(48 * mib);
  });

  it('counts a buffer once, until the last response has sent it', () => {
    const bytes = new Uint8Array(mib);
    const [first, second] = [open(), open()];
    first.retainShared(bytes);
    second.retainShared(bytes.subarray(1));
    expect(budget.usedBytes).toBe(mib);
    first.endWait();
    expect(budget.usedBytes).toBe(mib);
    second.close();
    expect(budget.usedBytes).toBe(0);
  });

  it("keeps a stream's reservation while it is in use, and frees it when the stream is idle", async () => {
    const [busy, next] = [open(), open()];
    await busy.reserveForStream(24 * mib);
    void next.reserveForStream(mib).then(() => log.push('admitted'));
    expect(await passSeconds(30, () => busy.reserveForStream(24 * mib))).toEqual([]);
    expect(await passSeconds(2)).toEqual(['admitted']);
    await passSeconds(2);
    expect(budget.usedBytes).toBe(0);
  });
});
