// Runs the user's own commands: the one after `--`, and that of --before.
import { basename } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { CommandOutput } from '../../command.js';
import { nothingCreatedProblem } from '../checks/inputs.js';
import type { Trial } from '../trial.js';
import { findAwaitedObjects } from '../waiting-for.js';
import { drive, environmentOf } from './drive.js';
import { provideStandIns } from './stand-ins.js';
import type { Project, ProjectStep } from './step.js';

/** The NoKindMatchError of apimachinery, as kubectl and Helm print it. The server never sees it. */
const noKindMatch = /no matches for kind "(\w+)" in version "([^"]+)"/g;

const stuckMessage = 'the command was stopped, because what Helm waited for could never happen';

/** Resolves to the exit code. The command runs again if --ignore has provided a kind that it lacked. */
async function run(trial: Trial, args: readonly string[]): Promise<number> {
  const { log, terminal, onTerminalLine, hasPhases, patterns } = trial.settings;
  const unknown: KubeObject[] = [];
  const onErrorLine = (line: string): void => {
    for (const [, kind = '', apiVersion = ''] of line.matchAll(noKindMatch))
      unknown.push({ apiVersion, kind, metadata: {} });
  };
  const onLine = (line: string): void => {
    onErrorLine(line);
    (output.type === 'terminal' ? onTerminalLine : log)?.(line);
  };
  // An interactive program, such as a shell, must keep the terminal as its stderr.
  const readsErrors =
    !process.stderr.isTTY ||
    ['helm', 'kubectl'].includes(basename(args[0] ?? '')) ||
    patterns.some(({ text }) => text.startsWith('unknown-kind'));
  const reading = onTerminalLine
    ? { onErrorLine: onLine, readsStdout: true }
    : readsErrors && { onErrorLine };
  // Only a command outside the terminal can be stopped together with its children.
  const output: CommandOutput =
    terminal === undefined || hasPhases
      ? { type: 'lines', onLine }
      : { type: 'terminal', stdout: terminal, ...reading };
  const { end, isStuck } = await drive(trial, args, { env: environmentOf(trial), output });
  if (end.type === 'not-started') {
    const [program = ''] = args;
    const hint = /\s/.test(program) ? '; for a shell command, use -- sh -c "..."' : '';
    const reason = end.isMissing ? `command not found${hint}` : end.description;
    throw new Error(`cannot run ${JSON.stringify(program)}: ${reason}`);
  }
  if (isStuck) log(`frontdesk: ${stuckMessage}`);
  if (end.exitCode === 0 || !(await provideStandIns(trial, unknown))) return end.exitCode;
  log('frontdesk: running the command again, with CRDs for the unknown kinds');
  return run(trial, args);
}

export function commandProject(args: readonly string[]): Project {
  const step: ProjectStep = async (trial) => {
    const startMs = performance.now();
    const exitCode = await run(trial, args);
    if (exitCode !== 0) {
      // Work that the controllers finish at once cannot have kept the command waiting.
      await trial.idle();
      trial.command = { args, exitCode, waitingFor: findAwaitedObjects(await trial.observe()) };
      return { ok: false, errors: [] };
    }
    trial.command = { args, exitCode };
    trial.inputChecks.push(({ entries, requests }) => {
      const hasSentRequests = requests.some(({ startedAtMs }) => startedAtMs > startMs);
      const hasCreated = entries.some((it) => it.isUserCreated && it.createdAtMs > startMs);
      const hasChecked =
        trial.phase === 'upgrade'
          ? hasSentRequests
          : hasCreated || trial.settings.filename !== undefined;
      return hasChecked ? [] : [nothingCreatedProblem(args, hasSentRequests)];
    });
    return { ok: true };
  };
  return { install: step, upgrade: step, isRepeatable: false };
}

export const shellCommand =
  (line: string): ProjectStep =>
  async (trial) => {
    const startMs = performance.now();
    const shell = process.platform === 'win32' ? ['cmd.exe', '/d', '/s', '/c'] : ['sh', '-c'];
    const exitCode = await run(trial, [...shell, line]);
    const { installed } = await trial.observe('workloads');
    if (exitCode === 0 && installed.some(({ createdAtMs }) => createdAtMs > startMs))
      return { ok: true };
    const outcome = exitCode === 0 ? 'created no objects' : `exited with code ${exitCode}`;
    return { ok: false, errors: [`${line} ${outcome}`] };
  };
