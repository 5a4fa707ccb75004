// Tunes V8's optimizing compiler for checks that end before inlining pays for its compilation.
import { tuneV8 } from '../../runtime/memory/v8-flags.ts';

/** With fewer files, V8 optimizes almost nothing. */
const minFiles = 100;
/** Without inlining, 660 files take about 12% less CPU time, and 6,600 files take the same. */
const maxFiles = 5_000;

export function tuneCompiler(fileCount: number): void {
  if (fileCount >= minFiles && fileCount <= maxFiles) tuneV8('short check');
}
