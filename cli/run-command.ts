// Runs one command. An error prints one line on stderr and exits with code 1, or with code 2 for a
// usage error.

type Run = (args: readonly string[]) => Promise<number>;

/** Returns the exit code. */
export async function runCommand(
  load: () => Promise<Run>,
  args: readonly string[],
): Promise<number> {
  try {
    const run = await load();
    return await run(args);
  } catch (error) {
    const { describeFailure } = await import('../client/describe-failure.js');
    const { adviseKubectl } = await import('./client/kubectl-advice.js');
    const { KubectlOnlyError } = await import('./client/kubectl-only-error.js');
    const { defuseCommands } = await import('./output/github.js');
    const { line, code } = describeFailure(error);
    const advice =
      error instanceof KubectlOnlyError
        ? `; ${adviseKubectl(args, process.env['KUBECONFIG'])}`
        : '';
    process.stderr.write(defuseCommands(`frontdesk: ${line}${advice}\n`));
    return code;
  }
}

/** Sets up the process for a command that is not a server. */
export function prepareClientProcess(): void {
  exitOnBrokenPipe();
  // CLI users cannot act on the deprecation warnings of dependencies.
  process.noDeprecation = true;
}

/** Exits as if by SIGPIPE when stdout closes, as in `frontdesk watch pods | head`. */
export function exitOnBrokenPipe(): void {
  process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    if (code !== 'EPIPE') process.stderr.write(`frontdesk: ${message}\n`);
    process.exit(code === 'EPIPE' ? 128 + 13 : 1);
  });
}
