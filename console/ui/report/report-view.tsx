// The failure page, which is the console's request view and also the whole of a report file.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Report, ResultGrid, TextSection } from '../../report/report-types.js';
import { counterpartOf } from './log-view.js';
import type { ShowKey } from './request-details.js';
import { RunTable } from './run-table.js';

interface ReportViewProps {
  readonly report: Report;
  readonly onShowKey?: ShowKey;
  /** Controls that follow the title. */
  readonly children?: ComponentChildren;
}

export function ReportView({ report, onShowKey, children }: ReportViewProps) {
  const { title, verdict, sections, grid, findings = [], runs, failedAt } = report;
  const [selected, select] = useState(0);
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
      <div class="texts findings">
        {grid && <Grid grid={grid} selected={selected} onSelect={select} />}
        {finding && (
          <ul aria-label="Findings">
            {findings.map(({ outcome, title: text }, index) => (
              <li key={index}>
                <button
                  type="button"
                  aria-current={index === selected}
                  onClick={() => {
                    select(index);
                  }}
                >
                  <span class={`badge ${outcome}`}>{outcome}</span> {text}
                </button>
              </li>
            ))}
          </ul>
        )}
        {finding && <Text section={finding} />}
      </div>
      <div class="texts">
        {sections.map((section) => (
          <Text key={section.title} section={section} isClosed={finding !== undefined} />
        ))}
      </div>
      <div class={shownRuns.length > 1 ? 'runs side-by-side' : 'runs'}>
        {shownRuns.map((run) => (
          <RunTable
            key={`${selected} ${run.title}`}
            run={run}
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

const Text = ({ section, isClosed = false }: { section: TextSection; isClosed?: boolean }) => (
  <details open={!isClosed}>
    <summary>{section.title}</summary>
    <pre tabIndex={0}>{section.text}</pre>
  </details>
);

interface GridProps {
  readonly grid: ResultGrid;
  readonly selected: number;
  readonly onSelect: (finding: number) => void;
}

const Grid = ({ grid, selected, onSelect }: GridProps) => (
  <table class="grid" aria-label={grid.title}>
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
                  disabled={finding === undefined}
                  aria-current={finding === selected}
                  onClick={() => {
                    onSelect(finding ?? selected);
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
