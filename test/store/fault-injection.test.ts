import { describe, expect, it } from '@jest/globals';
import { holdMsMax, Obstacles, type HeldWrite } from '../../store/index.js';
import { ManualClock } from './state/manual-clock.js';

function watched(): { clock: ManualClock; obstacles: Obstacles; told: string[] } {
  const clock = new ManualClock();
  const obstacles = new Obstacles(clock);
  const told: string[] = [];
  const tell =
    (what: string) =>
    ({ id, gate }: HeldWrite): void => {
      told.push(`${what} ${id} before ${gate}`);
    };
  obstacles.listen({ held: tell('held'), released: tell('released') });
  return { clock, obstacles, told };
}
const isKubectl = (agent: string): boolean => agent.startsWith('kubectl');

describe('a breakpoint', () => {
  it('holds only the next write of the selected client', async () => {
    const { obstacles, told } = watched();
    obstacles.arm('transaction', isKubectl);
    for (const [id, agent] of [
      ['theirs', 'controller'],
      ['first', 'kubectl/v1'],
      ['second', 'kubectl/v1'],
    ] as const)
      obstacles.meet(id, agent);
    expect(obstacles.at('transaction', 'theirs')).toBeUndefined();
    expect(obstacles.at('transaction', 'second')).toBeUndefined();
    expect(obstacles.at('admission', 'first')).toBeUndefined();
    const held = obstacles.at('transaction', 'first');
    obstacles.release('first');
    await held;
    expect(told).toEqual(['held first before transaction', 'released first before transaction']);
    expect(obstacles.armed).toEqual([]);
  });

  it('before the disk keeps the write queued until it is released', () => {
    const { obstacles } = watched();
    obstacles.arm('disk', isKubectl);
    obstacles.meet('one', 'kubectl/v1');
    expect(obstacles.staysQueued('other')).toBe(false);
    expect(obstacles.staysQueued('one')).toBe(true);
    expect(obstacles.staysQueued('one')).toBe(true);
    obstacles.release('one');
    expect(obstacles.staysQueued('one')).toBe(false);
  });

  it('releases the write automatically after the maximum hold time', async () => {
    const { clock, obstacles, told } = watched();
    obstacles.arm('admission', isKubectl);
    obstacles.meet('one', 'kubectl/v1');
    const held = obstacles.at('admission', 'one');
    clock.advance(holdMsMax);
    await held;
    expect(told).toHaveLength(2);
  });

  it('rejects a held write whose client has disconnected', async () => {
    const { obstacles } = watched();
    obstacles.arm('admission', isKubectl);
    obstacles.meet('one', 'kubectl/v1');
    const held = obstacles.at('admission', 'one');
    obstacles.forget('one');
    await expect(held).rejects.toMatchObject({ code: 'stopped' });
  });

  it('can be disarmed before any write arrives', () => {
    const { obstacles } = watched();
    obstacles.arm('admission', isKubectl);
    obstacles.disarm('admission');
    obstacles.meet('one', 'kubectl/v1');
    expect(obstacles.at('admission', 'one')).toBeUndefined();
  });
});

describe('request deadlines', () => {
  it('are paused while a write is held on this or another member, then resume', () => {
    const { clock, obstacles } = watched();
    const { patience } = obstacles;
    clock.advance(10);
    obstacles.isPatient = true;
    clock.advance(60_000);
    obstacles.parksReplies = true;
    obstacles.isPatient = false;
    clock.advance(60_000);
    expect(patience.monotonic()).toBe(10);
    obstacles.parksReplies = false;
    clock.advance(5);
    expect(patience.monotonic()).toBe(15);
  });

  it('resume after the maximum hold time if a remote hold is never released', () => {
    const { clock, obstacles } = watched();
    obstacles.isPatient = true;
    clock.advance(holdMsMax + 5);
    expect(obstacles.patience.monotonic()).toBe(5);
  });
});
