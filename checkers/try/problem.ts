// The types of what a check of `frontdesk try` yields. verdict.ts turns each `TryProblem` into a
// finding, or into a note if an assumption (assumptions.ts) excuses it.
//
// For example, a Deployment that mounts a missing Secret gives a problem with the rule
// `missing-secret`. Its `cause` is `missing-object`, with the Deployment as the `subject` (the
// object being checked) and the Secret as the `target`.
import type { Source } from '../report.js';
import type { Labels } from './checks/labels.js';
import type { Subject } from './checks/subject.js';
import type { AnyObject } from './history.js';
import type { TryFinding } from './types.js';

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
      /** Whether the selector names the subject's peers, which may belong to anything. */
      readonly isPeer: boolean;
    }
  | { readonly type: 'no-matching-node'; readonly subject: Subject }
  /** The run has added Nodes, which may differ only in their operating system or architecture. */
  | { readonly type: 'added-nodes'; readonly isOtherPlatform: boolean }
  /** The value is one that a cluster can provide, and `intended` is an existing one close to it. */
  | { readonly type: 'unknown-value'; readonly intended: string | undefined }
  /** An older release drops a field. That is harmless if its value asks for the default. */
  | { readonly type: 'dropped-field'; readonly isHarmless: boolean }
  | { readonly type: 'pod-rejected'; readonly isTemporary: boolean }
  | { readonly type: 'no-metrics'; readonly subject: Subject; readonly event: AnyObject }
  | {
      readonly type: 'webhook';
      readonly hasMatchConditions: boolean;
      /** An earlier action of the installer that may have waited for the webhook to be ready. */
      readonly possibleWait?: string | undefined;
    }
  /** The run has generated a stand-in CRD for a kind that the project uses but does not define. */
  | { readonly type: 'stand-in' }
  | { readonly type: 'no-old-version' }
  | { readonly type: 'webhook-url' }
  | { readonly type: 'retired-api'; readonly isDeprecation: boolean }
  | { readonly type: 'undeclared-port'; readonly mayListen: boolean; readonly getsTraffic: boolean }
  | {
      readonly type: 'blocked-port';
      readonly subject: Subject;
      /** Whether the project gives a sign that the Service's port is meant to get traffic. */
      readonly isUsed: boolean;
    }
  /** `isMistake` means that the variable is defined later, or that an earlier one is close to it. */
  | {
      readonly type: 'unset-variable';
      readonly isMistake: boolean;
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
  | { readonly type: 'stale-config'; readonly workload: AnyObject; readonly config: AnyObject }
  | { readonly type: 'reused-values' }
  /** An operator, which does not run here, may add a finalizer. */
  | { readonly type: 'possible-finalizer' }
  | { readonly type: 'finalizer'; readonly isOperatorRemoved: boolean };

export type CauseOf<Type extends Cause['type']> = Extract<Cause, { type: Type }>;

export interface TryProblem extends Pick<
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
export type Check = (subject: Subject) => Iterable<TryProblem>;
