// The challenge format. A challenge is data: a situation to set up, and the requirements of a
// solution. They describe the cluster and its requests, so any commands that meet them count.
import type { ControlCommand } from '../../events.ts';
import type { Lesson } from '../lesson.ts';

export interface Challenge extends Pick<
  Lesson,
  'title' | 'focus' | 'goal' | 'introduction' | 'recap' | 'monitor'
> {
  /** The lessons that teach what the challenge needs. */
  readonly lessons: readonly Lesson[];
  /** The size of the cluster that the challenge needs. The default is three members. */
  readonly members?: 5;
  /** `frontdesk learn challenge` runs these in order. Running them again resets the challenge. */
  readonly setup: readonly SetupAction[];
  /** After the setup, its command keeps running, and increments this entry of a ConfigMap. */
  readonly counter?: Counter;
  /** Set if the task is to find a partition, which the Raft view then does not label. */
  readonly hidesPartitions?: true;
  readonly requirements: readonly Requirement[];
  /** Each hint gives away more than the one before it. */
  readonly hints: readonly string[];
  /** The shell commands of one solution. */
  readonly solution: readonly string[];
  readonly cleanup: string;
}

/** Names an object of the core API group. */
export interface ObjectRef {
  readonly plural: 'configmaps' | 'namespaces' | 'pods';
  readonly namespace?: string;
  readonly name: string;
}

export interface Counter {
  readonly object: ObjectRef;
  readonly entry: string;
  readonly manager: string;
}

export const incrementIntervalMs = 2000;

export type SetupAction =
  /** `create` first deletes an object of that name. `manager` is the write's field manager. */
  | {
      readonly type: 'create' | 'patch';
      readonly object: ObjectRef;
      /** In a value, `$revision` stands for the revision of the previous `create` or `patch`. */
      readonly data?: Readonly<Record<string, string>>;
      readonly manager?: string;
    }
  | { readonly type: 'delete'; readonly object: ObjectRef }
  /** Rewrites a large entry of the ConfigMap until the store's quota is exceeded. */
  | { readonly type: 'fill'; readonly object: ObjectRef }
  /** The text can also use `$revision`. */
  | { readonly type: 'file'; readonly name: string; readonly text: string }
  | { readonly type: 'snapshot'; readonly name: string }
  | { readonly type: 'control'; readonly command: ControlCommand };

/** The learner sees `text` if it is met, or else `failure`, which must not give away the answer. */
export type Requirement = { readonly text: string; readonly failure: string } & (
  | {
      /** The object exists with these fields, which are named by paths such as `data.color`. */
      readonly type: 'object';
      readonly object: ObjectRef;
      /** A list matches a string with exactly those words, in any order. */
      readonly fields: Readonly<Record<string, string | number | readonly string[]>>;
    }
  /** Each write since the setup has kept the counter or added 1. */
  | { readonly type: 'counter-kept'; readonly counter: Counter }
  /** The setup command still writes. Otherwise there was no concurrent change to lose. */
  | { readonly type: 'counter-running'; readonly counter: Counter }
  /** A client has watched this collection since the setup, and the watch did not fail. */
  | { readonly type: 'watched'; readonly plural: string; readonly namespace: string }
  /** Every member runs and knows a leader. */
  | { readonly type: 'has-leader' }
  /** No member's database is nearly full. */
  | { readonly type: 'has-space' }
  /** The quota that the setup lowered has not been restored. */
  | { readonly type: 'quota-kept' }
  | { readonly type: 'not-restarted'; readonly member: string }
  /** The object was written while cut links left the former leader with exactly one follower. */
  | { readonly type: 'written-beside-minority'; readonly object: ObjectRef }
);

export type ChallengeResult =
  | { readonly type: 'not-set-up' }
  | {
      readonly type: 'solved' | 'unsolved';
      readonly requirements: readonly { readonly text: string; readonly isMet: boolean }[];
    };

export const configMap = (name: string, namespace = 'default'): ObjectRef => ({
  plural: 'configmaps',
  namespace,
  name,
});
