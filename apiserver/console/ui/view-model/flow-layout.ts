// Where things are when one request is followed: a rail from the client to the watchers, on which the logs of all members lie side by
// side. In the units of timeline-layout.ts.
import type { Station } from '../../events.js';
import type { Layout } from './timeline-layout.js';
import { clamp, mix } from '../playback/animation.js';

export type Stop = Station | 'gate:admission' | 'gate:transaction' | 'gate:disk';

export interface LineLayout {
  readonly width: number;
  readonly pad: number;
  /** Of the rail. */
  readonly y: number;
  readonly stops: Readonly<Record<Stop, number>>;
  /** The place for the next entry, and how far the earlier ones are apart. */
  readonly logFrom: number;
  readonly logTo: number;
  readonly next: number;
  readonly apart: number;
  readonly cell: number;
  readonly members: readonly number[];
  readonly quorum: number;
  readonly revision: number;
  readonly watchersX: number;
  readonly watchers: readonly number[];
  readonly commandY: number;
  readonly evidence: { readonly top: number; readonly width: number; readonly height: number };
  readonly table: { readonly x: number; readonly y: number; readonly rows: number };
  readonly text: number;
  readonly small: number;
}

/** The line keeps its size on a phone, and pans with the request. */
const widthOnPhone = 1180;
/** Shares of the way between the left edge and the logs. */
const shares: Readonly<Record<Stop, number>> = {
  client: 0.015,
  permission: 0.2,
  'gate:admission': 0.31,
  admission: 0.42,
  rules: 0.63,
  'gate:transaction': 0.73,
  transaction: 0.83,
  'gate:disk': 0.97,
};

export function lineLayout(layout: Layout): LineLayout {
  const { height, pad, isNarrow, members, bar, text, small } = layout;
  const width = isNarrow ? widthOnPhone : layout.width;
  const inner = width - 2 * pad;
  const count = members.length;
  const apart =
    count > 3 ? 60 : isNarrow ? 92 : Math.round(mix(104, 124, clamp((height - 720) / 180)));
  const top = isNarrow ? 250 : Math.round(mix(196, 236, clamp((height - 720) / 180)));
  const y = top + (apart * Math.max(2, count - 1)) / 2;
  const logFrom = pad + inner * (count === 0 ? 0.66 : 0.465);
  const logTo = pad + inner * 0.705;
  const cell = count > 3 ? 26 : 34;
  const stops = Object.fromEntries(
    Object.entries(shares).map(([stop, share]) => [stop, pad + (logFrom - pad) * share]),
  ) as Record<Stop, number>; // as: the same keys
  const last = y + (apart * (count - 1)) / 2;
  const tableY = Math.max(last, y + apart) + 78;
  // On a phone the content stands below the logs.
  const below = isNarrow ? last + 62 : y + 62;
  const revision = pad + inner * 0.812;
  return {
    ...{ width, pad, y, stops, logFrom, logTo, cell, text, small, revision },
    next: logTo - cell / 2 - 12,
    apart: cell + 8,
    members: Array.from({ length: count }, (_, n) => y + (n - (count - 1) / 2) * apart),
    quorum: pad + inner * 0.752,
    watchersX: pad + inner * 0.872,
    watchers: [y - apart * 0.62, y + apart * 0.62],
    commandY: isNarrow ? 216 : top - 2,
    evidence: {
      top: below,
      width: isNarrow ? layout.width - 2 * pad : logFrom - pad - 24,
      height: bar - 16 - below,
    },
    table: { x: logFrom, y: tableY, rows: Math.max(0, Math.floor((bar - 24 - tableY) / 26)) },
  };
}
