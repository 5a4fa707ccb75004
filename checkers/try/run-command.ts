// Runs the user's command against the temporary cluster.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.js';

export interface CommandOptions {
  readonly kubeconfigPath: string;
  /** Whether the kubeconfig sets a default namespace. */
  readonly hasNamespace: boolean;
  /** Sends the command's standard output to stderr. */
  readonly redirectsOutput: boolean;
  /** Its reason is the name of the signal to forward. */
  readonly interrupted: AbortSignal;
}

/** Returns the exit code that a shell reports for a process that the signal ended. */
export const exitCodeFor = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

/** Resolves to the command's exit code. Rejects if it cannot be started. */
export function runCommand(
  [program = '', ...args]: readonly string[],
  { kubeconfigPath, hasNamespace, redirectsOutput, interrupted }: CommandOptions,
): Promise<number> {
  const env = isolatedEnvironment(kubeconfigPath);
  // Helm prefers this variable to the kubeconfig's namespace.
  if (hasNamespace) delete env['HELM_NAMESPACE'];
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env, stdio: [0, redirectsOutput ? 2 : 1, 2] });
    // Safe because the caller aborts with a signal name.
    interrupted.addEventListener('abort', () => child.kill(interrupted.reason as NodeJS.Signals));
    child.once('error', (cause: NodeJS.ErrnoException) => {
      const hint = /\s/.test(program) ? '; for a shell command, use -- sh -c "..."' : '';
      const reason = cause.code === 'ENOENT' ? `command not found${hint}` : cause.message;
      reject(new Error(`cannot run ${JSON.stringify(program)}: ${reason}`, { cause }));
    });
    child.once('exit', (code, signal) => {
      resolve(code ?? exitCodeFor(signal ?? 'SIGKILL'));
    });
  });
}
