// Runs a program, such as kubectl, against one cluster.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { systemClock } from '../../runtime/time/clock.ts';
import { InputError, isRecord, isString } from '../../runtime/options/fields.ts';
import { aString, type NarrowingOptionType } from '../../runtime/options/option-validation.ts';
import { isWindows, killProgram, toInvocation } from '../../runtime/process/programs.ts';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.ts';
import { ClusterError } from '../cluster-error.ts';
import { toMs } from './durations.ts';
import type {
  CommandOptions,
  CommandResult,
} from '../../apiserver/apimachinery/test-control-types.ts';
import { readFields, readOptional } from './read-fields.ts';

const maxOutputBytes = 256 * 1024 * 1024;

const aTimeout: NarrowingOptionType<number | string> = {
  description: 'a duration above 0',
  accepts: (value): value is number | string => (toMs(value) ?? 0) > 0,
};

function checkInput(program: unknown, args: unknown, options: unknown): void {
  try {
    if (!isString(program) || !Array.isArray(args) || !args.every(isString))
      throw new InputError(
        "expected a program and its arguments, as in 'kubectl', ['get', 'pods']",
      );
    const fields = readFields(options, 'a set of options', ['input', 'env', 'cwd', 'timeoutMs']);
    readOptional(fields, 'input', aString);
    readOptional(fields, 'cwd', aString);
    readOptional(fields, 'timeoutMs', aTimeout);
    readOptional(fields, 'env', { description: 'an object', accepts: isRecord });
  } catch (error) {
    throw error instanceof InputError ? new ClusterError(`exec(): ${error.message}`) : error;
  }
}

/** If another user's kubeconfig were replaced silently, a test of RBAC would run as the admin. */
function checkKubeconfigVariable({ env }: CommandOptions, adminPath: string): void {
  const path = env?.['KUBECONFIG'];
  // The caller may have copied `process.env`.
  if (!path || path === process.env['KUBECONFIG']) return;
  if (existsSync(path) && readFileSync(path).equals(readFileSync(adminPath))) return;
  throw new ClusterError(
    "exec(): env cannot change KUBECONFIG; to act as another user, pass the program's --kubeconfig flag",
  );
}

/** The program is killed when `stopped` aborts. */
export function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions,
  { kubeconfigPath, stopped }: { readonly kubeconfigPath: string; readonly stopped: AbortSignal },
): Promise<CommandResult> {
  checkInput(program, args, options);
  checkKubeconfigVariable(options, kubeconfigPath);
  const { input, cwd } = options;
  const timeoutMs = Math.ceil(toMs(options.timeoutMs) ?? 0);
  const env = isolatedEnvironment(kubeconfigPath, { ...process.env, ...options.env });
  const invocation = toInvocation([program, ...args], { env, cwd });
  const { file, windowsVerbatimArguments } = invocation;
  // The timeout of execFile also works under a test's fake timers. But on Windows, it would kill only
  // the cmd.exe of a batch file, so a timer of our own takes its place there.
  const timeout = isWindows ? 0 : timeoutMs;
  const limits = { timeout, maxBuffer: maxOutputBytes, killSignal: 'SIGKILL' } as const;
  const execOptions = { env, cwd, windowsVerbatimArguments, ...limits };
  return new Promise((resolve, reject) => {
    const child = execFile(file, invocation.args, execOptions, (error, stdout, stderr) => {
      cancelTimeout?.();
      stopped.removeEventListener('abort', kill);
      if (error === null) {
        resolve({ stdout, stderr });
        return;
      }
      const { code, signal, killed } = error;
      const exitCode = typeof code === 'number' ? code : undefined;
      let outcome =
        exitCode === undefined ? `ended with ${signal}` : `exited with code ${exitCode}`;
      if (typeof code === 'string') outcome = `could not be run: ${error.message}`;
      else if (stopped.aborted) outcome = 'was killed, because the cluster was stopped';
      else if (killed === true) outcome = `was killed after ${timeoutMs / 1000} s`;
      const message = `${[program, ...args].join(' ')} ${outcome}\n${stderr}`.trimEnd();
      reject(Object.assign(new ClusterError(message), { exitCode, stdout, stderr }));
    });
    const kill = (): void => {
      killProgram(child);
      // The children of a wrapper such as `sh` would keep the pipes open, and this process alive.
      child.stdout?.destroy();
      child.stderr?.destroy();
    };
    const cancelTimeout =
      isWindows && timeoutMs > 0 ? systemClock.after(timeoutMs, kill) : undefined;
    stopped.addEventListener('abort', kill);
    // A program may exit without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}
