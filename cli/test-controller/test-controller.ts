// `frontdesk test-controller` runs a controller through a scenario, first without faults and then
// with one fault at a time, and reports the runs that end differently.
import { flagOf, optionsFromFlags } from '../../checkers/option-table.ts';
import { optionTable, resolveOptions } from '../../checkers/test-controller/input/options.ts';
import { MissingProgramError } from '../../checkers/test-controller/input/setup.ts';
import type { TestControllerOptions } from '../../checkers/test-controller/model/types.ts';
import type { KeptRun } from '../../checkers/test-controller/run/run-pool.ts';
import { suggestProjectCommand } from '../../checkers/test-controller/run/setup-hints.ts';
import { performSweep } from '../../checkers/test-controller/sweep.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.ts';
import { parseArguments, requireFlag, UsageError } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { defuseCommands } from '../output/github.ts';
import { takesStdout } from '../output/report-flag.ts';
import { runInterruptibly } from '../process/interruption.ts';
import { testControllerFlags } from './flags.ts';
import { SweepRecorder } from './html-report.ts';
import { formatters, reportWithoutRuns } from './report.ts';

const exitCodes = { passed: 0, failed: 1, inconclusive: 2 };

export async function testController(argv: readonly string[]): Promise<number> {
  try {
    return await runInterruptibly((interrupted) => run(argv, interrupted));
  } catch (error) {
    // The exit code 1 is reserved for findings.
    throw error instanceof UsageError ? error : new UsageError(describeFailure(error).line);
  }
}

async function run(argv: readonly string[], signal: AbortSignal): Promise<number> {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const [args, command] = [argv.slice(0, end), argv.slice(end + 1)];
  const { flags, positionals } = parseArguments(testControllerFlags, args);
  if (positionals[0] !== undefined && command.length > 0)
    throw new UsageError(
      `unexpected argument ${JSON.stringify(positionals[0])}: put -f or --sample before each file`,
    );
  const options = resolveOptions(
    { ...optionsFromFlags<TestControllerOptions>(optionTable, flags), command },
    flagOf,
  );
  const suggestion = suggestProjectCommand();
  if (suggestion !== undefined && options.kustomize === undefined && options.asPod === false)
    process.stderr.write(
      `frontdesk: this looks like a kubebuilder project. To use its own manifests, run:\n  ${suggestion}\n`,
    );
  const format = requireFlag(flags, 'output');
  const stream = takesStdout(flags.report) ? process.stderr : process.stdout;
  const keepMs = readKeepOnFailureMs();
  const recorder = new SweepRecorder();
  let output = '';
  const inspectFailedRun = ({ id, environment }: KeptRun): Promise<void> => {
    const { cluster, kubeconfigPath } = environment;
    const subject = `the run ${printable(id)}`;
    const { consoleLink } = cluster;
    return keepOnFailure(
      { consoleLink, kubeconfigPath },
      { subject, failure: { title: `Run ${id}`, error: output }, keepMs, signal },
    );
  };
  const { result } = await performSweep(
    { options, args },
    {
      signal,
      onProgress: (line) => process.stderr.write(defuseCommands(`${printable(line)}\n`)),
      onRunEnd: flags.report === undefined ? undefined : recorder.onRunEnd,
      onReport: async (report) => {
        stream.write(formatters[format](report));
        if (flags.report !== undefined) await recorder.write(flags.report, report, argv);
        output = formatters.text(report);
        signal.throwIfAborted();
      },
      inspectFailedRun: keepMs > 0 ? inspectFailedRun : undefined,
    },
  ).catch((error: unknown) => {
    // A CI job reads the report, so a sweep that could not start must appear in it.
    if (error instanceof MissingProgramError && format !== 'text') {
      const message = `the controller could not be started: ${error.message}`;
      stream.write(formatters[format](reportWithoutRuns(message)));
    }
    throw error;
  });
  return exitCodes[result];
}
