// Runs one command. An error prints one line on stderr and exits with code 1, or with code 2 for a
// usage error.
import { fstatSync, writeFileSync } from 'node:fs';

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
    const { describeFailure } = await import('../client/describe-failure.ts');
    const { adviseKubectl } = await import('./client/kubectl-advice.ts');
    const { KubectlOnlyError } = await import('./client/kubectl-only-error.ts');
    const { defuseCommands } = await import('./output/github.ts');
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
  exitOnFailedOutput();
  // CLI users cannot act on the deprecation warnings of dependencies.
  process.noDeprecation = true;
}

/**
 * Exits with code 1 if stdout cannot be written, or as if by SIGPIPE when it closes, as in
 * `frontdesk watch pods | head`.
 */
export function exitOnFailedOutput(): void {
  const { stdout } = process;
  if (fstatSync(stdout.fd).isFile()) stdout._write = writeWholeChunk;
  stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    if (code !== 'EPIPE') process.stderr.write(`frontdesk: cannot write the output: ${message}\n`);
    process.exit(code === 'EPIPE' ? 128 + 13 : 1);
  });
}

/** When a disk fills up during a write, Node.js's own stream drops the rest without an error. */
function writeWholeChunk(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
  try {
    writeFileSync(process.stdout.fd, chunk);
  } catch (error) {
    // Safe because file operations throw only system errors.
    done(error as Error);
    return;
  }
  done();
}
