// Runs the user's own commands. These are the command after `--`, as in `frontdesk try -- make
// deploy`, and the command of --before, which installs an old version.
import { basename } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { inSystemShell, shellExample } from '../../../runtime/process/programs.ts';
import type { CommandOutput } from '../../command.ts';
import type { TrySettings } from '../input/options.ts';
import { provideStandIns } from '../prerequisites/stand-ins.ts';
import { unknownKindRule } from '../rules/installation/cluster-apis.ts';
import { findAwaitedObjects } from '../snapshot/waiting-for.ts';
import type { Trial } from '../trial/trial.ts';
import { commandEnvironment, drive } from './drive.ts';
import type { Project, ProjectStep, StepResult } from './step.ts';

/** The NoKindMatchError of apimachinery, as kubectl and Helm print it. The server never sees it. */
const noKindMatch = /no matches for kind "(\w+)" in version "([^"]+)"/g;

/** Returns a minimal manifest for each unknown kind that a line of the command's output reports. */
function parseUnknownKinds(line: string): KubeObject[] {
  const [, name = ''] = /mapping not found for name: "([^"]*)"/.exec(line) ?? [];
  return [...line.matchAll(noKindMatch)].map(([, kind = '', apiVersion = '']) => ({
    apiVersion,
    kind,
    metadata: { name },
  }));
}

const stuckMessage = 'the command was stopped, because what Helm waited for could never happen';

/**
 * Chooses where the command's output goes. `onLine` gets each line that can be captured, so that
 * the caller can look for errors about unknown kinds.
 */
function chooseOutput(
  settings: TrySettings,
  program: string,
  onLine: (line: string) => void,
): CommandOutput {
  const { terminal: terminalFd, onTerminalLine, runsInRealTime, log } = settings;
  const captureAndForwardTo = (listener: (line: string) => void) => (line: string) => {
    onLine(line);
    listener(line);
  };
  // A run that skips time may have to stop a stuck command together with
  // its children, which works only if the command does not share the terminal.
  if (terminalFd === undefined || !runsInRealTime)
    return { type: 'lines', onLine: captureAndForwardTo(log) };
  const inTerminal = { type: 'terminal', stdout: terminalFd } as const;
  // With `readsStdout`, `onErrorLine` gets the lines of both streams.
  if (onTerminalLine !== undefined)
    return { ...inTerminal, onErrorLine: captureAndForwardTo(onTerminalLine), readsStdout: true };
  if (shouldCaptureStderr(settings, program)) return { ...inTerminal, onErrorLine: onLine };
  return inTerminal;
}

function shouldCaptureStderr({ patterns: ignorePatterns }: TrySettings, program: string): boolean {
  // With `--ignore unknown-kind`, frontdesk generates a CRD for each kind that the command fails
  // on. Only stderr says which kinds those are.
  if (ignorePatterns.some(({ name }) => name === unknownKindRule.name)) return true;
  // Capturing stderr turns it into a pipe, which breaks an interactive program such as a shell.
  const programName = basename(program, '.exe');
  const mayBeInteractive = process.stderr.isTTY && !['helm', 'kubectl'].includes(programName);
  return !mayBeInteractive;
}

/**
 * Resolves to the exit code. If the command fails on a kind without a CRD, and the user accepts
 * that kind, a stand-in CRD is generated and the command runs again.
 */
async function run(trial: Trial, args: readonly string[]): Promise<number> {
  const { log } = trial.settings;
  const [program = ''] = args;
  const unknownKinds: KubeObject[] = [];
  const output = chooseOutput(trial.settings, program, (line) => {
    unknownKinds.push(...parseUnknownKinds(line));
  });
  // `drive` runs the command, and stops it if it waits for something that can never happen.
  const { end, isStuck } = await drive(trial, args, { env: commandEnvironment(trial), output });
  if (end.type === 'not-started') {
    const hint = /\s/.test(program) ? `; for a shell command, use -- ${shellExample}` : '';
    const reason = end.isMissing ? `command not found${hint}` : end.description;
    throw new Error(`cannot run ${JSON.stringify(program)}: ${reason}`);
  }
  // This reports the kinds that only a newer release of Kubernetes serves.
  for (const manifest of unknownKinds) trial.versions.checkUnknownKind(manifest);
  if (isStuck) log(`frontdesk: ${stuckMessage}`);
  if (end.exitCode === 0) return 0;
  const hasAddedCrds = await provideStandIns(trial, unknownKinds);
  if (!hasAddedCrds) return end.exitCode;
  log('frontdesk: running the command again, with CRDs for the unknown kinds');
  return run(trial, args);
}

/** Returns a project that runs the command after `--` both to install and to upgrade. */
export function commandProject(args: readonly string[]): Project {
  const step = async (trial: Trial, { isUpgrade }: { isUpgrade: boolean }): Promise<StepResult> => {
    const startMs = trial.clock.monotonic();
    const exitCode = await run(trial, args);
    if (exitCode !== 0) {
      // The report lists what the command may have waited for. The controllers finish their pending
      // work first, so that the list has only the objects that stay unready.
      await trial.idle();
      trial.stepLog.command = {
        args,
        exitCode,
        waitingFor: findAwaitedObjects(await trial.observe()),
      };
      return { ok: false, errors: [] };
    }
    trial.stepLog.command = { args, exitCode };
    const hasManifests = trial.settings.filename !== undefined;
    return { ok: true, input: { command: { args, startMs, isUpgrade, hasManifests } } };
  };
  return {
    install: (trial) => step(trial, { isUpgrade: false }),
    upgrade: (trial) => step(trial, { isUpgrade: true }),
    isRepeatable: false,
  };
}

/** Returns the step of --before, which must install something for the upgrade to start from. */
export const shellCommand =
  (line: string): ProjectStep =>
  async (trial) => {
    const startMs = trial.clock.monotonic();
    const exitCode = await run(trial, inSystemShell(line));
    const { installed } = await trial.observe('workloads');
    if (exitCode === 0 && installed.some(({ createdAtMs }) => createdAtMs > startMs))
      return { ok: true };
    const outcome = exitCode === 0 ? 'created no objects' : `exited with code ${exitCode}`;
    return { ok: false, errors: [{ type: 'unspecific', message: `${line} ${outcome}` }] };
  };
