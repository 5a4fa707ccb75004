// `frontdesk try` runs the cases that its arguments select, and prints the report. A single case runs
// in this process, and several run in child processes.
import { resolveOptions, type TrySettings } from '../../checkers/try/input/options.ts';
import { runCase } from '../../checkers/try/cases/run-case.ts';
import { runCases, withSchedule, type Schedule } from '../../checkers/try/cases/run-repository.ts';
import { asksForSeveral, selectCases } from '../../checkers/try/cases/select-cases.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.ts';
import { debuggingConsole } from '../../cluster/server/serving/console.ts';
import { runInterruptibly } from '../process/interruption.ts';
import { argumentNameOf, parseCommandLine } from './command-line.ts';
import { ReportPrinter } from './report-printer.ts';

export const tryWorkloads = (argv: readonly string[]): Promise<number> =>
  runInterruptibly(async (signal) => {
    const commandLine = parseCommandLine(argv);
    const printer = new ReportPrinter(commandLine);
    let isSingle = !asksForSeveral(commandLine.request);
    try {
      const selection = await selectCases(commandLine.request, argumentNameOf);
      ({ isSingle } = selection);
      const run = isSingle ? runSingle : runSeveral;
      const ok = await withSchedule(selection, (schedule) => run(schedule, printer, signal));
      return ok ? 0 : 1;
    } catch (error) {
      if (signal.aborted || printer.hasPrinted) throw error;
      const { line } = describeFailure(error);
      await printer.printRefusal(line, isSingle ? 'report' : 'summary').catch((cause: unknown) => {
        printer.onProgress(`frontdesk: ${describeFailure(cause).line}`);
      });
      // The error decides the exit code, and is printed on stderr, in every format.
      throw error;
    }
  });

/** Resolves to the verdict. */
async function runSeveral(
  schedule: Schedule,
  printer: ReportPrinter,
  signal: AbortSignal,
): Promise<boolean> {
  const { onProgress } = printer;
  if (readKeepOnFailureMs() > 0)
    onProgress('frontdesk: FRONTDESK_KEEP_ON_FAILURE keeps no cluster of several cases');
  const summary = await runCases(schedule, { onProgress, signal });
  await printer.printSummary(summary, schedule.failOptions);
  return summary.ok;
}

/** Resolves to the verdict. */
async function runSingle(
  schedule: Schedule,
  printer: ReportPrinter,
  signal: AbortSignal,
): Promise<boolean> {
  const {
    cases: [only],
    changedFiles,
  } = schedule;
  if (only === undefined) {
    const [files] = changedFiles?.addToCases([]) ?? [];
    if (files === undefined) await printer.printSkipped(schedule.skipped);
    else await printer.printReport(files.report, schedule.failOptions);
    return files?.report.ok ?? true;
  }
  const { onProgress, writesHtml } = printer;
  const settings: TrySettings = {
    ...resolveOptions({ ...only.options, onProgress, signal }, argumentNameOf),
    ...only.settings,
    onRead: changedFiles?.markRead,
    // For GitHub, the command's output must pass through `onProgress`, so it gets no terminal.
    ...(!printer.isForGithub && { terminal: printer.commandFd }),
    onTerminalLine: writesHtml ? printer.tail.add : undefined,
  };
  const keepMs = readKeepOnFailureMs();
  const complete = (report: TryReport): TryReport => changedFiles?.addToReport(report) ?? report;
  const result = await runCase(settings, only.old, {
    keepsFailure: keepMs > 0,
    onStart: async (trial) => {
      trial.logsRequests = writesHtml || keepMs > 0;
      if (writesHtml) await trial.cluster.startRequestLog();
      if (keepMs > 0) await trial.cluster.openConsole(debuggingConsole);
    },
    onReport: async (ownReport, { cluster, kubeconfigPath }) => {
      const report = complete(ownReport);
      const text = await printer.printReport(report, only.options, cluster);
      if (report.ok) return;
      const failure = { title: 'frontdesk try', error: text };
      await keepOnFailure(
        { consoleLink: cluster.consoleLink, kubeconfigPath },
        { subject: 'the run', failure, keepMs, signal },
      );
    },
  });
  return complete(result).ok;
}
