import { beforeEach, describe, expect, it } from '@jest/globals';
import { Timeline } from '../../../apiserver/storage/revision-timeline.js';
import { SteppedClock } from '../../support/stepped-clock.js';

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

describe('a timeline', () => {
  it('knows what the store was at when a second was over', () => {
    expect(timeline.revisionAt(100_000)).toBe(5);
    expect(timeline.revisionAt(109_999)).toBe(5);
    expect(timeline.revisionAt(110_000)).toBe(7);
    expect(timeline.revisionAt(150_000)).toBe(7);
    expect(timeline.revisionAt(999_000)).toBe(8);
  });

  it('knows nothing of the time before it began', () => {
    expect(timeline.revisionAt(99_000)).toBeUndefined();
    expect(timeline.timeOf(5)).toBeUndefined();
    expect(timeline.beginMs).toBe(100_000);
  });

  it('knows when a revision came, to the second', () => {
    expect(timeline.timeOf(6)).toBe(110_000);
    expect(timeline.timeOf(8)).toBe(170_000);
    expect(timeline.timeOf(9)).toBeUndefined();
  });

  it('remembers who made the latest 10,000 changes', () => {
    for (let revision = 1; revision <= 10_001; revision++) timeline.written(revision, 'alice');
    expect(timeline.authorOf(1)).toBeUndefined();
    expect(timeline.authorOf(10_001)).toEqual({ user: 'alice', atMs: 170_500 });
  });
});
