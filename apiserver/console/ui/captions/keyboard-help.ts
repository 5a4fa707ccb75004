// The keyboard help. Every control in the UI is reachable by keyboard.
import { inColumns, plain } from './detail-panel.js';
import type { SelectionCaption } from './selection.js';

const keys: readonly (readonly [string, string])[] = [
  ['space', 'play, pause'],
  ['← →', 'one sentence back, on'],
  ['Home End', 'the oldest, now'],
  ['↑ ↓', 'from key to key'],
  ['Enter', 'open what is chosen'],
  ['/', 'all keys'],
  ['f', 'follow one request'],
  ['1 2 3', 'a member'],
  ['Tab', 'gates, faults, the bar'],
  ['Esc', 'close'],
];

export const helpCaption: SelectionCaption = {
  say: 'The keyboard does it, too.',
  more: 'With the mouse: click whatever you want to know more of, and pull the lines to go back.',
  evidence: inColumns(keys.map(([key, description]) => plain(`${key.padEnd(9)} ${description}`))),
};
