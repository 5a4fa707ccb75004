// Computes the timeline's layout for a window size. From top to bottom, the rows are watchers, keys
// and Raft logs. Columns are log entries, which scroll past a fixed `now` line.
import { clamp, lerp } from '../playback/animation.ts';
import type { MarkerLocation } from '../playback/schedule.ts';

export interface Layout {
  /** The size in layout units, which are scaled to fit the window. */
  readonly width: number;
  readonly height: number;
  readonly scale: number;
  readonly isNarrow: boolean;
  readonly pad: number;
  readonly left: number;
  /** The position of the `now` line, at which requests descend and new columns appear. */
  readonly nowX: number;
  readonly right: number;
  readonly columnWidth: number;
  readonly fontSize: number;
  readonly smallFontSize: number;
  /** The size that is 12 pixels on the screen, or 16 with large text. */
  readonly minFontSize: number;
  readonly dotRadius: number;
  readonly headlineSize: number;
  readonly descriptionSize: number;
  readonly codeSize: number;
  readonly terminalSize: number;
  readonly markerYs: Readonly<Record<Exclude<MarkerLocation, 'key' | 'log'>, number>>;
  readonly watcherYs: readonly number[];
  /** The position of the row of revision numbers. */
  readonly rulerY: number;
  readonly keysY: number;
  readonly keyHeight: number;
  /** The number of key rows, excluding the shared row for all other keys. */
  readonly keyRows: number;
  readonly logY: number;
  readonly memberYs: readonly number[];
  /** The top of the Raft view, below its caption. */
  readonly raftY: number;
  /** The position of the playback bar. */
  readonly barY: number;
}

export interface Viewport {
  readonly width: number;
  readonly height: number;
  readonly memberCount: number;
  /** Uses larger fonts for projection. */
  readonly isProjector: boolean;
  /** True if the key browser is open. It takes the space of the detail panel and the watchers. */
  readonly isKeyBrowserOpen: boolean;
}

/** A smaller window shows the whole page at a reduced scale. */
const minWidth = 1060;
const minHeight = 720;
const maxHeight = 900;
const narrowBreakpoint = 760;

/** The height of the row of tabs, in screen pixels. The layout's origin is below it. */
export const tabsHeight = 30;

export function layoutFor(window: Viewport): Layout {
  const view = { ...window, height: Math.max(1, window.height - tabsHeight) };
  return window.width < narrowBreakpoint ? narrowLayout(view) : wideLayout(view);
}

const stagePositions = (
  clientY: number,
  authY: number,
  spacing: number,
  diskY: number,
): Layout['markerYs'] => ({
  client: clientY,
  auth: authY,
  'before:admission': authY + spacing * 0.5,
  admission: authY + spacing,
  validation: authY + spacing * 2,
  'before:transaction': authY + spacing * 2.5,
  transaction: authY + spacing * 3,
  'before:disk': diskY,
});

function fontSizes(
  isProjector: boolean,
  isCompact: boolean,
  byHeight: (from: number, to: number) => number,
): Pick<Layout, Exclude<keyof Layout & `${string}Size`, 'minFontSize'>> {
  if (isProjector)
    return {
      fontSize: 21,
      smallFontSize: 19,
      headlineSize: isCompact ? 38 : byHeight(40, 50),
      descriptionSize: 23,
      codeSize: 18,
      terminalSize: 23,
    };
  return {
    fontSize: byHeight(15, 16),
    smallFontSize: 15,
    headlineSize: isCompact ? 32 : byHeight(34, 42),
    descriptionSize: isCompact ? 17 : byHeight(17, 19),
    codeSize: 15,
    terminalSize: isCompact ? 17 : byHeight(18, 21),
  };
}

