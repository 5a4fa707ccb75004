// The types of what a check of `frontdesk try` yields. verdict.ts turns each `RuleProblem` into a
// finding, or into a note if an assumption (assumptions.ts) excuses it.
//
// For example, a Deployment that mounts a missing Secret gives a problem with the rule
// `missing-secret`. Its `cause` is `missing-object`, with the Deployment as the `subject` (the
// object being checked) and the Secret as the `target`.
import type { Source } from '../../report.js';
import type { AnyObject } from '../snapshot/snapshot.js';
import type { Subject } from '../snapshot/subject.js';
import type { TryFinding } from '../types.js';
import type { Labels } from './shared/labels.js';

/** The object that a reference names. */
export type Target = NonNullable<TryFinding['target']>;

/** The facts from which an assumption decides whether it excuses a problem. */
export type Cause =
  | { readonly type: 'missing-object'; readonly subject: Subject; readonly target: Target }
  | {
      readonly type: 'no-matching-pod';
      readonly subject: Subject;
      readonly wanted: Labels;
      /** Whether some Pod's labels differ from the wanted ones only by typing mistakes. */
      readonly isTypo: boolean;
      /** Whether other software may install the Pods, as with the peers of a NetworkPolicy. */
      readonly isPeer: boolean;
    }
  | { readonly type: 'no-matching-node'; readonly subject: Subject }
  /** The run has added Nodes, which may differ only in their operating system or architecture. */
  | { readonly type: 'added-nodes'; readonly isOtherPlatform: boolean }
  /**
   * An object asks for something that this cluster lacks but the user's may have, such as a GPU.
   * `intended` is an existing value that it probably misspells.
   */
  | { readonly type: 'unknown-value'; readonly intended: string | undefined }
  /** An older Kubernetes drops a field. That is harmless if its value asks for the default. */
  | { readonly type: 'dropped-field'; readonly isHarmless: boolean }
  /** A CronJob's Pod is rejected. A server error or an exceeded quota counts as temporary. */
  | { readonly type: 'pod-rejected'; readonly isTemporary: boolean }
  /** A warning Event says that a metric is not available. */
  | { readonly type: 'no-metrics'; readonly subject: Subject; readonly event: AnyObject }
  /** A webhook may intercept a request before its own Pods are ready. */
  | {
      readonly type: 'webhook';
      readonly hasMatchConditions: boolean;
      /** An earlier action of the installer that may have waited for the webhook to be ready. */
      readonly possibleWait?: string | undefined;
    }
  /** The run has generated a stand-in CRD for a kind that the project uses but does not define. */
  | { readonly type: 'stand-in' }
  /** The git ref to upgrade from does not have the project. */
  | { readonly type: 'no-old-version' }
  /** A webhook that has a URL was not called. */
  | { readonly type: 'webhook-url' }
  /**
   * The server has sent a warning, or an RBAC rule names a resource in the wrong API group. Only if
   * `isDeprecation` is true is a deprecated or removed API the reason.
   */
  | { readonly type: 'possible-deprecation'; readonly isDeprecation: boolean }
  /** A Service selects Pods that do not declare its port, though they may still listen on it. */
  | { readonly type: 'undeclared-port'; readonly mayListen: boolean; readonly getsTraffic: boolean }
  | {
      readonly type: 'blocked-port';
      readonly subject: Subject;
      /** Whether the project gives a sign that the Service's port is meant to get traffic. */
      readonly isUsed: boolean;
    }
  | {
      readonly type: 'unset-variable';
      /** Whether the variable is defined too late, or an earlier one has a similar name. */
      readonly isMistake: boolean;
      /** Whether `envFrom` names a missing ConfigMap or Secret, which may define the variable. */
      readonly hasUnknownSource: boolean;
    }
  | { readonly type: 'immutable-field'; readonly object: AnyObject }
  | {
      readonly type: 'outage';
      /** The number of ready endpoints before the outage. */
      readonly podCount: number;
      readonly hasNewSelector: boolean;
      /** Whether the run has restarted several workloads of the Service at once. */
      readonly isJointRestart: boolean;
    }
  /** After the upgrade, a workload no longer uses one of its PersistentVolumeClaims. */
  | { readonly type: 'claim-released'; readonly isScaledDown: boolean }
  | {
      readonly type: 'secret-replaced';
      /** Whether a second, identical upgrade has changed it again. */
      readonly isRandom: boolean;
      /** Whether the values are certificates or salted hashes. */
      readonly isReissuable: boolean;
      /** Whether a Pod still runs with the old value. */
      readonly isStale: boolean;
    }
  /** Pods keep an old value of a ConfigMap or Secret, because nothing restarts them. */
  | { readonly type: 'stale-config'; readonly workload: AnyObject; readonly config: AnyObject }
  /** `helm upgrade --reuse-values` fails. */
  | { readonly type: 'reused-values' }
  /** An operator, which does not run here, may add a finalizer. */
  | { readonly type: 'possible-finalizer' }
  | { readonly type: 'finalizer'; readonly isOperatorRemoved: boolean };

export type CauseOf<Type extends Cause['type']> = Extract<Cause, { type: Type }>;

export interface RuleProblem extends Pick<
  TryFinding,
  'rule' | 'message' | 'object' | 'target' | 'phase'
> {
  /** The file and line to report. The default is the manifest of `object`. */
  readonly source?: Source | undefined;
  /** The default is `warning`. */
  readonly severity?: TryFinding['severity'];
  /** A suffix of the message with the likely mistake or the fix. A note leaves it out. */
  readonly advice?: string;
  /** Joins the problems that one mistake causes, such as `Secret shop/db is missing`. */
  readonly group?: string | undefined;
  /** Without a cause, no assumption applies. */
  readonly cause?: Cause | undefined;
}

/** Finds the problems of one object. The default `object` of each problem is the subject. */
export type Check = (subject: Subject) => Iterable<RuleProblem>;
