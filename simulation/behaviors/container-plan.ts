// The times and outcomes that the kubelet follows for one container. plan.ts computes them.
import type { CoreV1 } from '../../schemas/built-in-types.js';
import type { LogLine } from './command.ts';
import type { Behavior } from './parse.ts';

export type Container = CoreV1.Container;
export type Role = 'init' | 'sidecar' | 'main' | 'ephemeral';

export interface RunEvent {
  readonly afterMs: number;
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** One run of a container. Times count from its start, and Infinity means never. */
export interface Run {
  /** The time until the startup probe succeeds. */
  readonly startedAfterMs?: number;
  readonly readyAfterMs: number;
  readonly exitAfterMs: number;
  readonly exitCode: number;
  readonly reason?: string;
  readonly events?: readonly RunEvent[];
}

export interface TimedLine {
  /** The simulated time, in milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly text: string;
}

/** The processes of a container that is not simulated. Each has the `containerID` of one run. */
export interface RealContainer {
  /** Returns what the process has done so far. Each time in the result is 0 or Infinity. */
  runOf(containerID: string | undefined): Run;
  logOf(containerID: string | undefined): readonly TimedLine[];
  /** Calls `onLine` with each further line. Returns a function that stops that. */
  followLog(containerID: string | undefined, onLine: (line: TimedLine) => void): () => void;
}

export interface ContainerPlan {
  readonly container: Container;
  readonly role: Role;
  readonly behavior: Behavior;
  /** The time from the Pod's start until the image is pulled and the container is created. */
  readonly createAfterMs: number;
  readonly pullFailures: number;
  /** The messages of `InvalidImageName`, `CreateContainerConfigError` and `StartError`. */
  readonly imageError?: string | undefined;
  readonly configError?: string | undefined;
  readonly startError?: string | undefined;
  readonly postStartMs: number;
  /** The first `failures` attempts are `failedRun`, and the others are `run`. */
  readonly failures: number;
  readonly failedRun: Run;
  readonly run: Run;
  /** If defined, it replaces `failedRun`, `run` and `logs`. */
  readonly real?: RealContainer;
  readonly preStopMs: number;
  readonly failsPreStop?: boolean;
  /** The time that the container takes to stop after SIGTERM, and its exit code then. */
  readonly stopAfterMs: number;
  readonly stopExitCode: number;
  /** Undefined if the container's output is unknown. */
  readonly logs: readonly LogLine[] | undefined;
}
