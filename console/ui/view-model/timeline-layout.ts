// Computes the timeline's layout for a window size. From top to bottom, the rows are watchers, keys
// and Raft logs. Columns are log entries, which scroll past a fixed `now` line.
import { clamp, lerp } from '../playback/animation.js';
import type { MarkerLocation } from '../playback/schedule.js';

export interface Layout {
  /** The size in layout units, which are scaled to fit the window. */
  readonly width: number;
  readonly height: number;
  readonly scale: number;
  readonly isNarrow: boolean;
  readonly pad: number;
  readonly left: number;
  readonly now: number;
  readonly right: number;
  readonly column: number;
  readonly text: number;
  readonly small: number;
  readonly dot: number;
  readonly headline: number;
  readonly description: number;
  readonly code: number;
  readonly terminal: number;
  readonly places: Readonly<Record<Exclude<MarkerLocation, 'key' | 'log'>, number>>;
  readonly watchers: readonly number[];
  readonly ruler: number;
  readonly keys: number;
  readonly keyHeight: number;
  /** The number of key rows, excluding the shared row for all other keys. */
  readonly keyRows: number;
  readonly log: number;
  readonly members: readonly number[];
  readonly bar: number;
}

export interface Viewport {
  readonly width: number;
  readonly height: number;
  readonly members: number;
  /** Uses larger fonts for projection. */
  readonly isProjector: boolean;
  /** True if the key browser is open. It takes the space of the detail panel and the watchers. */
  readonly isOpen: boolean;
}

/** A smaller window shows the whole page at a reduced scale. */
const minWidth = 1060;
const minHeight = 720;
const maxHeight = 900;
const narrowBreakpoint = 760;

export const layoutFor = (window: Viewport): Layout =>
  window.width < narrowBreakpoint ? narrowLayout(window) : wideLayout(window);

const stagePositions = (
  client: number,
  auth: number,
  spacing: number,
  disk: number,
): Layout['places'] => ({
  client,
  auth,
  'before:admission': auth + spacing * 0.5,
  admission: auth + spacing,
  validation: auth + spacing * 2,
  'before:transaction': auth + spacing * 2.5,
  transaction: auth + spacing * 3,
  'before:disk': disk,
});

function wideLayout({
  width: outer,
  height: outerHeight,
  members,
  isProjector,
  isOpen,
}: Viewport): Layout {
  const scale = Math.min(outerHeight / clamp(outerHeight, minHeight, maxHeight), outer / minWidth);
  const width = outer / scale;
  const height = outerHeight / scale;
  const tall = clamp((height - minHeight) / (maxHeight - minHeight));
  const byHeight = (from: number, to: number): number => Math.round(lerp(from, to, tall));
  const isCompact = width < 1200;
  const pad = isCompact ? 36 : byHeight(40, 52);
  const now = Math.min(Math.round(width * 0.67), width - pad - (isProjector ? 400 : 320));
  const left = pad + (isProjector ? byHeight(312, 330) : byHeight(248, 268));
  const stageHeight = byHeight(42, 50);
  const client = byHeight(36, 48);
  const auth = client + byHeight(76, 86);
  const bar = height - byHeight(60, 78);
  const memberHeight =
    members > 3 ? byHeight(25, 32) : isProjector ? byHeight(33, 38) : byHeight(28, 34);
  const firstMember = bar - byHeight(66, 74) - memberHeight * (members - 1);
  const log = members === 0 ? bar - 20 : firstMember - byHeight(27, 32);
  const breakpoint = log - byHeight(31, 33);
  const ruler = isOpen ? client + byHeight(100, 116) : byHeight(336, 404);
  const keys = ruler + byHeight(isProjector ? 38 : 34, isProjector ? 44 : 40);
  const keyHeight = isProjector ? byHeight(36, 42) : byHeight(29, 35);
  return {
    ...{ width, height, scale, isNarrow: false, pad, left, now, right: now + 32 },
    column: (now - left) / 9.4,
    ...(isProjector
      ? {
          text: 21,
          small: 19,
          headline: isCompact ? 38 : byHeight(40, 50),
          description: 23,
          code: 18,
          terminal: 23,
        }
      : {
          text: byHeight(15, 16),
          small: 15,
          headline: isCompact ? 32 : byHeight(34, 42),
          description: isCompact ? 17 : byHeight(17, 19),
          code: 15,
          terminal: isCompact ? 17 : byHeight(18, 21),
        }),
    dot: byHeight(8, 9),
    places: stagePositions(client, auth, stageHeight, breakpoint),
    watchers: isOpen
      ? []
      : isProjector
        ? [byHeight(292, 356)]
        : [byHeight(280, 338), byHeight(302, 364)],
    ...{ ruler, keys, keyHeight, log, bar },
    keyRows: Math.max(1, Math.floor((breakpoint - 23 - keys) / keyHeight) + 1),
    members: Array.from({ length: members }, (_, n) => firstMember + memberHeight * n),
  };
}

function narrowLayout({ width, height: outerHeight, members, isOpen }: Viewport): Layout {
  const height = Math.max(outerHeight, 640);
  const [pad, now] = [20, width - 40];
  const bar = height - 96;
  const memberHeight = 36;
  const firstMember = bar - 50 - memberHeight * (members - 1);
  const log = members === 0 ? bar - 20 : firstMember - 36;
  const stageHeight = 28;
  const client = isOpen ? 96 : Math.max(170, Math.min(190, log - 430));
  const watchersY = client + stageHeight * 5 + 18;
  const ruler = isOpen ? 130 : watchersY + 64;
  const keys = ruler + 38;
  return {
    ...{ width, height, scale: outerHeight / height, isNarrow: true, pad, left: pad, now },
    ...{ right: now + 14, column: (now - pad) / 7.2, text: 14, small: 13, dot: 7 },
    ...{ headline: 27, description: 15, code: 12, terminal: 13 },
    places: stagePositions(client, client + stageHeight, stageHeight, log - 14),
    watchers: isOpen ? [] : [watchersY, watchersY + 30],
    ...{ ruler, keys, keyHeight: 33, log, bar },
    keyRows: Math.max(1, Math.floor((log - 30 - keys) / 33) + 1),
    members: Array.from({ length: members }, (_, n) => firstMember + memberHeight * n),
  };
}
