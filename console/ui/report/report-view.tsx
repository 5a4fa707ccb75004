// The failure page, which is the console's request view and also the whole of a report file.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Report, ResultGrid, TextSection } from '../../report/report-types.ts';
import { counterpartOf } from './log-view.ts';
import type { ShowKey } from './request-details.tsx';
import { RunTable } from './run-table.tsx';

interface ReportViewProps {
  readonly report: Report;
  readonly onShowKey?: ShowKey;
  /** Controls that follow the title. */
  readonly children?: ComponentChildren;
}

interface Selection {
  /** An index of the findings. */
  readonly selected: number;
  /** It takes the place of the finding's text, so that the runs stay where they are. */
  readonly section?: TextSection;
}

interface SelectionProps {
  readonly selection: Selection;
  readonly onSelect: (selection: Selection) => void;
}

export function ReportView({ report, onShowKey, children }: ReportViewProps) {
  const { title, verdict, sections, grid, findings = [], runs, failedAt } = report;
  const [selection, select] = useState<Selection>({ selected: 0 });
  const { selected, section } = selection;
  const finding = findings[selected];
  const shownRuns = finding?.runs
    ? finding.runs.flatMap((name) => runs.filter((run) => run.title === name))
    : runs.slice(0, 1);
  return (
    <article class="report">
      <header>
        {verdict && <span class={`badge ${verdict.outcome}`}>{verdict.label}</span>}
        <h1 title={title}>{title}</h1>
        {children}
      </header>
      <div class={finding ? 'texts findings' : 'texts'}>
        {grid && <Grid grid={grid} selection={selection} onSelect={select} />}
        {finding && <FindingList report={report} selection={selection} onSelect={select} />}
        {(finding ? [section ?? finding] : sections).map((each) => (
          <Text key={`${selected} ${each.title}`} {...each} />
        ))}
      </div>
      {finding?.replay && (
        <p class="replay">
          Replay: <code>{finding.replay}</code>
        </p>
      )}
      <div class={shownRuns.length > 1 ? 'runs side-by-side' : 'runs'}>
        {shownRuns.map((run) => (
          <RunTable
            key={`${selected} ${run.title}`}
            run={run}
            other={shownRuns.find((each) => each !== run)}
            focusId={counterpartOf(shownRuns[0] ?? run, run)}
            hasTitle={runs.length > 1}
            initialSearch={finding?.objectName ?? ''}
            failedAt={failedAt}
            onShowKey={onShowKey}
          />
        ))}
      </div>
    </article>
  );
}

function FindingList({ report, selection, onSelect }: SelectionProps & { report: Report }) {
  const item = (own: Selection, label: ComponentChildren) => (
    <li>
      <button
        type="button"
        aria-current={own.selected === selection.selected && own.section === selection.section}
        onClick={onSelect.bind(null, own)}
      >
        {label}
      </button>
    </li>
  );
  return (
    <ul aria-label="Findings">
      {report.findings?.map(
        ({ outcome, title, isRepeat = false }, selected) =>
          !isRepeat &&
          item({ selected }, [<span class={`badge ${outcome}`}>{outcome}</span>, ` ${title}`]),
      )}
      {report.sections.map((section) => item({ ...selection, section }, section.title))}
    </ul>
  );
}

const Text = ({ title, text }: TextSection) => (
  <details open>
    <summary>{title}</summary>
    <pre tabIndex={0}>{text}</pre>
  </details>
);

/** The grid of a long scenario scrolls, and the selected result must not be hidden. */
function scrollIntoGrid(button: HTMLButtonElement | null): void {
  // The element is not in the page until rendering has finished.
  void Promise.resolve().then(() =>
    button?.scrollIntoView({ block: 'nearest', inline: 'nearest' }),
  );
}

const Grid = ({ grid, selection, onSelect }: SelectionProps & { grid: ResultGrid }) => (
  <table class="grid" aria-label={grid.title}>
    <caption>
      {grid.legend?.map(({ label, outcome, tooltip }) => (
        <span key={label}>
          <span class={`badge ${outcome}`}>{label}</span>
          {tooltip}
        </span>
      ))}
    </caption>
    <thead>
      <tr>
        {[grid.title, ...grid.columns].map((title, index) => (
          <th key={index}>{title}</th>
        ))}
      </tr>
    </thead>
    <tbody>
      {grid.rows.map(({ title, cells }) => (
        <tr key={title}>
          <th>{title}</th>
          {cells.map((results, column) => (
            <td key={column}>
              {results.map(({ label, outcome, tooltip, finding }, index) => (
                <button
                  key={index}
                  type="button"
                  class={`badge ${outcome}`}
                  title={tooltip}
                  ref={finding === selection.selected ? scrollIntoGrid : null}
                  disabled={finding === undefined}
                  aria-current={finding === selection.selected}
                  onClick={() => {
                    onSelect({ selected: finding ?? selection.selected });
                  }}
                >
                  {label}
                </button>
              ))}
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
);
