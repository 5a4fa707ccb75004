// Tunes V8's optimizing compiler for checks that end before inlining pays for its compilation.

/** With fewer files, V8 optimizes almost nothing. */
const minFiles = 100;
/** Without inlining, 660 files take about 12% less CPU time, and 6,600 files take the same. */
const maxFiles = 5_000;

export async function tuneCompiler(fileCount: number): Promise<void> {
  if (fileCount >= minFiles && fileCount <= maxFiles) await disableInlining();
}

export async function disableInlining(): Promise<void> {
  const { setFlagsFromString } = await import('node:v8');
  setFlagsFromString('--no-turbo-inlining');
  // The code cache is saved on exit, and the next start would reject one with other flags.
  process.prependOnceListener('exit', () => {
    setFlagsFromString('--turbo-inlining');
  });
}
