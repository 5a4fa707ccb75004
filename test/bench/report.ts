// Formats the results as Markdown for docs/reference/performance.md.
import { cpus, availableParallelism, totalmem, type } from 'node:os';
import { median, type Measurement } from './case.ts';
import { sum, type Target } from './server.ts';

interface Row {
  readonly unit: Measurement['unit'];
  readonly isAmortized: boolean;
  readonly samples: Map<Target, number[]>;
}

const mean = (values: readonly number[]): number => sum(values) / values.length;

const formatNumber = (value: number): string =>
  value.toLocaleString('en-US', { maximumSignificantDigits: 3 });

export const formatValue = ({ value, unit }: Omit<Measurement, 'label'>): string =>
  `${formatNumber(value)}${unit === '%' ? '' : ' '}${unit}`;

const formatRange = (values: readonly number[]): string =>
  values.length < 2
    ? ''
    : ` [${formatNumber(Math.min(...values))} to ${formatNumber(Math.max(...values))}]`;

export function formatTable(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const [header, ...body] = rows.map((row) => row.map((cell, i) => cell.padEnd(widths[i]!)));
  const rule = widths.map((width) => '-'.repeat(width));
  return [header!, rule, ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

export class Report {
  readonly #targets: readonly Target[];
  readonly #rows = new Map<string, Row>();

  /** Ratios are relative to the first target. */
  constructor(targets: readonly Target[]) {
    this.#targets = targets;
  }

  add(target: Target, { label, value, unit, isAmortized = false }: Measurement): void {
    const row = this.#rows.get(label) ?? {
      unit,
      isAmortized,
      samples: new Map<Target, number[]>(),
    };
    this.#rows.set(label, row);
    row.samples.set(target, [...(row.samples.get(target) ?? []), value]);
  }

  format(scale: number): string {
    const names = this.#targets.map(({ name }) => name);
    const rows = [...this.#rows].map(([label, row]) => [label, ...this.#formatCells(row)]);
    const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
    return [
      `- Servers: ${this.#targets.map(({ version }) => version).join('; ')}.`,
      `- Machine: ${availableParallelism()} cores of ${cpus()[0]?.model}, ${memory}, ${type()}, Node.js ${process.versions.node}.`,
      `- The CPU time of a request is the mean of the rounds, and other values are medians. The scale is ${scale}.`,
      `- Lower is better. Brackets have the range of the rounds. Ratios are relative to the column ${names[0]}.`,
      '',
      formatTable([['Measurement', ...names], ...rows]),
    ].join('\n');
  }

  #formatCells({ unit, isAmortized, samples }: Row): string[] {
    const average = isAmortized ? mean : median;
    const columns = this.#targets.map((target) => samples.get(target) ?? []);
    const averages = columns.map(average);
    return averages.map((value, column) => {
      if (Number.isNaN(value)) return '';
      const ratio = value / averages[0]!;
      const hasRatio = column > 0 && unit !== '%' && Number.isFinite(ratio);
      const suffix = hasRatio ? ` (${ratio.toFixed(ratio < 2 ? 2 : 1)}x)` : '';
      return formatValue({ value, unit }) + formatRange(columns[column]!) + suffix;
    });
  }
}
