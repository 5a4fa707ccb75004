import { describe, expect, it } from '@jest/globals';
import { maxHoldMs, FaultInjector, type HeldWrite } from '../../store/index.js';
import { SteppedClock } from '../support/stepped-clock.js';

function setUp(): { clock: SteppedClock; faults: FaultInjector; events: string[] } {
  const clock = new SteppedClock();
  const faults = new FaultInjector(clock);
  const events: string[] = [];
  const record =
    (what: string) =>
    ({ id, gate }: HeldWrite): void => {
      events.push(`${what} ${id} before ${gate}`);
    };
  faults.listen({ held: record('held'), released: record('released') });
  return { clock, faults, events };
}
const isKubectl = (agent: string): boolean => agent.startsWith('kubectl');

describe('a breakpoint', () => {
  it('holds only the next write of the selected client', async () => {
    const { faults, events } = setUp();
    faults.arm('transaction', isKubectl);
    for (const [id, agent] of [
      ['theirs', 'controller'],
      ['first', 'kubectl/v1'],
      ['second', 'kubectl/v1'],
    ] as const)
      faults.track(id, agent);
    expect(faults.at('transaction', 'theirs')).toBeUndefined();
    expect(faults.at('transaction', 'second')).toBeUndefined();
    expect(faults.at('admission', 'first')).toBeUndefined();
    const held = faults.at('transaction', 'first');
    faults.release('first');
    await held;
    expect(events).toEqual(['held first before transaction', 'released first before transaction']);
    expect(faults.armed).toEqual([]);
  });

  it('before the disk keeps the write queued until it is released', () => {
    const { faults } = setUp();
    faults.arm('disk', isKubectl);
    faults.track('one', 'kubectl/v1');
    expect(faults.staysQueued('other')).toBe(false);
    expect(faults.staysQueued('one')).toBe(true);
    expect(faults.staysQueued('one')).toBe(true);
    faults.release('one');
    expect(faults.staysQueued('one')).toBe(false);
  });

  it('releases the write automatically after the maximum hold time', async () => {
    const { clock, faults, events } = setUp();
    faults.arm('admission', isKubectl);
    faults.track('one', 'kubectl/v1');
    const held = faults.at('admission', 'one');
    clock.advance(maxHoldMs);
    await held;
    expect(events).toHaveLength(2);
  });

  it('rejects a held write whose client has disconnected', async () => {
    const { faults } = setUp();
    faults.arm('admission', isKubectl);
    faults.track('one', 'kubectl/v1');
    const held = faults.at('admission', 'one');
    faults.forget('one');
    await expect(held).rejects.toMatchObject({ code: 'stopped' });
  });

  it('can be disarmed before any write arrives', () => {
    const { faults } = setUp();
    faults.arm('admission', isKubectl);
    faults.disarm('admission');
    faults.track('one', 'kubectl/v1');
    expect(faults.at('admission', 'one')).toBeUndefined();
  });
});

describe('request deadlines', () => {
  it('are paused while a write is held on this or another member, then resume', () => {
    const { clock, faults } = setUp();
    const { requestClock } = faults;
    clock.advance(10);
    faults.isPatient = true;
    clock.advance(60_000);
    faults.parksReplies = true;
    faults.isPatient = false;
    clock.advance(60_000);
    expect(requestClock.monotonic()).toBe(10);
    faults.parksReplies = false;
    clock.advance(5);
    expect(requestClock.monotonic()).toBe(15);
  });

  it('resume after the maximum hold time if a remote hold is never released', () => {
    const { clock, faults } = setUp();
    faults.isPatient = true;
    clock.advance(maxHoldMs + 5);
    expect(faults.requestClock.monotonic()).toBe(5);
  });
});
