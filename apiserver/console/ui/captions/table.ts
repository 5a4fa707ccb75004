// The caption and `kubectl get` table for a key prefix at the displayed revision.
import { shortKey } from './format.js';
import type { TableResponse } from '../state/api-types.js';
import type { SelectionCaption } from './selection.js';

const columnGap = 3;

/** Pads each column to the width of its widest cell. */
function alignColumns(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, n) =>
    Math.max(...rows.map((cells) => cells[n]?.length ?? 0)),
  );
  return rows
    .map((cells) => cells.map((cell, n) => cell.padEnd((widths[n] ?? 0) + columnGap)).join(''))
    .map((line) => line.trimEnd())
    .join('\n');
}

export function tableCaption(
  prefix: string,
  revision: number,
  table: TableResponse | undefined,
): SelectionCaption {
  const say = `${shortKey(prefix)} at revision ${revision}`;
  if (table === undefined) return { say, more: 'It is being read.' };
  const { columns, rows, count } = table;
  const [plural = ''] = shortKey(prefix).split('/');
  if (count === 0) return { say, more: 'There was nothing yet.', sheet: { text: '', lists: [] } };
  const rest = count > rows.length ? ` Here are the first ${rows.length}.` : '';
  return {
    say,
    more: `${count.toLocaleString('en')} of them.${rest} As \`kubectl get ${plural}\` printed it then: move the time, and it changes.`,
    sheet: { text: alignColumns([columns, ...rows]), isBig: true, lists: [] },
  };
}
