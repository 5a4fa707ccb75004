import { maxHoldMs, FaultInjector, type HeldWrite } from '../../store/index.ts';
import { SteppedClock } from '../support/clocks/stepped-clock.ts';

function setUp(): { clock: SteppedClock; faults: FaultInjector; events: string[] } {
  const clock = new SteppedClock();
  const faults = new FaultInjector(clock);
  const events: string[] = [];
  const record =
    (what: string) =>
    ({ id, breakpoint }: HeldWrite): void => {
      events.push(`${what} ${id} before ${breakpoint}`);
    };
  faults.listen({ held: record('held'), released: record('released') });
  return { clock, faults, events };
}
const isKubectl = (userAgent: string): boolean => userAgent.startsWith('kubectl');

describe('a breakpoint', () => {
  it('holds only the next write of the selected client', async () => {
    const { faults, events } = setUp();
    faults.arm('transaction', isKubectl);
    for (const [id, userAgent] of [
      ['theirs', 'controller'],
      ['first', 'kubectl/v1'],
      ['second', 'kubectl/v1'],
    ] as const)
      faults.track(id, userAgent);
    expect(faults.holdAt('transaction', 'theirs')).toBeUndefined();
    expect(faults.holdAt('transaction', 'second')).toBeUndefined();
    expect(faults.holdAt('admission', 'first')).toBeUndefined();
    const held = faults.holdAt('transaction', 'first');
    faults.release('first');
    await held;
    expect(events).toEqual(['held first before transaction', 'released first before transaction']);
    expect(faults.armed).toEqual([]);
  });

  it('before the disk keeps the write queued until it is released', () => {
    const { faults } = setUp();
    faults.arm('disk', isKubectl);
    faults.track('one', 'kubectl/v1');
    expect(faults.holdIfQueued('other')).toBe(false);
    expect(faults.holdIfQueued('one')).toBe(true);
    expect(faults.holdIfQueued('one')).toBe(true);
    faults.release('one');
    expect(faults.holdIfQueued('one')).toBe(false);
  });

  it('releases the write automatically after the maximum hold time', async () => {
    const { clock, faults, events } = setUp();
    faults.arm('admission', isKubectl);
    faults.track('one', 'kubectl/v1');
    const held = faults.holdAt('admission', 'one');
    clock.advance(maxHoldMs);
    await held;
    expect(events).toHaveLength(2);
  });

  it('rejects a held write whose client has disconnected', async () => {
    const { faults } = setUp();
    faults.arm('admission', isKubectl);
    faults.track('one', 'kubectl/v1');
    const held = faults.holdAt('admission', 'one');
    faults.forget('one');
    await expect(held).rejects.toMatchObject({ code: 'stopped' });
  });

  it('can be disarmed before any write arrives', () => {
    const { faults } = setUp();
    faults.arm('admission', isKubectl);
    faults.disarm('admission');
    faults.track('one', 'kubectl/v1');
    expect(faults.holdAt('admission', 'one')).toBeUndefined();
  });
});

describe('request deadlines', () => {
  it('are paused while a write is held on this or another member, then onRelease', () => {
    const { clock, faults } = setUp();
    const { requestClock } = faults;
    clock.advance(10);
    faults.suspendsDeadlines = true;
    clock.advance(60_000);
    faults.holdsReplies = true;
    faults.suspendsDeadlines = false;
    clock.advance(60_000);
    expect(requestClock.monotonic()).toBe(10);
    faults.holdsReplies = false;
    clock.advance(5);
    expect(requestClock.monotonic()).toBe(15);
  });

  it('onRelease after the maximum hold time if a remote hold is never released', () => {
    const { clock, faults } = setUp();
    faults.suspendsDeadlines = true;
    clock.advance(maxHoldMs + 5);
    expect(faults.requestClock.monotonic()).toBe(5);
  });
});
