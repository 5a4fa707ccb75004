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
  // A section takes the place of the finding's text, so that the runs stay where they are.
  const [{ selected, section }, show] = useState<{ selected: number; section?: TextSection }>({
    selected: 0,
  });
  const select = (index: number): void => {
    show({ selected: index });
  };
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
        {grid && <Grid grid={grid} selected={selected} onSelect={select} />}
        {finding && (
          <ul aria-label="Findings">
            {findings.map((each, index) => (
              <Item
                key={index}
                isCurrent={!section && index === selected}
                onClick={select.bind(null, index)}
              >
                <span class={`badge ${each.outcome}`}>{each.outcome}</span> {each.title}
              </Item>
            ))}
            {sections.map((each) => (
              <Item
                key={each.title}
                isCurrent={each === section}
                onClick={show.bind(null, { selected, section: each })}
              >
                {each.title}
              </Item>
            ))}
          </ul>
        )}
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

interface ItemProps {
  readonly isCurrent: boolean;
  readonly onClick: () => void;
  readonly children: ComponentChildren;
}

const Item = ({ isCurrent, onClick, children }: ItemProps) => (
  <li>
    <button type="button" aria-current={isCurrent} onClick={onClick}>
      {children}
    </button>
  </li>
);

const Text = ({ title, text }: TextSection) => (
  <details open>
    <summary>{title}</summary>
    <pre tabIndex={0}>{text}</pre>
  </details>
);

interface GridProps {
  readonly grid: ResultGrid;
  readonly selected: number;
  readonly onSelect: (finding: number) => void;
}

const Grid = ({ grid, selected, onSelect }: GridProps) => (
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
