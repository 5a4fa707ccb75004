// Every V8 flag that frontdesk sets. Each was tried on Node.js 26, which has V8 14.6. V8 does not
// promise that a flag can change in a running process, so run this file's tests on a new version.
import type * as V8 from 'node:v8';
import { runInNewContext } from 'node:vm';

export type Purpose =
  | 'many buffers'
  | 'large heap'
  | 'heap near its limit'
  | 'streaming'
  | 'short check';

interface Tuning {
  readonly purpose: Purpose;
  /** The versions of V8 that get the flags. By default, all do. */
  readonly v8Versions?: RegExp;
  /** Maps each flag to the one that restores V8's default. */
  readonly flags: Readonly<Record<string, string>>;
}

const tunings: readonly Tuning[] = [
  // Every 64 MB of new buffers and TLS connections start a full collection, unless they count toward
  // the heap's own limit. Those collections take a third of the CPU time of large writes.
  {
    purpose: 'many buffers',
    v8Versions: /^14\./,
    flags: {
      '--external-memory-accounted-in-global-limit':
        '--no-external-memory-accounted-in-global-limit',
    },
  },
  // The heap's limit must grow slowly, or the garbage would reach the size of all cached objects. At
  // 5,000 Nodes, 30% gives a collection about once a minute. After 100 seconds without one, V8
  // starts one whose pause is twice as long.
  { purpose: 'large heap', flags: { '--heap-growing-percent=30': '--heap-growing-percent=0' } },
  // V8 plans to mark any heap in 500 ms, and the main thread does little else while marking is
  // behind that plan (IncrementalMarkingSchedule). With this flag, the main thread marks in
  // proportion to what it allocates, and V8's threads do the rest. A version of V8 that also applied
  // the flags that this one implies would turn off those threads and crash.
  {
    purpose: 'large heap',
    v8Versions: /^14\.6\./,
    flags: { '--predictable': '--no-predictable' },
  },
  // Above 80% of the limit, V8 would abort as soon as four
  // collections in a row take most of the time.
  {
    purpose: 'heap near its limit',
    flags: {
      '--no-detect-ineffective-gcs-near-heap-limit': '--detect-ineffective-gcs-near-heap-limit',
    },
  },
  // The young generation would fill with dead buffers.
  {
    purpose: 'streaming',
    flags: { '--semi-space-growth-factor=1': '--semi-space-growth-factor=2' },
  },
  // A check ends before inlining pays for its compilation.
  { purpose: 'short check', flags: { '--no-turbo-inlining': '--turbo-inlining' } },
];

/**
 * The command-line flags of a server for a test suite, which runs most code only a few thousand
 * times.
 */
export const testServerFlags = [
  // Most startup allocations survive. With the default young generation, they cause a dozen garbage
  // collections that take 100 ms.
  '--min-semi-space-size=16',
  // A major collection of a small heap frees little, and discards compiled code.
  '--initial-old-space-size=128',
  '--no-memory-reducer',
  // Helper threads shorten the pauses, but add CPU time that parallel suites could use.
  '--single-threaded-gc',
  // Inlining only small functions halves the optimizing compiler's work, which is a fifth of the total.
  '--max-inlined-bytecode-size=60',
  '--max-inlined-bytecode-size-cumulative=150',
];

/** An import of node:v8 would delay the start of every command. */
export const loadV8 = (): typeof V8 => process.getBuiltinModule('node:v8');

/** Returns the flags with which Node.js was started. V8 accepts `_` in place of `-`. */
export const readNodeFlags = (): string =>
  [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ').replaceAll('_', '-');

/** Leaves out a tuning if the operator has set one of its flags. */
export function selectFlags(
  purpose: Purpose,
  nodeFlags = readNodeFlags(),
  v8Version = process.versions.v8,
): readonly (readonly [flag: string, restoringFlag: string])[] {
  const isSet = (flag: string): boolean => nodeFlags.includes(flag.replace(/^--(no-)?|=.*/g, ''));
  return tunings
    .filter((it) => it.purpose === purpose && (it.v8Versions?.test(v8Version) ?? true))
    .filter(({ flags }) => !Object.keys(flags).some(isSet))
    .flatMap(({ flags }) => Object.entries(flags));
}

/**
 * Returns a function that restores V8's defaults. It also runs on exit, before the code cache is
 * saved, because that cache is valid only for the flags with which a process starts.
 */
export function tuneV8(purpose: Purpose): () => void {
  const flags = selectFlags(purpose);
  const restore = (): void => {
    process.off('exit', restore);
    for (const [, restoringFlag] of flags) loadV8().setFlagsFromString(restoringFlag);
  };
  for (const [flag] of flags) loadV8().setFlagsFromString(flag);
  process.prependListener('exit', restore);
  return restore;
}

/** Returns a function that frees all garbage before it returns. */
export function exposeCollector(): () => void {
  loadV8().setFlagsFromString('--expose-gc');
  // Safe because the flag gives each new context this function.
  const gc = runInNewContext('gc') as (options?: { type: 'minor' }) => void;
  if (globalThis.gc === undefined) loadV8().setFlagsFromString('--no-expose-gc');
  return () => {
    gc();
    // V8 frees buffers in the background. The next collection waits for that, and this one is brief.
    gc({ type: 'minor' });
  };
}
