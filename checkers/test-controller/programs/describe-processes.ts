// Quotes the programs of a run's Pods, for the progress and for a finding.
import type { ContainerProcess } from './container-process.js';
import type { RunningPod } from './running-pod.js';

const maxContainers = 5;
const maxLinesPerContainer = 4;

/** Returns the last process of each container, with a label such as `default/db-0`. */
const listProcesses = (pods: readonly RunningPod[]) =>
  pods.flatMap(({ name, latest }) =>
    [...latest].map(([container, process]) => ({
      label: latest.size > 1 ? `${name} (${container})` : name,
      process,
    })),
  );

export const describeCrashes = (pods: readonly RunningPod[]): string[] =>
  listProcesses(pods).flatMap(({ label, process: { run, log, isStopping } }) => {
    if (run.exitCode === 0 || isStopping) return [];
    // The cause is often followed by a stack trace or by the program's usage.
    const cause =
      log.findLast(({ text }) =>
        /error|fatal|panic:|not defined|unknown|unrecognized/i.test(text),
      ) ?? log.at(-1);
    const exit = `the program of Pod ${label} exited with code ${run.exitCode}`;
    return [cause === undefined ? exit : `${exit}: ${cause.text.trim()}`];
  });

const isHealthy = ({ hasExited, run }: ContainerProcess): boolean =>
  !hasExited && run.readyAfterMs === 0;

/** Returns the last output of a few containers. Those that have exited or are not ready come first. */
export const excerptLogs = (pods: readonly RunningPod[]): string[] =>
  listProcesses(pods)
    .sort((a, b) => Number(isHealthy(a.process)) - Number(isHealthy(b.process)))
    .slice(0, maxContainers)
    .flatMap(({ label, process: { log, hasExited, run } }) =>
      [
        ...log.slice(-maxLinesPerContainer).map(({ text }) => text),
        ...(run.events ?? []).map(({ message }) => `(${message})`),
        ...(hasExited ? [`(exited with code ${run.exitCode})`] : []),
      ].map((text) => `${label}: ${text}`),
    );
