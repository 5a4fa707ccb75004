// Writes the progress and the one report of `frontdesk try`, in the formats that the flags ask for.
import { appendFile } from 'node:fs/promises';
import type { CheckedCluster } from '../../checkers/live/checked-cluster.ts';
import type { FailOptions } from '../../checkers/report.ts';
import { listOf } from '../../checkers/try/input/values-files.ts';
import { reportOfRefusal } from '../../checkers/try/report/build-report.ts';
import type { SkippedProject, TryRepositoryReport } from '../../checkers/try/cases/types.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { formatJson } from '../output/checker-report.ts';
import { takesStdout } from '../output/report-flag.ts';
import { formatChangeReport } from './change-report.ts';
import type { CommandLine } from './command-line.ts';
import type { NamedReport } from './diagnostics.ts';
import { defuseCommands, formatGithub } from './github.ts';
import { OutputTail, writeSummaryReport, writeTryReport } from './html-report.ts';
import { formatJobSummary, type JobResult } from './job-summary.ts';
import { formatters as plainFormatters } from './report.ts';
import { formatSarif } from './sarif.ts';
import { describeNothingChecked, namedReportsOf, summaryFormatters } from './summary.ts';

const formatters = {
  ...plainFormatters,
  sarif: (report: TryReport) => formatSarif([{ name: '', report }]),
  github: (report: TryReport, options: FailOptions) =>
    defuseCommands(plainFormatters.text(report, options)) + formatGithub([{ name: '', report }]),
};

export class ReportPrinter {
  readonly tail = new OutputTail();
  readonly output: keyof typeof formatters;
  readonly writesHtml: boolean;
  /** With these formats, no program may write to the terminal, where it could start a workflow command. */
  readonly isForGithub: boolean;
  /** The descriptor for the output of the user's command. Only text may share stdout with it. */
  readonly commandFd: 1 | 2;
  hasPrinted = false;
  readonly #stream: NodeJS.WriteStream;
  readonly #commandLine: CommandLine;

  constructor(commandLine: CommandLine) {
    const { output = 'text', report } = commandLine.flags;
    this.#commandLine = commandLine;
    this.output = output;
    this.writesHtml = report !== undefined;
    this.isForGithub = output === 'github' || output === 'sarif';
    this.#stream = takesStdout(report) ? process.stderr : process.stdout;
    this.commandFd = output === 'text' && !takesStdout(report) ? 1 : 2;
  }

  readonly onProgress = (line: string): void => {
    this.tail.add(line);
    process.stderr.write(defuseCommands(`${printable(line)}\n`));
  };

  /** Resolves to the report as text, whichever format was printed. */
  async printReport(
    report: TryReport,
    options: FailOptions,
    cluster?: CheckedCluster,
  ): Promise<string> {
    const { flags, argv } = this.#commandLine;
    const brief = this.#formatChange([{ name: '', report }], options);
    const isRefusal = cluster === undefined && report.errors.length > 0;
    this.#write(brief[this.output] ?? formatters[this.output](report, options), isRefusal);
    const text = brief.text ?? formatters.text(report, options);
    await this.#writeJobSummary(
      { ok: report.ok, cases: [{ name: '', report }], skipped: [] },
      text,
    );
    if (flags.report !== undefined)
      await writeTryReport(flags.report, { report, argv, text, output: this.tail, cluster });
    return text;
  }

  async printSummary(summary: TryRepositoryReport, options: FailOptions): Promise<void> {
    const brief = this.#formatChange(summary.cases, options);
    this.#write(
      brief[this.output] ?? summaryFormatters[this.output](summary, options),
      summary.errors.length > 0,
    );
    const result = { ...summary, cases: namedReportsOf(summary) };
    await this.#writeJobSummary(result, brief.text ?? summaryFormatters.text(summary, options));
    await this.#writeSummaryHtml(summary, options);
  }

  /** Reports that the only project is unchanged. Its JSON keeps the shape of a single report. */
  async printSkipped(skipped: readonly SkippedProject[]): Promise<void> {
    const summary = { ok: true, cases: [], skipped, errors: [] };
    if (this.output !== 'json') return this.printSummary(summary, {});
    const note = describeNothingChecked(summary);
    const empty = { ...reportOfRefusal(note), ok: true, note, errors: [], errorSources: undefined };
    this.#write(formatJson(empty), false);
    await this.#writeSummaryHtml(summary, {});
  }

  /** A script that asks for JSON, JUnit or HTML gets a report even if the run could not go on. */
  async printRefusal(error: string, shape: 'report' | 'summary'): Promise<void> {
    const { paths, kustomize } = this.#commandLine.request;
    if (shape === 'summary')
      await this.printSummary({ ok: false, cases: [], skipped: [], errors: [error] }, {});
    else await this.printReport(reportOfRefusal(error, listOf(paths)[0] ?? kustomize), {});
  }

  /** Returns the formats that --base shortens to the change. */
  #formatChange(
    cases: readonly NamedReport[],
    options: FailOptions,
  ): Partial<Record<keyof typeof formatters, string>> {
    const { base } = this.#commandLine.request;
    const { verbose } = this.#commandLine.flags;
    if (base === undefined || verbose === true || cases.length === 0) return {};
    const text = formatChangeReport(cases, base, options);
    return { text, github: defuseCommands(text) + formatGithub(cases) };
  }

  /** As text, a refusal is only its line on stderr. */
  #write(report: string, isRefusal: boolean): void {
    this.hasPrinted = true;
    if (this.output !== 'text') this.#stream.write(report);
    else if (!isRefusal) this.#stream.write(defuseCommands(report));
  }

  /** GitHub Actions names the file. A failure to write it does not change the verdict. */
  async #writeJobSummary(result: Omit<JobResult, 'verdict'>, text: string): Promise<void> {
    const file = process.env['GITHUB_STEP_SUMMARY'] ?? '';
    if (this.output !== 'github' || file === '') return;
    const verdict = text.trimEnd().split('\n').at(-1) ?? '';
    await appendFile(file, formatJobSummary({ ...result, verdict })).catch((error: unknown) => {
      this.onProgress(`frontdesk: cannot write the job summary: ${errorMessage(error)}`);
    });
  }

  async #writeSummaryHtml(summary: TryRepositoryReport, options: FailOptions): Promise<void> {
    const { flags, argv } = this.#commandLine;
    if (flags.report === undefined) return;
    const text = summaryFormatters.text(summary, options);
    await writeSummaryReport(flags.report, { summary, argv, text });
  }
}
