// The states that a delivery goes through in one reconciliation.
import type { UnappliedCrd } from '../../../rules/moments.ts';
import type { Delivery } from '../../../../repository/model/delivery.ts';
import type { Outcome } from './apply-objects.ts';
import type { UnreadyWorkload } from './waits.ts';

export type DeliveryState =
  /** It has not been tried yet, or must be applied again. */
  | { readonly type: 'pending' }
  /** The reconciliation has ended without trying it. */
  | { readonly type: 'held-back'; readonly reason: string }
  | Attempted;

export interface Attempted extends Outcome {
  /**
   * `hidden` means that a release has failed for the substitute of an unknown value, and `absent`
   * that the cluster lacks the delivery's own object.
   */
  readonly type: 'applied' | 'unchanged' | 'failed' | 'hidden' | 'absent';
  /**
   * The workloads that were not ready at its last health check. It is undefined if a check is due.
   * `waived` means that its dependents start although some are not ready.
   */
  readonly health?:
    | {
        readonly type: 'healthy' | 'unhealthy' | 'waived';
        readonly unready: readonly UnreadyWorkload[];
      }
    | undefined;
  /** For a failure that another delivery may resolve, whether one has been applied since. */
  readonly retry?: 'waiting' | 'due';
  /** For a failure, whether the base has it too, so that it is taken for a limit of the simulation. */
  readonly isTolerated?: boolean;
  /** Set if its release has been upgraded. */
  readonly unappliedCrds?: readonly UnappliedCrd[];
}

export type StateLookup = (delivery: Delivery) => DeliveryState;

export const isAttempted = (state: DeliveryState): state is Attempted =>
  state.type !== 'pending' && state.type !== 'held-back';

/** Whether the delivery holds back those that depend on it. */
export const isBlocking = (state: DeliveryState): boolean =>
  state.type === 'failed' && state.isTolerated !== true;
