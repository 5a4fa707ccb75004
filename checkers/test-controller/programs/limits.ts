// Lists what stays simulated in a Pod whose container runs a program. Each line becomes a note. It
// names containers and not Pods, so that all replicas and all runs share one note.
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { findDnsLimits } from '../pod/limits.ts';
import { isFromApi, isReservedVariable, type Container } from '../pod/pod-spec.ts';
import { explainUnmountable } from '../pod/sandbox.ts';
import { listPathsOf } from './rules.ts';
import type { MatchedContainer } from './running-pod.ts';

const probeFields = ['startupProbe', 'readinessProbe', 'livenessProbe'] as const;

/** @param matches The Pod's containers that run a program. */
export function findProgramLimits({ spec }: Pod, matches: readonly MatchedContainer[]): string[] {
  const containers = matches.map(({ container }) => container);
  const { initContainers = [], hostNetwork } = spec;
  const others = spec.containers.filter((container) => !containers.includes(container));
  return [
    ...initContainers.map(
      ({ name }) => `the init container ${name} is simulated, so it writes no files`,
    ),
    ...others.map(({ name }) => `the container ${name} is simulated, because no rule matches it`),
    ...matches.flatMap(({ container, rule }) =>
      [
        ...(hostNetwork === true
          ? ["it has the Node's address, but shares no ports with other Pods"]
          : []),
        ...findDnsLimits(spec),
        ...findProcessLimits(container),
        ...findVolumeLimits(spec, { container, rule }),
      ].map((limit) => `container ${container.name}: ${limit}`),
    ),
  ];
}

function findProcessLimits(container: Container): string[] {
  const limits: string[] = [];
  for (const field of probeFields)
    for (const type of ['exec', 'grpc'] as const)
      if (container[field]?.[type])
        limits.push(`its ${type} ${field} does not run, and counts as passed`);
  for (const hook of ['postStart', 'preStop'] as const)
    if (container.lifecycle?.[hook]) limits.push(`its ${hook} hook does not run`);
  for (const { name } of container.env ?? [])
    if (isReservedVariable(name))
      limits.push(`the variable ${name} is never taken from a manifest`);
  return limits;
}

function findVolumeLimits(
  { volumes = [] }: Pod['spec'],
  { container: { volumeMounts = [] }, rule }: MatchedContainer,
): string[] {
  return volumeMounts.flatMap(({ name, mountPath }) => {
    const skipReason = explainUnmountable(mountPath, [], listPathsOf(rule));
    if (skipReason !== undefined)
      return [`${mountPath} is mounted below /run/volumes, because ${skipReason}`];
    const volume = volumes.find((it) => it.name === name) ?? { name };
    const isReal =
      isFromApi(volume) ||
      (volume.emptyDir ?? volume.persistentVolumeClaim ?? volume.ephemeral) !== undefined;
    return isReal ? [] : [`${mountPath} is an empty directory`];
  });
}
