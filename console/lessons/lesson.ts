// The lesson format and the matching of step conditions. Each lesson is a data file, from which the
// UI's drawer and docs/lessons/ are generated. A step completes when the cluster performs an
// action, regardless of the command that caused it.
import type { ControlCommand, MonitorQuery } from '../events.js';
import type { LessonAction } from './action-detector.js';
import type { ExperimentName } from './experiment-titles.js';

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
  readonly steps: readonly LessonStep[];
  /** The summary, shown after the last step. */
  readonly recap: string;
  /** How a cluster with kube-apiserver and etcd compares, shown after the recap. */
  readonly realCluster: string;
  /** The experiments of the Raft lab to which the end of the lesson links. */
  readonly experiments?: readonly ExperimentName[];
  /** Set if the lesson needs the three killable members of `frontdesk learn`. */
  readonly needs?: 'members';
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
  /**
   * Ends the faults and settings that would change the results of another lesson or challenge. The
   * UI sends these commands when the learner opens one, so they must be harmless after any step.
   */
  readonly undo?: readonly ControlCommand[];
}

/** Returns the commands after which a lesson can start again, at whichever step it was left. */
export const resetCommandsOf = ({ abort, cleanup }: Lesson): string[] =>
  [abort, cleanup].filter((command) => command !== undefined);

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
  /** The member that the step adds as a learner. The UI tells how to undo a wrong addition. */
  readonly addsLearner?: string;
  /**
   * The action that completes the step, or several that must happen in order. If the console cannot
   * observe the command, the learner confirms it, or simply goes on with the next step. The
   * playground also recognizes the command itself.
   */
  readonly completesOn?: ActionMatcher | readonly ActionMatcher[];
  /** A related etcdctl command, which is optional because only the playground includes etcdctl. */
  readonly etcdctl?: { readonly purpose: string; readonly command: string };
  /** Explains the result. It must be true however the step was completed. */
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

/** Matches one value, any of several values, or a number with a lower bound. */
type Match<Value> =
  | Value
  | readonly Value[]
  | (Value extends number ? { readonly atLeast: number } : never);

/**
 * Matches an action that has these properties. Omitted properties match anything, and `times` is the
 * number of such actions that the step needs.
 */
export type ActionMatcher = LessonAction extends infer Each
  ? Each extends LessonAction
    ? { readonly type: Each['type']; readonly times?: number } & {
        readonly [Name in Exclude<keyof Each, 'type' | 'at'>]?: Match<Each[Name]>;
      }
    : never
  : never;

export function matchesAction(action: LessonAction, matcher: ActionMatcher): boolean {
  const properties: Readonly<Record<string, unknown>> = { ...action };
  return Object.entries(matcher).every(
    ([name, match]) => name === 'times' || isMatch(properties[name], match),
  );
}

function isMatch(value: unknown, match: unknown): boolean {
  if (Array.isArray(match)) return match.includes(value);
  if (typeof match !== 'object' || match === null || !('atLeast' in match)) return value === match;
  return typeof value === 'number' && value >= Number(match.atLeast);
}
