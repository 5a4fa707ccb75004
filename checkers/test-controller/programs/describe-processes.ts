// Quotes the programs of a run's Pods, for the progress and for a finding.
import type { ContainerProcess } from './container-process.ts';
import type { RunningPod } from './running-pod.ts';

/** A program that has exited or is not ready. */
export interface ProgramFailure {
  /** The Pod's namespace and name, such as `default/db-0`. */
  readonly pod: string;
  /** A `waiting` program has not been started, because the Pod lacks an object. */
  readonly state: 'exited' | 'waiting' | 'unready';
  /** For example `the program of Pod default/db-0 exited with code 1`. */
  readonly description: string;
  readonly log: readonly string[];
}

/** The output of a running program. */
export interface ProgramOutput {
  /** For example `default/db-0`. */
  readonly label: string;
  readonly log: readonly string[];
}

const maxContainers = 5;
const maxLinesPerContainer = 4;

/** Returns the last process of each container, with a label such as `default/db-0`. */
const listProcesses = (pods: readonly RunningPod[]) =>
  pods.flatMap((pod) =>
    [...pod.latest].map(([container, process]) => ({
      label: pod.latest.size > 1 ? `${pod.name} (${container})` : pod.name,
      pod,
      process,
    })),
  );

export const listFailures = (pods: readonly RunningPod[]): ProgramFailure[] =>
  listProcesses(pods)
    .filter(({ pod, process }) => !isHealthy(process) && !hasEndedAsIntended(process, pod))
    .map(({ label, pod, process }) => {
      // A restarted program that is not ready yet is explained by its previous exit.
      const { previous } = process;
      const failed = !process.hasExited && previous?.hasCrashed === true ? previous : process;
      return {
        pod: pod.name,
        state: stateOf(failed),
        description: `the program of Pod ${label} ${describeState(failed)}`,
        log: failed.log.map(({ text }) => text),
      };
    });

export const listOutputs = (pods: readonly RunningPod[]): ProgramOutput[] =>
  listProcesses(pods)
    .filter(({ process }) => !process.hasExited)
    .map(({ label, process }) => ({ label, log: process.log.map(({ text }) => text) }));

const isHealthy = ({ hasExited, run }: ContainerProcess): boolean =>
  !hasExited && run.readyAfterMs === 0;

function hasEndedAsIntended(process: ContainerProcess, pod: RunningPod): boolean {
  if (pod.isTerminating || (pod.isFinished && process.isStopping)) return true;
  return process.hasExited && process.run.exitCode === 0 && pod.mayComplete;
}

function stateOf({ hasCrashed, launch }: ContainerProcess): ProgramFailure['state'] {
  if (hasCrashed) return 'exited';
  return launch === undefined ? 'waiting' : 'unready';
}

function describeState(process: ContainerProcess): string {
  const { isStopping, lastProbeFailure, run } = process;
  const state = stateOf(process);
  if (state === 'exited') return `exited with code ${run.exitCode}`;
  if (state === 'waiting') return 'is waiting';
  const text = isStopping ? 'was stopped' : 'is not ready';
  return lastProbeFailure === undefined ? text : `${text} (${lastProbeFailure})`;
}

/**
 * Returns the last output of a few containers. Those that have exited or are not ready come first.
 * The label has its own line, so that a private key that spans lines can still be redacted.
 */
export const excerptLogs = (pods: readonly RunningPod[]): string[] =>
  listProcesses(pods)
    .sort((a, b) => Number(isHealthy(a.process)) - Number(isHealthy(b.process)))
    .slice(0, maxContainers)
    .flatMap(({ label, process: { log, hasExited, run } }) => {
      const lines = [
        ...log.slice(-maxLinesPerContainer).map(({ text }) => text),
        ...(run.events ?? []).map(({ message }) => `(${message})`),
        ...(hasExited ? [`(exited with code ${run.exitCode})`] : []),
      ];
      return lines.length === 0 ? [] : [`==> ${label} <==`, ...lines];
    });
