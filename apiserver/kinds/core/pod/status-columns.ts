// Computes the READY, STATUS and RESTARTS columns of `kubectl get pods`. All three depend on the
// progress of the init containers.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { conditionOf } from '../../columns/cells.js';
import { since } from '../../columns/duration.js';
import { child, children, flag, integer, isSet, text } from '../../validation/field-accessors.js';
import { isSidecar } from './validation-context.js';

interface Start {
  /**
   * Init container statuses up to and including the first unfinished one. Later ones wait for it.
   */
  readonly reached: readonly JsonObject[];
  readonly sidecars: readonly JsonObject[];
  readonly isDone: boolean;
  /** True if the init containers are done or the Pod has the Initialized condition. */
  readonly isOver: boolean;
}

function startOf(pod: JsonObject): Start {
  const statuses = children(pod, 'status', 'initContainerStatuses');
  const names = new Set(sidecarsOf(pod).map((container) => text(container, 'name')));
  const isOfSidecar = (status: JsonObject): boolean => names.has(text(status, 'name'));
  const current = statuses.findIndex(
    (status) => !hasSucceeded(status) && !(isOfSidecar(status) && flag(status, 'started')),
  );
  const reached = current < 0 ? statuses : statuses.slice(0, current + 1);
  const isDone = current < 0;
  const isOver = isDone || text(conditionOf(pod, 'Initialized'), 'status') === 'True';
  return { reached, sidecars: reached.filter(isOfSidecar), isDone, isOver };
}

const sidecarsOf = (pod: JsonObject): readonly JsonObject[] =>
  children(pod, 'spec', 'initContainers').filter(isSidecar);

const hasSucceeded = (status: JsonObject): boolean =>
  isSet(status, 'state', 'terminated') && integer(status, 'state', 'terminated', 'exitCode') === 0;

const runsReady = (status: JsonObject): boolean =>
  flag(status, 'ready') && isSet(status, 'state', 'running');

export function readyText(pod: JsonObject): string {
  const { sidecars, isOver } = startOf(pod);
  const ready = [
    ...sidecars.filter((it) => flag(it, 'started') && flag(it, 'ready') && !hasSucceeded(it)),
    ...(isOver ? children(pod, 'status', 'containerStatuses').filter(runsReady) : []),
  ];
  return `${ready.length}/${sidecarsOf(pod).length + children(pod, 'spec', 'containers').length}`;
}

/** Returns the reason why a container is waiting or terminated, or '' if it is running. */
function wordOf(status: JsonObject): string {
  const ended = child(status, 'state', 'terminated');
  if (ended === undefined) return text(status, 'state', 'waiting', 'reason');
  const signal = integer(ended, 'signal');
  const how = signal === 0 ? `ExitCode:${integer(ended, 'exitCode')}` : `Signal:${signal}`;
  return text(ended, 'reason') || how;
}

/** Returns the first non-empty status, in order of precedence. */
export function statusText(pod: JsonObject): string {
  const start = startOf(pod);
  return (
    deletionWord(pod) ||
    (start.isOver && containersWord(pod)) ||
    initWord(pod, start) ||
    gateWord(pod) ||
    text(pod, 'status', 'reason') ||
    text(pod, 'status', 'phase')
  );
}

function deletionWord(pod: JsonObject): string {
  if (!isSet(pod, 'metadata', 'deletionTimestamp')) return '';
  if (text(pod, 'status', 'reason') === 'NodeLost') return 'Unknown';
  return hasEnded(pod) ? '' : 'Terminating';
}

export const hasEnded = (pod: JsonObject): boolean =>
  ['Succeeded', 'Failed'].includes(text(pod, 'status', 'phase'));

function containersWord(pod: JsonObject): string {
  const statuses = children(pod, 'status', 'containerStatuses');
  const word = statuses.map(wordOf).find((found) => found !== '') ?? '';
  if (word !== 'Completed') return word;
  // One container has completed, so the status depends on the others.
  const isRunning = statuses.some(runsReady);
  if (isRunning && text(conditionOf(pod, 'Ready'), 'status') === 'True') return 'Running';
  const failed = statuses.find(
    (status) => isSet(status, 'state', 'terminated') && !hasSucceeded(status),
  );
  if (failed !== undefined) return wordOf(failed);
  return isRunning ? 'NotReady' : word;
}

function initWord(pod: JsonObject, { reached, isDone }: Start): string {
  const current = reached.at(-1);
  if (isDone || current === undefined) return '';
  const word = wordOf(current);
  if (word !== '' && word !== 'PodInitializing') return `Init:${word}`;
  return `Init:${reached.length - 1}/${children(pod, 'spec', 'initContainers').length}`;
}

const gateWord = (pod: JsonObject): string =>
  text(conditionOf(pod, 'PodScheduled'), 'reason') === 'SchedulingGated' ? 'SchedulingGated' : '';

export function restartsText(pod: JsonObject, nowMs: number): string {
  const { reached, sidecars, isOver } = startOf(pod);
  const statuses = isOver
    ? [...sidecars, ...children(pod, 'status', 'containerStatuses')]
    : reached;
  const count = statuses.reduce((sum, status) => sum + integer(status, 'restartCount'), 0);
  const ends = statuses.map((status) => text(status, 'lastState', 'terminated', 'finishedAt'));
  // UTC timestamps sort correctly as strings.
  const last = ends.reduce((latest, end) => (end > latest ? end : latest), '');
  return count === 0 || last === '' ? String(count) : `${count} (${since(last, nowMs)} ago)`;
}
