// Tests playback speed, stepping and permalinks.
import { describe, expect, test } from '@jest/globals';
import { Director } from '../../../../../apiserver/console/ui/playback/scheduler.js';
import { linkTo, shownFrom } from '../../../../../apiserver/console/ui/state/permalink.js';
import { Memory } from '../../../../../apiserver/console/ui/state/event-store.js';
import { positionAt, shownOf } from '../../../../../apiserver/console/ui/playback/animation.js';
import { pictureAt } from '../../../../../apiserver/console/ui/view-model/frame.js';
import { advanced, stepBack, stepOn } from '../../../../../apiserver/console/ui/playback/player.js';
import { wholeStory } from '../scripted-story.js';

const director = new Director(new Memory());
const { facts } = wholeStory();
director.hear(facts);
director.settle((facts.at(-1)?.at ?? 0) + 5000);
const { programme, memory } = director;
const story = { label: '1×', of: 'story', factor: 1 } as const;

describe('playback', () => {
  test('converts between real time and playback time in both directions', () => {
    for (let shown = 1; shown < programme.end; shown += 0.7) {
      expect(programme.shownAt(programme.realAt(shown))).toBeCloseTo(shown, 1);
    }
  });

  test('steps forward and back to the same position', () => {
    const first = stepOn(programme, 30);
    const second = stepOn(programme, first);
    expect(second).toBeGreaterThan(first);
    expect(stepBack(programme, second)).toBeCloseTo(first);
  });

  test('plays one millisecond per second at 1/1000 speed', () => {
    const pace = { label: '1/1000', of: 'real', factor: 1 / 1000 } as const;
    const from = programme.threads[1]?.from ?? 0;
    const next = advanced(programme, from, 1, { pace, isLive: false });
    expect(programme.realAt(next) - programme.realAt(from)).toBeCloseTo(1, 1);
  });

  test('speeds up in live mode when far behind', () => {
    const calm = advanced(programme, 1, 1, { pace: story, isLive: false });
    expect(calm).toBeCloseTo(2);
    expect(advanced(programme, 1, 1, { pace: story, isLive: true })).toBeGreaterThan(10);
  });

  test('converts between timeline position and playback time in both directions', () => {
    for (const place of [3, 7, 9]) {
      expect(positionAt(programme, shownOf(programme, place))).toBeCloseTo(place, 1);
    }
  });

  test('restores the playback position from a permalink', () => {
    const view = { columns: 9, rows: 4, watchers: 2 };
    for (const shown of [18, 44, 63]) {
      const picture = pictureAt(director, shown, view);
      const again = shownFrom(director, linkTo(memory, picture));
      expect(again).toBeCloseTo(shown, 1);
    }
  });
});
