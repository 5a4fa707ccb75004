// `frontdesk try` turns its flags into the options of the engine, and prints the report.
import { existsSync } from 'node:fs';
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.js';
import { resolveOptions, type OptionNamer } from '../../checkers/try/options.js';
import { reportOfRefusal, runTry } from '../../checkers/try/run.js';
import type { TryOptions } from '../../checkers/try/types.js';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.js';
import { debuggingConsole } from '../../cluster/server/serving/console.js';
import { parseArguments, UsageError, type FlagValues } from '../../runtime/flag-parser.js';
import { printable } from '../../runtime/sanitize.js';
import { splitShorthands } from '../client/flags.js';
import { runInterruptibly } from '../process/interruption.js';
import { tryFlags } from './flags.js';
import { OutputTail, writeTryReport } from './html-report.js';
import { formatters } from './report.js';

type Flags = FlagValues<typeof tryFlags>;

const argumentNames: Partial<Record<keyof TryOptions, string>> = {
  path: 'PATH',
  kustomize: '-k DIR',
  filename: '-f FILE',
  command: '-- COMMAND',
};

const flagOf: OptionNamer = (option) =>
  argumentNames[option] ?? `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

export const tryWorkloads = (argv: readonly string[]): Promise<number> =>
  runInterruptibly(async (signal) => {
    const { flags, options } = parseCommandLine(argv);
    const tail = new OutputTail();
    const log = (line: string): void => {
      tail.add(line);
      process.stderr.write(`${printable(line)}\n`);
    };
    const settings = resolveOptions({ ...options, onProgress: log, signal }, flagOf);
    const keepMs = readKeepOnFailureMs();
    const { output = 'text' } = flags;
    const terminal = output === 'text' ? 1 : 2;
    const { ok } = await runTry(
      { ...settings, terminal, onTerminalLine: flags.report === undefined ? undefined : tail.add },
      {
        keepsFailure: keepMs > 0,
        onStart: async (trial) => {
          const { cluster } = trial;
          trial.logsRequests = flags.report !== undefined || keepMs > 0;
          if (flags.report !== undefined) await cluster.startRequestLog();
          if (keepMs > 0) await cluster.openConsole(debuggingConsole);
        },
        onReport: async (report, { cluster, kubeconfigPath }) => {
          process.stdout.write(formatters[output](report, settings));
          const text = formatters.text(report, settings);
          if (flags.report !== undefined)
            await writeTryReport(flags.report, { report, argv, text, output: tail, cluster });
          if (report.ok) return;
          await keepOnFailure(
            { consoleLink: cluster.consoleLink, kubeconfigPath },
            {
              subject: 'the run',
              failure: { title: 'frontdesk try', error: text },
              keepMs,
              signal,
            },
          );
        },
      },
    ).catch((error: unknown) => {
      // A script that asks for JSON or JUnit gets a report for every invalid manifest.
      if (!(error instanceof ManifestError) || output === 'text') throw error;
      const report = reportOfRefusal(error.message);
      process.stdout.write(formatters[output](report, settings));
      return report;
    });
    return ok ? 0 : 1;
  });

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
    releaseName: flags['release-name'],
    upgradeFrom: flags['upgrade-from'],
    upgradeValues: flags['upgrade-values'],
    upgradeSet: flags['upgrade-set'],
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
    simulatedNodes: flags['simulated-nodes'],
    simulationStrict: flags['simulation-strict'],
    podBehaviorFile: flags['pod-behavior-file'],
  };
  return { flags, options };
}
