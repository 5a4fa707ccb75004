// The keyboard help. Every control in the UI is reachable by keyboard.
import { columnsPanel, plain } from './detail-panel.js';
import type { SelectionCaption } from './selection.js';

const keys: readonly (readonly [string, string])[] = [
  ['space', 'play, pause'],
  ['← →', 'previous, next step'],
  ['Home End', 'oldest, live'],
  ['↑ ↓', 'previous, next key'],
  ['Enter', 'open the selection'],
  ['/', 'browse all keys'],
  ['f', 'follow one request'],
  ['l', 'lessons'],
  ['1 2 3', 'select a member'],
  ['Tab', 'next control'],
  ['Esc', 'close'],
];

export const helpCaption: SelectionCaption = {
  headline: 'Keyboard shortcuts',
  description: 'Click any item for details. Drag the timeline to the right to go back in time.',
  panel: columnsPanel(keys.map(([key, description]) => plain(`${key.padEnd(9)} ${description}`))),
};
