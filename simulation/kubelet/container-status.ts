// Builds the statuses that a container passes through.
import { createHash } from 'node:crypto';
import type { CoreV1 } from '../../schemas/built-in-types.js';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import type { Container, ContainerPlan } from '../behaviors/container-plan.ts';

export type ContainerStatus = CoreV1.ContainerStatus;
export type Terminated = CoreV1.ContainerStateTerminated;

export const initialStatus = ({ container, role }: ContainerPlan): ContainerStatus => ({
  name: container.name,
  state: {},
  lastState: {},
  ready: false,
  restartCount: 0,
  image: container.image ?? '',
  imageID: '',
  started: false,
  volumeMounts: (role === 'ephemeral' ? undefined : container.volumeMounts)?.map(
    ({ name, mountPath, readOnly, recursiveReadOnly = 'Disabled' }) => ({
      name,
      mountPath,
      ...(readOnly === true && {
        readOnly,
        recursiveReadOnly: recursiveReadOnly === 'Disabled' ? 'Disabled' : 'Enabled',
      }),
    }),
  ),
});

export const waiting = (
  status: ContainerStatus,
  reason: string,
  message?: string,
): ContainerStatus => ({
  ...status,
  state: { waiting: { reason, message } },
  ready: false,
  started: false,
});

/** The reason of a container that is waiting for nothing in particular. */
export const creatingReason = ({ spec }: Pod): string =>
  (spec.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Begins the next run. */
export function running(
  { metadata }: Pod,
  { name, image = '', resources = {} }: Container,
  status: ContainerStatus,
  startedAt: string,
): ContainerStatus {
  const restartCount = status.restartCount + (status.lastState?.terminated ? 1 : 0);
  return {
    ...status,
    state: { running: { startedAt } },
    restartCount,
    image,
    imageID: image.includes('@')
      ? image
      : `${image.replace(/:[^:/]*$/, '')}@sha256:${sha256(image)}`,
    containerID: `simulated://${sha256(`${metadata.uid}/${name}/${restartCount}`)}`,
    allocatedResources: status.resources ? status.allocatedResources : resources.requests,
    resources: status.resources ?? resources,
  };
}

/** Ends the current run. */
export function terminated(
  status: ContainerStatus,
  now: string,
  exit: Terminated,
): ContainerStatus {
  const { containerID, state } = status;
  const { startedAt } = state?.running ?? {};
  const { reason = exit.exitCode === 0 ? 'Completed' : 'Error' } = exit;
  return {
    ...status,
    state: { terminated: { startedAt, finishedAt: now, containerID, ...exit, reason } },
    ready: false,
    started: false,
  };
}

export const awaitingRestart = (status: ContainerStatus): ContainerStatus => ({
  ...status,
  state: {},
  lastState: status.state,
});

/** Ends a container for good. One that is waiting to restart keeps the result of its last run. */
export function stopContainer(
  status: ContainerStatus,
  now: string,
  exitCode: number,
): ContainerStatus {
  if (status.state?.terminated !== undefined) return status;
  if (status.state?.running !== undefined) return terminated(status, now, { exitCode });
  if (status.lastState?.terminated !== undefined)
    return { ...status, state: status.lastState, lastState: {} };
  const message = 'The container could not be located when the pod was terminated';
  return {
    ...status,
    state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', message } },
  };
}
