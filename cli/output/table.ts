// Prints meta.k8s.io Tables in columns, as kubectl does. The rows of a watch keep the column widths
// of the rows before them.
import { alignColumns, measureColumns } from '../../runtime/text/columns.ts';
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.ts';
import { printable } from '../../runtime/text/sanitize.ts';

export interface Table {
  readonly columnDefinitions: readonly { readonly name: string; readonly priority: number }[];
  readonly rows: readonly {
    readonly cells: readonly unknown[];
    readonly object?: {
      readonly metadata?: {
        readonly namespace?: string;
        readonly resourceVersion?: string;
        readonly labels?: Readonly<Record<string, string>>;
      };
    };
  }[];
}

export interface TableOptions {
  /** Includes the columns with a priority above 0. */
  readonly wide: boolean;
  /** Adds a NAMESPACE column. */
  readonly namespaces: boolean;
  /** Adds an EVENT column with the type of the watch event. */
  readonly events: boolean;
  /** More rows will follow, so the columns start with spare width. */
  readonly expectsMoreRows: boolean;
  /** The width of the terminal. The spare width is left out if it would make the rows wrap. */
  readonly maxWidth?: number;
  readonly resourceVersions?: boolean;
  readonly labels?: boolean;
  /** The labels that each get a column. As in kubectl, its heading leaves out the label's prefix. */
  readonly labelColumns?: readonly string[];
  /** The column names are in upper case by default. */
  readonly heading?: 'upper-case' | 'verbatim' | 'none';
}

const minWidth = 3;
const columnGap = 3;

/** The initial column widths of a watch. Most names and cells fit into them. */
const watchWidths = { NAMESPACE: 16, NAME: 32, other: 8 } as const;

export class TablePrinter {
  readonly #options: TableOptions;
  /** Only the first Table of a watch is sure to have column definitions. */
  #columns: Table['columnDefinitions'] = [];
  #widths: number[] = [];

  constructor(options: TableOptions) {
    this.#options = options;
  }

  /** Formats the rows. The first call also returns the heading. */
  print(table: Table, event = ''): string {
    const isFirst = this.#columns.length === 0;
    if (isFirst) this.#columns = table.columnDefinitions;
    const visible = this.#columns
      .map((column, index) => ({ ...column, index }))
      .filter(({ priority }) => priority === 0 || this.#options.wide);
    const { events, namespaces, labels = false, heading: style = 'upper-case' } = this.#options;
    const { resourceVersions = false, labelColumns = [] } = this.#options;
    const heading = [
      ...(events ? ['EVENT'] : []),
      ...(namespaces ? ['NAMESPACE'] : []),
      ...visible.map(({ name }) => (style === 'verbatim' ? name : name.toUpperCase())),
      ...(resourceVersions ? ['RESOURCEVERSION'] : []),
      ...labelColumns.map((key) => printable(key.replace(/.*\//, '').toUpperCase())),
      ...(labels ? ['LABELS'] : []),
    ];
    const rows = table.rows.map(({ cells, object }) => [
      ...(events ? [event] : []),
      ...(namespaces ? [object?.metadata?.namespace ?? ''] : []),
      ...visible.map(({ index }) => cellText(cells[index])),
      ...(resourceVersions ? [cellText(object?.metadata?.resourceVersion)] : []),
      ...labelColumns.map((key) => cellText(labelOf(object?.metadata?.labels, key))),
      ...(labels ? [labelsText(object?.metadata?.labels)] : []),
    ]);
    if (isFirst && this.#options.expectsMoreRows) this.#reserveWidths(heading);
    return this.#formatRows(isFirst && style !== 'none' ? [heading, ...rows] : rows);
  }

  #reserveWidths(heading: readonly string[]): void {
    const widths = heading.map(watchWidthOf);
    const total = widths.reduce((sum, width) => sum + columnGap + width, -columnGap);
    if (total <= (this.#options.maxWidth ?? Infinity)) this.#widths.push(...widths);
  }

  #formatRows(rows: readonly (readonly string[])[]): string {
    this.#widths = measureColumns(rows, this.#widths).map((width) => Math.max(width, minWidth));
    return alignColumns(rows, columnGap, this.#widths)
      .map((line) => `${line}\n`)
      .join('');
  }
}

/** Aligns rows of text in columns. */
export function formatColumns(rows: readonly (readonly string[])[]): string {
  const columnDefinitions = (rows[0] ?? []).map((name) => ({ name, priority: 0 }));
  const options = { wide: false, namespaces: false, events: false, expectsMoreRows: false };
  return new TablePrinter({ ...options, heading: 'none' }).print({
    columnDefinitions,
    rows: rows.map((cells) => ({ cells })),
  });
}

const watchWidthOf = (heading: string): number =>
  heading === 'NAME' || heading === 'NAMESPACE' ? watchWidths[heading] : watchWidths.other;

const labelOf = (labels: Readonly<Record<string, string>> | undefined, key: string): string =>
  Object.entries(labels ?? {}).find(([each]) => each === key)?.[1] ?? '';

function labelsText(labels: Readonly<Record<string, string>> = {}): string {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  return pairs.length === 0 ? '<none>' : printable(pairs.sort().join(','));
}

function cellText(cell: unknown): string {
  if (cell === null || cell === undefined) return '<none>';
  return printable(
    typeof cell === 'string' ? (cell.split('\n')[0] ?? '') : stringifyJson(toJson(cell)),
  );
}
