// Makes failure reports of a running server, for its console and as HTML. The code that builds them
// is loaded on demand.
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import type { TestFailure } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { RedactorOptions } from '../../../client/redaction/redactor.ts';
import type { Recording } from '../../../console/report/recording.ts';
import type { Report, ReportSummary } from '../../../console/report/report-types.ts';
import type { RequestLog } from '../../test-controls/request-log.ts';
import type { ServerContext } from '../server-context.ts';
import { createKeyToResource } from './key-to-resource.ts';
import type { TestSupport } from './test-controls.ts';

interface FailureReportsDeps {
  readonly context: Pick<ServerContext, 'timeline' | 'clock'>;
  readonly deps: Pick<ApiDeps, 'resources' | 'layout' | 'store'>;
  readonly keyRoot: string;
}

const loadBuilder = () => import('../../../console/report/build-report.ts');

export class FailureReports {
  readonly #deps: FailureReportsDeps;
  readonly #support: TestSupport;
  /** The failure on which the console opens, until the request log is reset. */
  #shown: { summary: ReportSummary; recording: Recording; start: RequestLog['start'] } | undefined;

  constructor(deps: FailureReportsDeps, support: TestSupport) {
    this.#deps = deps;
    this.#support = support;
  }

  /** Copies the requests and writes since the request log was started or reset. */
  async record(): Promise<Recording> {
    const { context, deps, keyRoot } = this.#deps;
    const log = await this.#support.startRequestLog();
    const { record } = await import('../../../console/report/recording.ts');
    return record({
      store: deps.store,
      keyRoot,
      resourceOf: createKeyToResource(deps.resources, deps.layout),
      authorOf: (revision) => context.timeline.authorOf(revision),
      requests: log.find(),
      start: log.start,
    });
  }

  async toHtml(failure: TestFailure): Promise<string> {
    const [summary, recording] = await Promise.all([this.#summarize(failure), this.record()]);
    return (await loadBuilder()).renderReport(await toReport(summary, recording));
  }

  /** Keeps the present state for the console, because clients go on after the failure. */
  async show(failure: TestFailure): Promise<void> {
    const { start } = await this.#support.startRequestLog();
    const [summary, recording] = await Promise.all([this.#summarize(failure), this.record()]);
    this.#shown = { summary, recording, start };
  }

  /** @param isLive Includes the requests that came after the failure. */
  async forConsole(isLive: boolean): Promise<Report> {
    const { start } = await this.#support.startRequestLog();
    if (this.#shown?.start !== start) this.#shown = undefined;
    if (this.#shown !== undefined) {
      const { summary, recording } = this.#shown;
      return toReport(summary, isLive ? await this.record() : recording);
    }
    // The console's other views show every other object as it is, so a search would hide nothing.
    const summary = { title: 'Requests', sections: [] };
    return toReport(summary, await this.record(), { searchesText: false });
  }

  async #summarize({ title, error = '' }: TestFailure): Promise<ReportSummary> {
    const failedAt = new Date(this.#deps.context.clock.now()).toISOString();
    const diagnosis = (await this.#support.testControls?.diagnose()) ?? [];
    // The error of a wait that timed out already has the diagnosis.
    const newLines = diagnosis.filter((line) => !error.includes(line));
    const sections = [
      { title: 'Error', text: error },
      { title: 'Diagnosis', text: newLines.join('\n') },
    ].filter(({ text }) => text !== '');
    return { title, verdict: { label: 'Failed', outcome: 'error' }, failedAt, sections };
  }
}

const toReport = async (
  summary: ReportSummary,
  recording: Recording,
  options?: RedactorOptions,
): Promise<Report> =>
  (await loadBuilder()).buildReport({ summary, runs: new Map([['Requests', recording]]) }, options);
