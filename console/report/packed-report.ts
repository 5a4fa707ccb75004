// The form in which a report is stored and sent. Rows repeat most of their values, so each value is
// stored once. It is plain JSON, so that a secret scanner can read it.
import type { LogRow, Report, RunLog } from './report-types.ts';

export interface PackedReport extends Omit<Report, 'runs'> {
  readonly fields: readonly string[];
  readonly values: readonly unknown[];
  /** A row has one index of `values` for each field, or -1 if it lacks the field. */
  readonly runs: readonly (Omit<RunLog, 'rows'> & { readonly rows: readonly number[][] })[];
}

export function packReport(report: Report): PackedReport {
  const fields = [...new Set(report.runs.flatMap(({ rows }) => rows.flatMap(Object.keys)))];
  const indexByValue = new Map<unknown, number>();
  const indexOf = (value: unknown): number => {
    if (value === undefined) return -1;
    const index = indexByValue.get(value) ?? indexByValue.size;
    indexByValue.set(value, index);
    return index;
  };
  const runs = report.runs.map((run) => ({
    ...run,
    rows: run.rows.map((row) => fields.map((field) => indexOf(Reflect.get(row, field)))),
  }));
  return { ...report, runs, fields, values: [...indexByValue.keys()] };
}

export function unpackReport({ fields, values, runs, ...summary }: PackedReport): Report {
  const unpackRow = (indexes: readonly number[]): LogRow => {
    const entries = fields.map((field, column) => [field, values[indexes[column] ?? -1]]);
    // Safe because packReport took the fields from a LogRow.
    return Object.fromEntries(entries) as LogRow;
  };
  return { ...summary, runs: runs.map((run) => ({ ...run, rows: run.rows.map(unpackRow) })) };
}
