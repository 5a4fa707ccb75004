// The entry point of the engine, for the command and the library. It reads the inputs, and owns the
// temporary directory.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import type { Flag } from '../../runtime/flag-parser.js';
import { CleanRunCache } from './clean-cache.js';
import { sweepFlags, type SweepFlags } from './flags.js';
import { chooseParallelism, readInputs, selectFaults } from './read-inputs.js';
import { Sweep, type KeptRun, type SweepOptions } from './sweep.js';
import type { TestControllerReport } from './types.js';

export interface Invocation {
  readonly flags: SweepFlags;
  /** The arguments that the flags were parsed from. */
  readonly args: readonly string[];
  readonly command: readonly string[];
}

export interface SweepHooks {
  /** Ends the sweep early, with a diagnosis. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((line: string) => void) | undefined;
  /** Where to keep the clean runs for a later replay. */
  readonly cacheDirectory?: string;
  readonly onRunEnd?: SweepOptions['onRunEnd'];
  /** Is called before `inspectFailedRun`. */
  readonly onReport?: (report: TestControllerReport) => Promise<void>;
  /** The cluster of the first failed run stays open until this resolves. */
  readonly inspectFailedRun?: ((kept: KeptRun) => Promise<void>) | undefined;
}

/** @throws UsageError if an input is invalid. */
export async function performSweep(
  invocation: Invocation,
  hooks: SweepHooks,
): Promise<TestControllerReport> {
  const { flags, command } = invocation;
  const { signal = new AbortController().signal, inspectFailedRun, cacheDirectory } = hooks;
  const inputs = await readInputs(flags, command, signal);
  const options = {
    faults: selectFaults(flags),
    accept: flags.accept ?? [],
    failOnWarning: flags['fail-on-warning'],
    failOnNote: flags['fail-on-note'],
    cache: cacheDirectory === undefined ? undefined : new CleanRunCache(cacheDirectory, inputs),
    replay: flags.replay,
    budgetMs: flags['time-budget'],
    parallel: chooseParallelism(flags, inputs),
    replayCommand: formatReplayCommand.bind(undefined, invocation),
    onRunEnd: hooks.onRunEnd,
    keepsFailedRun: inspectFailedRun !== undefined,
    onProgress: hooks.onProgress ?? (() => undefined),
  };
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  const cleanUp = (): void => {
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  };
  process.on('exit', cleanUp);
  const sweep = new Sweep({ ...inputs, directory, signal }, options);
  try {
    const report = await sweep.perform();
    await hooks.onReport?.(report);
    if (sweep.kept !== undefined) await inspectFailedRun?.(sweep.kept);
    return report;
  } finally {
    await sweep.kept?.environment.close();
    cleanUp();
    process.off('exit', cleanUp);
  }
}

/** These flags select runs or the output. */
const droppedFlag = /^(?:--(?:faults|replay|output|report|time-budget)(?:=|$)|-o)/;

const takesNoValue = (word: string): boolean =>
  Object.entries<Flag<unknown>>(sweepFlags).some(
    ([name, { value }]) => word.split('=')[0] === `--${name}` && value === '',
  );

export function formatReplayCommand(
  { flags, args, command }: Invocation,
  id: string,
  usesDefaultTimeout = false,
): string {
  const keptArgs: string[] = [];
  for (let index = 0; index < args.length;) {
    const word = args[index] ?? '';
    const isSwitch = takesNoValue(word);
    // `--flag` and `-f` are followed by their value. `--flag=value` and `-fvalue` include it.
    const wordCount = /^(?:--[^=]+|-.)$/.test(word) && !isSwitch ? 2 : 1;
    const pair = isSwitch ? undefined : /^(--[^=]+)=(.*)$/s.exec(word)?.slice(1);
    const isDropped =
      droppedFlag.test(word) || (usesDefaultTimeout && word.startsWith('--timeout'));
    if (!isDropped) keptArgs.push(...(pair ?? args.slice(index, index + wordCount)));
    index += wordCount;
  }
  // This name adds a check to the run, and not a run.
  if (flags.faults?.includes('skipped-work') === true) keptArgs.push('--faults', 'all');
  else if (flags.faults !== undefined && flags['as-pod']) keptArgs.push('--faults', 'default');
  const words = ['frontdesk', 'test-controller', ...keptArgs, '--replay', id, '--', ...command];
  return words.map((word) => (word === '' ? "''" : shellQuote(word))).join(' ');
}
