// Computes the READY, STATUS and RESTARTS columns of `kubectl get pods`. All three depend on the
// progress of the init containers.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { findCondition } from '../../columns/cells.ts';
import { ageOf } from '../../columns/duration.ts';
import type { Cell } from '../../resource.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  isSet,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { isSidecar } from './validation-context.ts';

interface InitProgress {
  /**
   * Init container statuses up to and including the first unfinished one. Later ones wait for it.
   */
  readonly reached: readonly JsonObject[];
  readonly sidecars: readonly JsonObject[];
  readonly isDone: boolean;
  /** True if the init containers are done or the Pod has the Initialized condition. */
  readonly isInitialized: boolean;
}

function getInitProgress(pod: JsonObject): InitProgress {
  const statuses = getObjects(pod, 'status', 'initContainerStatuses');
  const names = new Set(getSidecars(pod).map((container) => getString(container, 'name')));
  const isSidecarStatus = (status: JsonObject): boolean => names.has(getString(status, 'name'));
  const current = statuses.findIndex(
    (status) => !hasSucceeded(status) && !(isSidecarStatus(status) && getBool(status, 'started')),
  );
  const reached = current < 0 ? statuses : statuses.slice(0, current + 1);
  const isDone = current < 0;
  const isInitialized = isDone || getString(findCondition(pod, 'Initialized'), 'status') === 'True';
  return { reached, sidecars: reached.filter(isSidecarStatus), isDone, isInitialized };
}

const getSidecars = (pod: JsonObject): readonly JsonObject[] =>
  getObjects(pod, 'spec', 'initContainers').filter(isSidecar);

const hasSucceeded = (status: JsonObject): boolean =>
  isSet(status, 'state', 'terminated') && getInt(status, 'state', 'terminated', 'exitCode') === 0;

const isRunningAndReady = (status: JsonObject): boolean =>
  getBool(status, 'ready') && isSet(status, 'state', 'running');

export function formatPodReady(pod: JsonObject): string {
  const { sidecars, isInitialized } = getInitProgress(pod);
  const ready = [
    ...sidecars.filter(
      (status) => getBool(status, 'started') && getBool(status, 'ready') && !hasSucceeded(status),
    ),
    ...(isInitialized
      ? getObjects(pod, 'status', 'containerStatuses').filter(isRunningAndReady)
      : []),
  ];
  return `${ready.length}/${getSidecars(pod).length + getObjects(pod, 'spec', 'containers').length}`;
}

/** Returns the reason why a container is waiting or terminated, or '' if it is running. */
function containerReason(status: JsonObject): string {
  const terminated = getObject(status, 'state', 'terminated');
  if (terminated === undefined) return getString(status, 'state', 'waiting', 'reason');
  const signal = getInt(terminated, 'signal');
  const fallback = signal === 0 ? `ExitCode:${getInt(terminated, 'exitCode')}` : `Signal:${signal}`;
  return getString(terminated, 'reason') || fallback;
}

/** Returns the first non-empty status, in order of precedence. */
export function formatPodStatus(pod: JsonObject): string {
  const progress = getInitProgress(pod);
  return (
    deletionReason(pod) ||
    (progress.isInitialized && containersReason(pod)) ||
    initReason(pod, progress) ||
    gateReason(pod) ||
    getString(pod, 'status', 'reason') ||
    getString(pod, 'status', 'phase')
  );
}

function deletionReason(pod: JsonObject): string {
  if (!isSet(pod, 'metadata', 'deletionTimestamp')) return '';
  if (getString(pod, 'status', 'reason') === 'NodeLost') return 'Unknown';
  return isPodTerminal(pod) ? '' : 'Terminating';
}

export const isPodTerminal = (pod: JsonObject): boolean =>
  ['Succeeded', 'Failed'].includes(getString(pod, 'status', 'phase'));

function containersReason(pod: JsonObject): string {
  const statuses = getObjects(pod, 'status', 'containerStatuses');
  const reason = statuses.map(containerReason).find((found) => found !== '') ?? '';
  if (reason !== 'Completed') return reason;
  // One container has completed, so the status depends on the others.
  const isRunning = statuses.some(isRunningAndReady);
  if (isRunning && getString(findCondition(pod, 'Ready'), 'status') === 'True') return 'Running';
  const failed = statuses.find(
    (status) => isSet(status, 'state', 'terminated') && !hasSucceeded(status),
  );
  if (failed !== undefined) return containerReason(failed);
  return isRunning ? 'NotReady' : reason;
}

function initReason(pod: JsonObject, { reached, isDone }: InitProgress): string {
  const current = reached.at(-1);
  if (isDone || current === undefined) return '';
  const reason = containerReason(current);
  if (reason !== '' && reason !== 'PodInitializing') return `Init:${reason}`;
  return `Init:${reached.length - 1}/${getObjects(pod, 'spec', 'initContainers').length}`;
}

const gateReason = (pod: JsonObject): string =>
  getString(findCondition(pod, 'PodScheduled'), 'reason') === 'SchedulingGated'
    ? 'SchedulingGated'
    : '';

export function formatPodRestarts(pod: JsonObject): Cell {
  const { reached, sidecars, isInitialized } = getInitProgress(pod);
  const statuses = isInitialized
    ? [...sidecars, ...getObjects(pod, 'status', 'containerStatuses')]
    : reached;
  const count = statuses.reduce((sum, status) => sum + getInt(status, 'restartCount'), 0);
  const finishTimes = statuses.map((status) =>
    getString(status, 'lastState', 'terminated', 'finishedAt'),
  );
  // UTC timestamps sort correctly as strings.
  const last = finishTimes.reduce((latest, end) => (end > latest ? end : latest), '');
  if (count === 0 || last === '') return String(count);
  return { ...ageOf(last), prefix: `${count} (`, suffix: ' ago)' };
}
