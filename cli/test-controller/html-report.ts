// The HTML form of a sweep's report: a grid of steps and faults, and for each finding the faulty run
// beside a clean one.
import { allFaults } from '../../checkers/test-controller/faults/catalog.ts';
import type { SweepRun, TestControllerReport } from '../../checkers/test-controller/model/types.ts';
import type { EndedRun } from '../../checkers/test-controller/run/run-pool.ts';
import { cleanRunId } from '../../checkers/test-controller/run/settings.ts';
import type { Recording } from '../../console/report/recording.ts';
import type {
  HoldPurpose,
  Outcome,
  ReportFinding,
  ResultGrid,
} from '../../console/report/report-types.ts';
import { findingsOfNotes, formatCommand, writeHtmlReport } from '../output/html-report.ts';
import {
  diagnosisLines,
  findingLines,
  formatters,
  groupFindings,
  inconclusiveLines,
  type FindingGroup,
} from './report.ts';

/** The file holds the requests of this many faulty runs. */
const maxRuns = 20;

const marks: Readonly<Record<SweepRun['result'], { label: string; outcome: Outcome }>> = {
  passed: { label: '✓', outcome: 'passed' },
  failed: { label: '✗', outcome: 'error' },
  inconclusive: { label: '?', outcome: 'warning' },
  'not-applicable': { label: '–', outcome: 'skipped' },
  'not-run': { label: '·', outcome: 'skipped' },
};

const verdicts = {
  passed: { label: 'Passed', outcome: 'passed' },
  failed: { label: 'Failed', outcome: 'error' },
  inconclusive: { label: 'Inconclusive', outcome: 'warning' },
} as const;

const titleOf = (id: string): string => (id === cleanRunId ? 'Clean run' : `Run ${id}`);

/** The ID of a run is `STEP/FAULT`, followed by the target if the fault has several. */
function parseId(id: string): { fault: string; place: string } {
  const [step = '', fault = '', ...target] = id.split('/');
  return { fault, place: [step, ...target].join('/') };
}

const holdPurposeOf = (id: string): HoldPurpose | undefined =>
  allFaults.find(({ name }) => name === parseId(id).fault)?.holdPurpose;

export class SweepRecorder {
  readonly #recordings = new Map<string, Recording>();
  /** The output can quote any run, so the Secrets of all runs must be known. */
  readonly #secrets: Uint8Array[] = [];
  #failure: { readonly error: unknown } | undefined;

  /** Never rejects, because a report must not change the result of a sweep. */
  readonly onRunEnd = async ({ id, cluster, hasPassed }: EndedRun): Promise<void> => {
    try {
      const recording = await cluster.failureReports.record();
      this.#secrets.push(...recording.secrets);
      const isFirst = !this.#recordings.has(id);
      // The first deviation is the one that a finding describes. A failed clean run ends the sweep.
      if (id === cleanRunId ? isFirst || !hasPassed : isFirst && !hasPassed)
        this.#recordings.set(id, { ...recording, holdPurpose: holdPurposeOf(id) });
    } catch (error) {
      this.#failure ??= { error };
    }
  };

  write(path: string, report: TestControllerReport, argv: readonly string[]): Promise<void> {
    return writeHtmlReport(path, () => {
      // Without the Secrets of every run, the file could show one of their values.
      if (this.#failure) throw this.#failure.error;
      const entries = listFindings(report);
      const ids = [...new Set(entries.map(({ id }) => id))].filter((id) => id !== cleanRunId);
      const runs = new Map<string, Recording>();
      for (const id of [cleanRunId, ...ids.slice(0, maxRuns)]) {
        const recording = this.#recordings.get(id);
        if (recording) runs.set(titleOf(id), recording);
      }
      const findings = entries.map(({ id, text, ...finding }) => ({
        ...finding,
        text: runs.has(titleOf(id)) ? text : `${text}\nThe requests of this run are left out.`,
        runs: [...new Set([titleOf(id), titleOf(cleanRunId)])],
      }));
      const summary = {
        title: 'frontdesk test-controller',
        verdict: verdicts[report.result],
        ...(report.runs.length > 0 && { grid: toGrid(report.runs, entries) }),
        findings,
        sections: [
          { title: 'The command', text: formatCommand('test-controller', argv) },
          { title: 'The whole output', text: formatters.text(report) },
        ],
      };
      return { summary, runs, secrets: this.#secrets };
    });
  }
}

/** `id` names the run that the entry shows. */
type Entry = ReportFinding & { readonly id: string };

function listFindings({
  diagnosis,
  findings,
  runs,
  warnings,
  notes,
}: TestControllerReport): Entry[] {
  const entry = (outcome: Outcome, id: string, title: string, lines: string[]): Entry => {
    // The page shows the command below the text, where it is never scrolled out of view.
    const replay = runs.find((run) => run.id === id)?.replay;
    const text = lines.filter((line) => !replay || !line.endsWith(replay)).join('\n');
    return { outcome, id, title: `${id}: ${title}`, text, ...(replay && { replay }) };
  };
  const groups = groupFindings(findings);
  const repeats = findings.filter((it) => !groups.some(({ first }) => first === it));
  const toEntry = (group: FindingGroup): Entry =>
    entry('error', group.first.run, group.first.summary, findingLines(group).slice(1));
  return [
    ...(diagnosis ? [entry('warning', cleanRunId, 'inconclusive', diagnosisLines(diagnosis))] : []),
    ...groups.map((group) => toEntry(group)),
    ...repeats.map((first) => ({ ...toEntry({ first, otherRuns: [] }), isRepeat: true })),
    ...runs
      .filter(({ result }) => result === 'inconclusive')
      .map((run) => entry('warning', run.id, 'inconclusive', inconclusiveLines(run))),
    ...warnings
      .filter(({ ignored }) => ignored !== true)
      .map(({ type, message, runs: [id = cleanRunId] }) => entry('warning', id, type, [message])),
    ...findingsOfNotes(notes).map((note) => ({ ...note, id: cleanRunId })),
  ];
}

/** Each row is a step or one of its targets, and each column a fault. */
function toGrid(runs: readonly SweepRun[], entries: readonly Entry[]): ResultGrid {
  const parsed = runs.map((run) => ({ run, ...parseId(run.id) }));
  const faults = [...new Set(parsed.map(({ fault }) => fault))];
  const places = [...new Set(parsed.map(({ place }) => place))];
  const toCell = ({ id, result, fault, reason }: SweepRun) => {
    const index = entries.findIndex((entry) => entry.id === id);
    const tooltip = [`${id}: ${result}`, fault, reason].filter(Boolean).join('\n');
    return { ...marks[result], tooltip, finding: index < 0 ? undefined : index };
  };
  return {
    title: 'Step and target',
    columns: faults,
    legend: Object.entries(marks)
      .filter(([result]) => runs.some((run) => run.result === result))
      .map(([result, mark]) => ({ ...mark, tooltip: result.replace('-', ' ') })),
    rows: places
      .sort((a, b) => parseInt(a) - parseInt(b))
      .map((place) => ({
        title: `Step ${place.replace('/', ': ').replace('/', ' ')}`,
        cells: faults.map((fault) =>
          parsed
            .filter((it) => it.place === place && it.fault === fault)
            .map(({ run }) => toCell(run)),
        ),
      })),
  };
}
