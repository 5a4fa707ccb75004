// The public types that describe what a simulated Pod does.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';

/** The named behaviors. docs/reference/simulated-workloads.md describes each one. */
export type PodBehaviorName =
  | 'ready'
  | 'never-ready'
  | 'pending'
  | 'complete'
  | 'fail'
  | 'crash-loop'
  | 'image-pull-error'
  | 'oom-kill'
  | 'slow-terminate'
  | 'manual';

/** A behavior with parameters. */
export interface PodBehaviorOptions {
  /** Without a name, the container's command or the default decides how the container runs. */
  readonly name?: PodBehaviorName | undefined;
  /** How long the behavior takes: a duration such as `30s`, or a number of milliseconds. */
  readonly delay?: string | number | undefined;
  /** The exit code of a failure. Default: 1, or 137 for `oom-kill`. */
  readonly exitCode?: number | undefined;
  /** The number of attempts that fail before one succeeds. */
  readonly failures?: number | undefined;
  /** The lines that each run of the container logs. */
  readonly logs?: readonly string[] | undefined;
  /** The CPU use of each container, as a quantity such as `250m`. Default: `1m`. */
  readonly cpu?: string | number | undefined;
  /** The memory use of each container, as a quantity such as `64Mi`. Default: `16Mi`. */
  readonly memory?: string | number | undefined;
  /** The container to which this applies. Default: all except init and ephemeral containers. */
  readonly container?: string | undefined;
}

/**
 * What a simulated Pod does. In a list, each container takes the items that name it, or else those
 * that name none. It can take `pending` or `image-pull-error`, `slow-terminate`, and one other name.
 * @example
 *   const behavior = [{ name: 'fail', container: 'migrate', failures: 2 }, { cpu: '500m' }];
 */
export type PodBehavior =
  | PodBehaviorName
  | PodBehaviorOptions
  | readonly (PodBehaviorName | PodBehaviorOptions)[];

/** Gives a behavior to the Pods that meet all of its conditions. In a pattern, `*` is any text. */
export interface PodBehaviorRule {
  /** A pattern for the Pod's namespace. */
  readonly namespace?: string | undefined;
  /** Labels that the Pod must have. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** A pattern for the image. The behavior applies only to the containers that match. */
  readonly image?: string | undefined;
  /** A pattern for the command and arguments, joined by spaces. It selects containers too. */
  readonly command?: string | undefined;
  readonly behavior: PodBehavior;
}

/**
 * Chooses a Pod's behavior, or returns undefined to leave the choice to the annotation and rules.
 * It is called repeatedly, must be synchronous, and must not mutate the Pod.
 */
export type PodBehaviorFunction = (pod: KubeObject) => PodBehavior | undefined;

/** How the containers of a Pod end when a test fails it. */
export interface PodFailure {
  /** The exit code of the containers. Default: 1. */
  readonly exitCode?: number | undefined;
  /** The Pod's `status.reason`, such as `Evicted`. */
  readonly reason?: string | undefined;
  /** The Pod's `status.message`. */
  readonly message?: string | undefined;
}
