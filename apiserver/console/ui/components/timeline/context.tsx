// What every part of the score is drawn from: the picture, the layout, and where a column stands in it.
import type { Desk } from '../../state/app-state.js';
import type { Layout } from '../../view-model/timeline-layout.js';
import { clamp } from '../../playback/animation.js';
import type { Picture } from '../../view-model/frame.js';

export interface Drawn {
  readonly desk: Desk;
  readonly layout: Layout;
  readonly picture: Picture;
  /** Where a column stands. */
  readonly x: (place: number) => number;
  /** Columns go softly at the left edge. None is beyond `now`. */
  readonly fade: (place: number) => number;
}

export function drawn(desk: Desk): Drawn {
  const layout = desk.layout.value;
  const picture = desk.picture.value;
  const width = layout.column / picture.density;
  const x = (place: number): number => layout.now - (picture.position - place) * width;
  const fade = (place: number): number =>
    clamp((x(place) - layout.left + 14) / 22) * clamp((layout.now + 14 - x(place)) / 12);
  return { desk, layout, picture, x, fade };
}

export const bottomOf = ({ members, log }: Layout): number => (members.at(-1) ?? log) + 16;

/** Numbers need room: of many columns every second, fifth, tenth has its own. */
export function labelEvery({ layout, picture }: Drawn): number {
  const room = String(picture.revision).length * 10 + 16;
  const needed = room / (layout.column / picture.density);
  return [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000].find((each) => each >= needed) ?? 5000;
}

/** The revision that a refused write has met. */
export function conflictOf({ thread, rows }: Picture): number | undefined {
  if (thread?.request.answered?.code !== 409) return undefined;
  const { name, plural } = thread.request;
  return rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))?.state
    ?.revision;
}