function wideLayout({
  width: outerWidth,
  height: outerHeight,
  memberCount,
  isProjector,
  isKeyBrowserOpen,
}: Viewport): Layout {
  const scale = Math.min(
    outerHeight / clamp(outerHeight, minHeight, maxHeight),
    outerWidth / minWidth,
  );
  const width = outerWidth / scale;
  const height = outerHeight / scale;
  const tallness = clamp((height - minHeight) / (maxHeight - minHeight));
  const byHeight = (from: number, to: number): number => Math.round(lerp(from, to, tallness));
  const isCompact = width < 1200;
  const pad = isCompact ? 36 : byHeight(40, 52);
  const nowX = Math.min(Math.round(width * 0.67), width - pad - (isProjector ? 400 : 320));
  const left = pad + (isProjector ? byHeight(312, 330) : byHeight(248, 268));
  const stageHeight = byHeight(42, 50);
  const clientY = byHeight(36, 48);
  const authY = clientY + byHeight(76, 86);
  const barY = height - byHeight(60, 78);
  const memberHeight =
    memberCount > 3 ? byHeight(25, 32) : isProjector ? byHeight(33, 38) : byHeight(28, 34);
  const firstMemberY = barY - byHeight(66, 74) - memberHeight * (memberCount - 1);
  const logY = memberCount === 0 ? barY - 20 : firstMemberY - byHeight(27, 32);
  const breakpointY = logY - byHeight(31, 33);
  const rulerY = isKeyBrowserOpen ? clientY + byHeight(100, 116) : byHeight(336, 404);
  const keysY = rulerY + byHeight(isProjector ? 38 : 34, isProjector ? 44 : 40);
  const keyHeight = isProjector ? byHeight(36, 42) : byHeight(29, 35);
  return {
    width,
    height,
    scale,
    isNarrow: false,
    pad,
    left,
    nowX,
    right: nowX + 32,
    columnWidth: (nowX - left) / 9.4,
    ...fontSizes(isProjector, isCompact, byHeight),
    minFontSize: Math.ceil((isProjector ? 16 : 12) / scale),
    raftY: isProjector ? 186 : 166,
    dotRadius: byHeight(8, 9),
    markerYs: stagePositions(clientY, authY, stageHeight, breakpointY),
    watcherYs: isKeyBrowserOpen
      ? []
      : isProjector
        ? [byHeight(292, 356)]
        : [byHeight(280, 338), byHeight(302, 364)],
    rulerY,
    keysY,
    keyHeight,
    logY,
    barY,
    keyRows: Math.max(1, Math.floor((breakpointY - 23 - keysY) / keyHeight) + 1),
    memberYs: Array.from({ length: memberCount }, (_, n) => firstMemberY + memberHeight * n),
  };
}

function narrowLayout({
  width,
  height: outerHeight,
  memberCount,
  isKeyBrowserOpen,
}: Viewport): Layout {
  const height = Math.max(outerHeight, 640);
  const [pad, nowX] = [20, width - 40];
  const barY = height - 96;
  const memberHeight = 36;
  const firstMemberY = barY - 50 - memberHeight * (memberCount - 1);
  const logY = memberCount === 0 ? barY - 20 : firstMemberY - 36;
  const stageHeight = 28;
  const clientY = isKeyBrowserOpen ? 96 : Math.max(170, Math.min(190, logY - 430));
  const watchersY = clientY + stageHeight * 5 + 18;
  const rulerY = isKeyBrowserOpen ? 130 : watchersY + 64;
  const keysY = rulerY + 38;
  return {
    width,
    height,
    scale: outerHeight / height,
    isNarrow: true,
    pad,
    left: pad,
    nowX,
    right: nowX + 14,
    columnWidth: (nowX - pad) / 7.2,
    fontSize: 14,
    smallFontSize: 13,
    minFontSize: 12,
    raftY: 170,
    dotRadius: 7,
    headlineSize: 27,
    descriptionSize: 15,
    codeSize: 12,
    terminalSize: 13,
    markerYs: stagePositions(clientY, clientY + stageHeight, stageHeight, logY - 14),
    watcherYs: isKeyBrowserOpen ? [] : [watchersY, watchersY + 30],
    rulerY,
    keysY,
    keyHeight: 33,
    logY,
    barY,
    keyRows: Math.max(1, Math.floor((logY - 30 - keysY) / 33) + 1),
    memberYs: Array.from({ length: memberCount }, (_, n) => firstMemberY + memberHeight * n),
  };
}
