// Tests playback speed, stepping and permalinks.
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { buildPermalink, resolvePermalink } from '../../../../console/ui/state/permalink.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { positionAt, playbackTimeOfColumn } from '../../../../console/ui/playback/animation.ts';
import { computeFrame } from '../../../../console/ui/view-model/frame.ts';
import { advancePlayback, stepBack, stepForward } from '../../../../console/ui/playback/player.ts';
import { buildFullScenario } from '../event-script.ts';

const scheduler = new PlaybackScheduler(new EventStore());
const { events } = buildFullScenario();
scheduler.handleEvents(events);
scheduler.scheduleUpTo((events.at(-1)?.at ?? 0) + 5000);
const { schedule, eventStore } = scheduler;
const story = { label: '1×', relativeTo: 'narration', factor: 1 } as const;

describe('playback', () => {
  test('converts between real time and playback time in both directions', () => {
    for (let playbackTime = 1; playbackTime < schedule.end; playbackTime += 0.7) {
      expect(schedule.playbackTimeAt(schedule.realTimeAt(playbackTime))).toBeCloseTo(
        playbackTime,
        1,
      );
    }
  });

  test('steps forward and back to the same position', () => {
    const first = stepForward(schedule, 30);
    const second = stepForward(schedule, first);
    expect(second).toBeGreaterThan(first);
    expect(stepBack(schedule, second)).toBeCloseTo(first);
  });

  test('plays one millisecond per second at 1/1000 speed', () => {
    const speed = { label: '1/1000', relativeTo: 'real', factor: 1 / 1000 } as const;
    const from = schedule.tracks[1]?.from ?? 0;
    const next = advancePlayback(schedule, from, 1, { speed, isLive: false });
    expect(schedule.realTimeAt(next) - schedule.realTimeAt(from)).toBeCloseTo(1, 1);
  });

  test('speeds up in live mode when far behind', () => {
    const calm = advancePlayback(schedule, 1, 1, { speed: story, isLive: false });
    expect(calm).toBeCloseTo(2);
    expect(advancePlayback(schedule, 1, 1, { speed: story, isLive: true })).toBeGreaterThan(10);
  });

  test('converts between timeline position and playback time in both directions', () => {
    for (const columnNumber of [3, 7, 9]) {
      expect(positionAt(schedule, playbackTimeOfColumn(schedule, columnNumber))).toBeCloseTo(
        columnNumber,
        1,
      );
    }
  });

  test('restores the playback position from a permalink', () => {
    const view = { columns: 9, rows: 4, watchers: 2 };
    for (const playbackTime of [18, 44, 63]) {
      const picture = computeFrame(scheduler, playbackTime, view);
      const cleanup = resolvePermalink(scheduler, buildPermalink(eventStore, picture));
      expect(cleanup).toBeCloseTo(playbackTime, 1);
    }
  });
});
