// Tests each event in each replication state. The header of progress.ts defines the states.
import { Progress, type ReplicationState } from '../../../../store/consensus/raft/progress.ts';

/** The follower is known to match at 5, and the next append would start at 11. */
function enter(state: ReplicationState): Progress {
  const progress = new Progress(5, 10);
  progress.accepted(5, true);
  if (state === 'probe') progress.probe(10);
  progress.appendSent(10, 0);
  if (state === 'snapshot') progress.snapshotSent(10);
  return progress;
}

describe('Progress', () => {
  it.each([
    ['probe', 5, true, { state: 'probe', match: 5, next: 11 }],
    ['probe', 7, false, { state: 'replicate', match: 7, next: 8, inflight: 0 }],
    ['replicate', 4, true, { state: 'replicate', match: 5, next: 11, inflight: 1 }],
    ['replicate', 12, true, { state: 'replicate', match: 12, next: 13, inflight: 0 }],
    ['snapshot', 5, true, { state: 'snapshot', match: 5 }],
    ['snapshot', 7, false, { state: 'snapshot', match: 7 }],
    ['snapshot', 7, true, { state: 'replicate', match: 7, next: 8 }],
  ] as const)(
    'in %s, an acknowledgement of %i (retained: %s) gives %j',
    (state, index, isRetained, expected) => {
      const progress = enter(state);
      progress.accepted(index, isRetained);
      expect(progress).toMatchObject(expected);
    },
  );

  it.each([
    ['probe', [10]],
    ['replicate', [6, 10]],
    ['snapshot', []],
  ] as const)('in %s, only rejections of %j are current', (state, current) => {
    expect([4, 5, 6, 10, 11].filter((index) => enter(state).isRejectionCurrent(index))).toEqual(
      current,
    );
  });

  it.each([
    ['probe', 'unreachable', { state: 'probe', isPaused: true }],
    ['replicate', 'unreachable', { state: 'probe', isPaused: false }],
    ['snapshot', 'unreachable', { state: 'snapshot', isPaused: true }],
    ['replicate', 'snapshotFinished', { state: 'replicate', isPaused: false }],
    ['snapshot', 'snapshotFinished', { state: 'probe', isPaused: true }],
  ] as const)('in %s, %s gives %j', (state, event, expected) => {
    const progress = enter(state);
    progress[event]();
    expect(progress).toMatchObject({ ...expected, next: 11 });
  });

  it('replicates again when a probe of the match index succeeds', () => {
    const progress = enter('replicate');
    progress.probe(5);
    progress.accepted(5, true);
    expect(progress.state).toBe('replicate');
  });

  it('widens its window with each acknowledgement, up to the limit', () => {
    const progress = enter('replicate');
    const windows = Array.from({ length: 4 }, () => {
      while (!progress.isPaused) progress.appendSent(progress.next, 0);
      const { inflight } = progress;
      progress.accepted(progress.next - 1, true);
      return inflight;
    });
    expect(windows).toEqual([8, 9, 10, 10]);
  });

  it('resends only after a tick without an acknowledgement', () => {
    const progress = new Progress(5, 10);
    progress.appendSent(6, 0);
    expect(progress.shouldResend()).toBe(false);
    progress.tick();
    expect(progress.shouldResend()).toBe(true);
    progress.tick();
    progress.accepted(6, true);
    progress.appendSent(7, 0);
    expect(progress.shouldResend()).toBe(false);
  });

  it('aborts at an append outside the window, and at a probe below the match index', () => {
    expect(() => {
      enter('probe').appendSent(11, 0);
    }).toThrow('within the window');
    expect(() => {
      enter('probe').probe(4);
    }).toThrow('never decreases');
  });
});
