// The caption and `kubectl get` table for a key prefix at the displayed revision.
import { pluralize, shortKey } from './format.js';
import type { SelectionCaption } from './selection.js';
import type { TableResponse } from '../../api-types.js';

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
  const headline = `${shortKey(prefix)} at revision ${revision}`;
  if (table === undefined) return { headline, description: 'Loading…' };
  const { columns, rows, count } = table;
  // The keys of a custom resource start with its API group, which contains a dot.
  const [first = '', second = ''] = shortKey(prefix).split('/');
  const plural = first.includes('.') ? `${second}.${first}` : first;
  if (count === 0)
    return {
      headline,
      description: 'No objects at this revision.',
      sheet: { text: '', lists: [] },
    };
  const rest = count > rows.length ? ` The first ${rows.length} are shown.` : '';
  return {
    headline,
    description: `${pluralize(count, 'object')}, as \`kubectl get ${plural}\` would show.${rest} Move the time slider for other revisions.`,
    sheet: { text: alignColumns([columns, ...rows]), isBig: true, lists: [] },
  };
}
