import { Timeline } from '../../../apiserver/storage/revision-timeline.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

let clock: SteppedClock;
let timeline: Timeline;

beforeEach(() => {
  clock = new SteppedClock(100_000);
  timeline = new Timeline(clock);
  timeline.reached(5);
  clock.advance(10_000);
  timeline.reached(6);
  clock.advance(500);
  timeline.reached(7);
  clock.advance(60_000);
  timeline.reached(8);
});

describe('the revision timeline', () => {
  it('returns the revision at the end of a given second', () => {
    expect(timeline.revisionAt(100_000)).toBe(5);
    expect(timeline.revisionAt(109_999)).toBe(5);
    expect(timeline.revisionAt(110_000)).toBe(7);
    expect(timeline.revisionAt(150_000)).toBe(7);
    expect(timeline.revisionAt(999_000)).toBe(8);
  });

  it('returns undefined for times before it started', () => {
    expect(timeline.revisionAt(99_000)).toBeUndefined();
    expect(timeline.timeOf(5)).toBeUndefined();
    expect(timeline.beginMs).toBe(100_000);
  });

  it('returns the time of a revision, to the second', () => {
    expect(timeline.timeOf(6)).toBe(110_000);
    expect(timeline.timeOf(8)).toBe(170_000);
    expect(timeline.timeOf(9)).toBeUndefined();
  });

  it('retains the authors of the latest 10,000 changes', () => {
    for (let revision = 1; revision <= 10_001; revision++) timeline.written(revision, 'alice');
    expect(timeline.authorOf(1)).toBeUndefined();
    expect(timeline.authorOf(10_001)).toEqual({ user: 'alice', atMs: 170_500 });
  });
});

it('a Timeline forgets the revisions after the one that a restore returns to', () => {
  const time = new SteppedClock(1000);
  const restored = new Timeline(time);
  expect([restored.revision, restored.beginMs]).toEqual([0, undefined]);
  for (const revision of [1, 2, 3]) {
    restored.written(revision, 'ann');
    restored.reached(revision);
    time.advance(1000);
  }
  restored.reached(2);
  expect([2, 3].map((revision) => restored.authorOf(revision)?.user)).toEqual(['ann', undefined]);
  expect([
    restored.revision,
    restored.beginMs,
    restored.revisionAt(3000),
    restored.timeOf(2),
    restored.timeOf(3),
  ]).toEqual([2, 1000, 2, 2000, undefined]);
});

it('a Timeline drops the older half of its samples above 100,000 seconds', () => {
  let revision = 0;
  const long = new Timeline({ now: () => revision * 1000 });
  for (; revision < 100_000; revision++)
    for (let count = 0; count < 2; count++) long.reached(revision);
  expect(long.beginMs).toBe(0);
  long.reached(revision);
  expect(long.beginMs).toBe(50_000_000);
});
