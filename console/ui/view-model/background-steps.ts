// Recognizes the steps that only replicate background entries, such as Lease renewals and what a
// member writes when it starts. They would push a client's write or an election out of view.
import { isRefusal, type RaftStep } from '../playback/raft-steps.ts';
import type { EventStore } from '../state/event-store.ts';
import { startsTerm } from '../state/records.ts';

function isBackgroundEntry(eventStore: EventStore, index: number): boolean {
  const columnNumber = eventStore.columnNumberOfEntry(index);
  if (columnNumber === undefined) return eventStore.isHiddenEntry(index);
  const column = eventStore.column(columnNumber);
  // The first entry of a term belongs to its election.
  if (startsTerm(column, eventStore.column(columnNumber - 1))) return false;
  return column?.request === undefined && column?.replaced === undefined;
}

export function isBackgroundStep(eventStore: EventStore, step: RaftStep): boolean {
  if (step.at <= eventStore.recordingStart) return true;
  if (step.type === 'flight') {
    if (step.message.type === 'forward') return !step.isNarrated;
    // A released acknowledgment also covers the earlier entries, such as that of the held write.
    if (step.isLateArrival && step.message.type === 'append-reply') return false;
    const outcome = (step.request ?? step).receipt?.outcome ?? 'accepted';
    if (isRefusal(step.message) || (outcome !== 'accepted' && outcome !== 'dropped')) return false;
  }
  if (step.entries === undefined) return false;
  const [first, last] = step.entries;
  for (let index = first; index <= last; index++)
    if (!isBackgroundEntry(eventStore, index)) return false;
  return true;
}
