// The layout of the request flow view: a horizontal path from the client to the watchers, with the
// members' logs in parallel. It uses the same units as the timeline layout.
import type { RequestStage } from '../../events.js';
import type { Layout } from './timeline-layout.js';
import { clamp, lerp } from '../playback/animation.js';

export type FlowStop = RequestStage | 'before:admission' | 'before:transaction' | 'before:disk';

export interface FlowLayout {
  readonly width: number;
  readonly pad: number;
  /** The y coordinate of the path. */
  readonly y: number;
  readonly stops: Readonly<Record<FlowStop, number>>;
  /** The horizontal extent of the logs. */
  readonly logFrom: number;
  readonly logTo: number;
  readonly nextEntryX: number;
  readonly entrySpacing: number;
  readonly entrySize: number;
  readonly memberYs: readonly number[];
  readonly quorumX: number;
  readonly revisionX: number;
  readonly watchersX: number;
  readonly watcherYs: readonly number[];
  readonly commandY: number;
  readonly panel: { readonly top: number; readonly width: number; readonly height: number };
  readonly table: { readonly x: number; readonly y: number; readonly rows: number };
  readonly fontSize: number;
  readonly smallFontSize: number;
}

/** On a phone, the view keeps this width and pans with the request. */
const widthOnPhone = 1180;
/** The position of each stop, as a fraction of the distance from the left edge to the logs. */
const stopFractions: Readonly<Record<FlowStop, number>> = {
  client: 0.015,
  auth: 0.17,
  'before:admission': 0.28,
  admission: 0.39,
  validation: 0.6,
  'before:transaction': 0.71,
  transaction: 0.81,
  'before:disk': 0.955,
};

export function computeFlowLayout(layout: Layout): FlowLayout {
  const { height, pad, isNarrow, memberYs, barY, fontSize, smallFontSize } = layout;
  const width = isNarrow ? widthOnPhone : layout.width;
  const inner = width - 2 * pad;
  const count = memberYs.length;
  const memberSpacing =
    count > 3 ? 60 : isNarrow ? 92 : Math.round(lerp(88, 112, clamp((height - 720) / 180)));
  const top = isNarrow ? 250 : Math.round(lerp(226, 266, clamp((height - 720) / 180)));
  const y = top + (memberSpacing * Math.max(2, count - 1)) / 2;
  const logFrom = pad + inner * (count === 0 ? 0.66 : 0.465);
  const logTo = pad + inner * 0.705;
  const entrySize = count > 3 ? 26 : 34;
  const stops = Object.fromEntries(
    Object.entries(stopFractions).map(([stop, share]) => [stop, pad + (logFrom - pad) * share]),
  ) as Record<FlowStop, number>; // Safe because the keys are unchanged.
  const lastMemberY = y + (memberSpacing * (count - 1)) / 2;
  const tableY = Math.max(lastMemberY, y + memberSpacing) + 86;
  // On a phone, the detail panel goes below the logs.
  const below = isNarrow ? lastMemberY + 62 : y + 66;
  const revisionX = pad + inner * 0.842;
  return {
    width,
    pad,
    y,
    stops,
    logFrom,
    logTo,
    entrySize,
    fontSize,
    smallFontSize,
    revisionX,
    nextEntryX: logTo - entrySize / 2 - 12,
    entrySpacing: entrySize + 8,
    memberYs: Array.from({ length: count }, (_, n) => y + (n - (count - 1) / 2) * memberSpacing),
    quorumX: pad + inner * 0.752,
    watchersX: pad + inner * 0.9,
    watcherYs: [y - memberSpacing * 0.62, y + memberSpacing * 0.62],
    commandY: isNarrow ? 216 : y - 112,
    panel: {
      top: below,
      width: isNarrow ? layout.width - 2 * pad : logFrom - pad - 24,
      height: barY - 36 - below,
    },
    table: { x: logFrom, y: tableY, rows: Math.max(0, Math.floor((barY - 36 - tableY) / 26)) },
  };
}
