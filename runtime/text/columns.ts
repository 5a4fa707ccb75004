// Aligns rows of text in columns.

type Rows = readonly (readonly string[])[];

/** Returns the width of each column: that of its widest cell, and at least that in `minWidths`. */
export function measureColumns(rows: Rows, minWidths: readonly number[] = []): number[] {
  const widths = [...minWidths];
  for (const row of rows) {
    for (const [index, cell] of row.entries())
      widths[index] = Math.max(widths[index] ?? 0, cell.length);
  }
  return widths;
}

/** Returns a line for each row, with `gap` spaces between the columns and none after the last. */
export function alignColumns(
  rows: Rows,
  gap: number,
  widths: readonly number[] = measureColumns(rows),
): string[] {
  const pad = (cell: string, index: number): string => cell.padEnd((widths[index] ?? 0) + gap);
  return rows.map((row) => row.map(pad).join('').trimEnd());
}
