// `frontdesk try` turns its flags into the options of the engine, and prints the report.
import { existsSync } from 'node:fs';
import type { CheckedCluster } from '../../checkers/checked-cluster.js';
import { resolveOptions, type OptionNamer, type TrySettings } from '../../checkers/try/options.js';
import { reportOfRefusal, runTry } from '../../checkers/try/run.js';
import type { TryOptions, TryReport } from '../../checkers/try/types.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.js';
import { debuggingConsole } from '../../cluster/server/serving/console.js';
import { parseArguments, UsageError, type FlagValues } from '../../runtime/flag-parser.js';
import { printable } from '../../runtime/sanitize.js';
import { splitShorthands } from '../client/flags.js';
import { runInterruptibly } from '../process/interruption.js';
import { tryFlags } from './flags.js';
import { defuseCommands, formatGithub } from './github.js';
import { OutputTail, writeTryReport } from './html-report.js';
import { formatters as plainFormatters } from './report.js';
import { formatSarif } from './sarif.js';

type Flags = FlagValues<typeof tryFlags>;

const formatters = {
  ...plainFormatters,
  sarif: (report: TryReport) => formatSarif([{ name: '', report }]),
  github: (report: TryReport, options: TryOptions) =>
    defuseCommands(plainFormatters.text(report, options)) + formatGithub([{ name: '', report }]),
};

/** With these formats, nothing that the user's files or programs say may start a workflow command. */
const isForGithub = ({ output }: Flags): boolean => output === 'github' || output === 'sarif';

const argumentNames: Partial<Record<keyof TryOptions, string>> = {
  path: 'PATH',
  kustomize: '-k DIR',
  filename: '-f FILE',
  command: '-- COMMAND',
};

const flagOf: OptionNamer = (option) =>
  argumentNames[option] ?? `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

interface Invocation {
  readonly argv: readonly string[];
  readonly flags: Flags;
  readonly options: TryOptions;
}

export const tryWorkloads = (argv: readonly string[]): Promise<number> =>
  runInterruptibly(async (signal) => {
    const invocation = { argv, ...parseCommandLine(argv) };
    const printer = new ReportPrinter(invocation);
    try {
      const { ok } = await runWithFlags(invocation, printer, signal);
      return ok ? 0 : 1;
    } catch (error) {
      if (signal.aborted || printer.hasPrinted) throw error;
      const { line, code } = describeFailure(error);
      await printer.printRefusal(line);
      // The error decides the exit code, and is printed on stderr, in every format.
      if (!isForGithub(invocation.flags)) throw error;
      process.stderr.write(defuseCommands(`frontdesk: ${line}\n`));
      return code;
    }
  });

/** Writes the one report of a run, in the formats that the flags ask for. */
class ReportPrinter {
  readonly tail = new OutputTail();
  hasPrinted = false;
  readonly #invocation: Invocation;

  constructor(invocation: Invocation) {
    this.#invocation = invocation;
  }

  /** Resolves to the report as text, whichever format was printed. */
  async print(report: TryReport, cluster: CheckedCluster): Promise<string> {
    const { flags, options } = this.#invocation;
    this.hasPrinted = true;
    process.stdout.write(formatters[flags.output ?? 'text'](report, options));
    const text = formatters.text(report, options);
    await this.#writeHtml(report, text, cluster);
    return text;
  }

  /** A script that asks for JSON, JUnit or HTML gets a report even if the run could not go on. */
  async printRefusal(error: string): Promise<void> {
    const { flags, options } = this.#invocation;
    const { output = 'text' } = flags;
    const report = reportOfRefusal(error, options.path ?? options.kustomize);
    if (output !== 'text') process.stdout.write(formatters[output](report, options));
    await this.#writeHtml(report, formatters.text(report, options), undefined);
  }

  async #writeHtml(report: TryReport, text: string, cluster: CheckedCluster | undefined) {
    const { flags, argv } = this.#invocation;
    if (flags.report !== undefined)
      await writeTryReport(flags.report, { report, argv, text, output: this.tail, cluster });
  }
}

function runWithFlags(
  { flags, options }: Invocation,
  printer: ReportPrinter,
  signal: AbortSignal,
): Promise<TryReport> {
  const onProgress = (line: string): void => {
    printer.tail.add(line);
    const text = `${printable(line)}\n`;
    process.stderr.write(isForGithub(flags) ? defuseCommands(text) : text);
  };
  const writesHtml = flags.report !== undefined;
  const settings: TrySettings = {
    ...resolveOptions({ ...options, onProgress, signal }, flagOf),
    // With JSON or JUnit, stdout has only the report, so the command writes to stderr.
    // For GitHub, its output must pass through `onProgress`, so it gets no terminal.
    ...(!isForGithub(flags) && { terminal: (flags.output ?? 'text') === 'text' ? 1 : 2 }),
    onTerminalLine: writesHtml ? printer.tail.add : undefined,
  };
  const keepMs = readKeepOnFailureMs();
  return runTry(settings, {
    keepsFailure: keepMs > 0,
    onStart: async (trial) => {
      trial.logsRequests = writesHtml || keepMs > 0;
      if (writesHtml) await trial.cluster.startRequestLog();
      if (keepMs > 0) await trial.cluster.openConsole(debuggingConsole);
    },
    onReport: async (report, { cluster, kubeconfigPath }) => {
      const text = await printer.print(report, cluster);
      if (report.ok) return;
      const failure = { title: 'frontdesk try', error: text };
      await keepOnFailure(
        { consoleLink: cluster.consoleLink, kubeconfigPath },
        { subject: 'the run', failure, keepMs, signal },
      );
    },
  });
}

function parseCommandLine(argv: readonly string[]): { flags: Flags; options: TryOptions } {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const misplaced = (word: string): UsageError =>
    new UsageError(
      `unexpected argument ${JSON.stringify(word)}: give one PATH, or put -- before a command`,
    );
  // This check comes first, because the flags of a misplaced command would be reported as unknown.
  const [first = '', second] = argv.slice(0, end);
  if (!first.startsWith('-') && second?.startsWith('-') === false)
    throw misplaced(existsSync(first) ? second : first);
  const { flags, positionals } = parseArguments(tryFlags, splitShorthands(argv.slice(0, end)));
  const [path, extra] = positionals;
  if (extra !== undefined) throw misplaced(extra);
  const options: TryOptions = {
    path,
    kustomize: flags.kustomize,
    values: flags.values,
    set: flags.set,
    setString: flags['set-string'],
    releaseName: flags['release-name'],
    upgradeFrom: flags['upgrade-from'],
    upgradeValues: flags['upgrade-values'],
    upgradeSet: flags['upgrade-set'],
    upgradeSetString: flags['upgrade-set-string'],
    before: flags.before,
    phases: flags.phases,
    filename: flags.filename,
    recursive: flags.recursive,
    command: argv.slice(end + 1),
    namespace: flags.namespace,
    ignore: flags.ignore,
    failOnWarning: flags['fail-on-warning'],
    failOnNote: flags['fail-on-note'],
    timeout: flags.timeout,
    kubernetesVersion: flags['kubernetes-version'],
    apiVersions: flags['api-versions'],
    simulatedNodes: flags['simulated-nodes'],
    simulationStrict: flags['simulation-strict'],
    podBehaviorFile: flags['pod-behavior-file'],
  };
  return { flags, options };
}
