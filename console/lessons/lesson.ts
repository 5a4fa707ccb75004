// The lesson format. Each lesson is a data file, from which the
// UI's drawer and docs/lessons/ are generated. progress.ts decides when a step is done.
import type { ConsoleEvent, ControlCommand, MonitorQuery } from '../events.ts';
import type { ClusterFault, ClusterState } from './cluster-state.ts';
import type { ExperimentName } from './experiment-titles.ts';

/**
 * The part of a write's path that a lesson is about. The other parts get no captions. `raft` and
 * `controllers` open the views of these names.
 */
export type LessonFocus = 'api-server' | 'store' | 'raft' | 'controllers';

export interface Lesson {
  readonly title: string;
  readonly minutes: number;
  readonly focus: LessonFocus;
  /** What the learner will find out, in one sentence. */
  readonly goal: string;
  readonly introduction: string;
  /** The part of the precondition that all steps share. */
  readonly requires?: readonly Condition[];
  readonly steps: readonly LessonStep[];
  /**
   * The values of the shell variables that the commands use. The UI writes them into a command, which
   * then works in any terminal, also if the step that sets the variable was done in another way.
   */
  readonly variables?: (cluster: ClusterState) => Record<string, number | undefined>;
  /** The summary, shown after the last step. */
  readonly recap: string;
  /** How a cluster with kube-apiserver and etcd compares, shown after the recap. */
  readonly realCluster: string;
  /** The experiments of the Raft lab to which the end of the lesson links. */
  readonly experiments?: readonly ExperimentName[];
  /** Set if the lesson needs the controls of `frontdesk learn`, or also its three members. */
  readonly needs?: 'controls' | 'members';
  /** Set if the UI shows write latency during the lesson. */
  readonly showsLatency?: true;
  /** Set if the UI compares the store with the cache that a delayed watch fills. */
  readonly showsCache?: true;
  /** The table that the UI shows below the diagram. */
  readonly monitor?: MonitorQuery;
  /** A command that deletes the lesson's objects and files, so that it can be repeated. */
  readonly cleanup?: string;
  /** A command that precedes `cleanup` if the lesson was left before its last step. */
  readonly abort?: string;
}

/** Replaces the variables in a command whose values the console knows. */
export function fillVariables(
  { variables }: Lesson,
  command: string,
  cluster: ClusterState,
): string {
  const values = variables?.(cluster) ?? {};
  return command.replace(
    /(?<==)\$(\w+)/g,
    (reference, name: string) => `${values[name] ?? reference}`,
  );
}

/** Returns a sentence for each way in which the cluster differs from what a step needs. */
export type Condition = (cluster: ClusterState) => readonly string[];

export type LessonEvent =
  | ConsoleEvent
  /** The current step's own command has ended in a terminal. */
  | { readonly type: 'typed'; readonly hasFailed?: boolean }
  /** The store's keys have been read after a connection. */
  | { readonly type: 'keys-listed' };

export interface Observed {
  readonly event: LessonEvent;
  /** The state after the event. */
  readonly cluster: ClusterState;
  /** The event with which the step's result began. */
  readonly first: LessonEvent;
}

export type Observation = (observed: Observed) => boolean;

/** One step of a lesson. Its texts may use Markdown `code` and [links](https://…). */
export interface LessonStep {
  /** Explains what is about to happen and what to look at. */
  readonly instruction: string;
  /** A question about the result, which the learner answers before running the command. */
  readonly prediction?: Prediction;
  /** A one-line shell command. */
  readonly command: string;
  /** The equivalent control command, which the UI offers as a button. */
  readonly control?: ControlCommand;
  /** Set if the command keeps running, so that it needs a terminal of its own. */
  readonly keepsRunning?: true;
  /** All faults that the cluster must have. The default is those of the previous step, or none. */
  readonly faults?: readonly ClusterFault[];
  /** The rest of the precondition. */
  readonly requires?: readonly Condition[];
  /** The observations that the command causes, in order. */
  readonly result: readonly (Observation | readonly Observation[])[];
  /** A related etcdctl command, which is optional because only the playground includes etcdctl. */
  readonly etcdctl?: { readonly purpose: string; readonly command: string };
  /** Explains the result. It must follow from the precondition and the result alone. */
  readonly explanation: string;
}

/** Follows the instruction of a step that keeps running, except in the playground. */
export const secondTerminalHint =
  'Open that terminal in the same directory, and paste the lines of `frontdesk learn` there too.';

export interface Prediction {
  readonly question: string;
  readonly choices: readonly string[];
  /** The index of the correct choice. The step's explanation says why. */
  readonly answer: number;
}
