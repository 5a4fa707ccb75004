// The Events that a reconciler can record, as data.
import type { Observed } from '../../../apiserver/kinds/objects.ts';
import type { Event as RecordedEvent } from '../../../client/controller/event-recorder.ts';

export interface Event extends RecordedEvent {
  readonly object: Observed;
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
