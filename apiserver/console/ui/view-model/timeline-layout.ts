// Computes the timeline's layout for a window size. From top to bottom, the rows are watchers, keys
// and Raft logs. Columns are log entries, which scroll past a fixed `now` line.
import { clamp, mix } from '../playback/animation.js';
import type { Place } from '../playback/schedule.js';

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
  readonly say: number;
  readonly more: number;
  readonly code: number;
  readonly terminal: number;
  readonly places: Readonly<Record<Exclude<Place, 'key' | 'log'>, number>>;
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

export interface Window {
  readonly width: number;
  readonly height: number;
  readonly members: number;
  /** Uses larger fonts for projection. */
  readonly isProjector: boolean;
  /** True if the key browser is open. It takes the space of the detail panel and the watchers. */
  readonly isOpen: boolean;
}

const heightMin = 720;
const heightMax = 900;
const narrowBelow = 760;

export const layoutFor = (window: Window): Layout =>
  window.width < narrowBelow ? narrow(window) : wide(window);

function wide({ width: outer, height: outerHeight, members, isProjector, isOpen }: Window): Layout {
  const scale = outerHeight / clamp(outerHeight, heightMin, heightMax);
  const width = outer / scale;
  const height = outerHeight / scale;
  const tall = clamp((height - heightMin) / (heightMax - heightMin));
  const grows = (from: number, to: number): number => Math.round(mix(from, to, tall));
  const pad = width < 1000 ? 28 : grows(40, 52);
  const now = Math.round(width * 0.67);
  const left = pad + (isProjector ? grows(312, 330) : grows(248, 268));
  const station = grows(46, 58);
  const client = grows(48, 64);
  const bar = height - grows(60, 78);
  const memberHeight = members > 3 ? grows(25, 32) : isProjector ? grows(33, 38) : grows(28, 34);
  const firstMember = bar - grows(40, 56) - memberHeight * (members - 1);
  const log = members === 0 ? bar - 20 : firstMember - grows(27, 32);
  const gate = log - grows(26, 32);
  const ruler = isOpen ? client + grows(80, 96) : grows(336, 424);
  const keys = ruler + grows(isProjector ? 38 : 34, isProjector ? 44 : 40);
  const keyHeight = isProjector ? grows(36, 42) : grows(29, 35);
  return {
    ...{ width, height, scale, isNarrow: false, pad, left, now, right: now + 32 },
    column: (now - left) / 9.4,
    ...(isProjector
      ? { text: 21, small: 19, say: grows(46, 56), more: 23, code: 18, terminal: 23 }
      : {
          text: grows(15, 16),
          small: 15,
          say: grows(38, 46),
          more: grows(17, 19),
          code: 15,
          terminal: grows(19, 21),
        }),
    dot: grows(8, 9),
    places: {
      client,
      permission: client + station,
      'gate:admission': client + station * 1.5,
      admission: client + station * 2,
      rules: client + station * 3,
      'gate:transaction': client + station * 3.5,
      transaction: client + station * 4,
      'gate:disk': gate,
    },
    watchers: isOpen ? [] : isProjector ? [grows(292, 372)] : [grows(276, 352), grows(300, 380)],
    ...{ ruler, keys, keyHeight, log, bar },
    keyRows: Math.max(1, Math.floor((gate - 24 - keys) / keyHeight) + 1),
    members: Array.from({ length: members }, (_, n) => firstMember + memberHeight * n),
  };
}

function narrow({ width, height: outerHeight, members, isOpen }: Window): Layout {
  const height = Math.max(outerHeight, 640);
  const [pad, now] = [20, width - 40];
  const bar = height - 96;
  const memberHeight = 36;
  const firstMember = bar - 50 - memberHeight * (members - 1);
  const log = members === 0 ? bar - 20 : firstMember - 36;
  const station = 28;
  const client = isOpen ? 96 : Math.max(170, Math.min(190, log - 430));
  const told = client + station * 5 + 18;
  const ruler = isOpen ? 130 : told + 64;
  const keys = ruler + 38;
  return {
    ...{ width, height, scale: outerHeight / height, isNarrow: true, pad, left: pad, now },
    ...{ right: now + 14, column: (now - pad) / 7.2, text: 14, small: 13, dot: 7 },
    ...{ say: 27, more: 15, code: 12, terminal: 13 },
    places: {
      client,
      permission: client + station,
      'gate:admission': client + station * 1.5,
      admission: client + station * 2,
      rules: client + station * 3,
      'gate:transaction': client + station * 3.5,
      transaction: client + station * 4,
      'gate:disk': log - 14,
    },
    watchers: isOpen ? [] : [told, told + 30],
    ...{ ruler, keys, keyHeight: 33, log, bar },
    keyRows: Math.max(1, Math.floor((log - 30 - keys) / 33) + 1),
    members: Array.from({ length: members }, (_, n) => firstMember + memberHeight * n),
  };
}
