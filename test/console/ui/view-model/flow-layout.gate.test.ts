// Tests the position of the selected request in the request flow view, from arrival to response.
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { layoutFor } from '../../../../console/ui/view-model/timeline-layout.ts';
import {
  computeFlowLayout,
  getFlowPosition,
} from '../../../../console/ui/view-model/flow-layout.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { computeFrame } from '../../../../console/ui/view-model/frame.ts';
import { buildFullScenario } from '../event-script.ts';

const scheduler = new PlaybackScheduler(new EventStore());
const { events } = buildFullScenario();
scheduler.handleEvents(events);
scheduler.scheduleUpTo((events.at(-1)?.at ?? 0) + 5000);
const window = {
  width: 1280,
  height: 720,
  memberCount: 3,
  isProjector: false,
  isKeyBrowserOpen: false,
};
const line = computeFlowLayout(layoutFor(window));
const [first] = scheduler.schedule.tracks;

function at(playbackTime: number) {
  const picture = computeFrame(scheduler, playbackTime, { columns: 9, rows: 4, watchers: 2 });
  return picture.narrated && getFlowPosition(line, picture, picture.narrated);
}

describe('request flow layout', () => {
  test('moves a request from the client through the logs to the revision, and back', () => {
    const [from, until] = [first?.from ?? 0, first?.until ?? 0];
    const places = Array.from({ length: 60 }, (_, n) => at(from + ((until - from) * n) / 60));
    const xs = places.map((columnNumber) => Math.round(columnNumber?.x ?? 0));
    const farthest = xs.indexOf(Math.max(...xs));
    expect(xs[0]).toBe(Math.round(line.stops.client));
    expect(xs[farthest]).toBe(Math.round(line.revisionX));
    expect(xs.slice(0, farthest + 1)).toEqual(xs.slice(0, farthest + 1).sort((a, b) => a - b));
    expect(xs.at(-1)).toBe(Math.round(line.stops.client));
  });

  test('draws a request as a capsule until it becomes a log entry', () => {
    expect(at((first?.from ?? 0) + 1)?.expansion).toBe(1);
    expect(at((first?.until ?? 0) - 1)?.expansion).toBe(0);
  });

  test('fits up to five members on every screen size', () => {
    for (const memberCount of [0, 1, 3, 5])
      for (const [width, height] of [
        [1280, 720],
        [1920, 1080],
        [390, 844],
      ] as const) {
        const layout = layoutFor({ ...window, width, height, memberCount });
        const { memberYs: ys, commandY, panel } = computeFlowLayout(layout);
        expect(ys).toHaveLength(memberCount);
        expect(Math.max(0, ...ys)).toBeLessThan(layout.barY - 20);
        expect(commandY).toBeLessThan(panel.top);
        expect(panel.height).toBeGreaterThan(40);
      }
  });
});
