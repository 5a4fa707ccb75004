// The Events that a reconciler can record, as data.
import type { Observed } from '../../../apiserver/kinds/objects.js';

export interface Event {
  readonly type: 'Normal' | 'Warning';
  readonly object: Observed;
  readonly reason: string;
  readonly message: string;
  /** The part of the object that the Event is about, such as `spec.containers{web}`. */
  readonly fieldPath?: string | undefined;
}

export const normalEvent = (object: Observed, reason: string, message: string): Event => ({
  type: 'Normal',
  object,
  reason,
  message,
});

export const warningEvent = (object: Observed, reason: string, message: string): Event => ({
  type: 'Warning',
  object,
  reason,
  message,
});
