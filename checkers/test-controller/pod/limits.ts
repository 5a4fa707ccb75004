// With --as-pod, the user's command runs in place of one container of a Deployment, if possible in
// a sandbox with that container's mounts. This file lists what the command does not get although
// the container would, such as `the preStop hook does not run`. Each line becomes a note in the
// report.
import { findOmittedFlags } from './container.ts';
import {
  isFromApi,
  isReservedVariable,
  isShellScript,
  type Container,
  type PodSpec,
} from './pod-spec.ts';
import { explainUnmountable, type Sandbox } from './sandbox.ts';

/** The container that the command stands in for. */
export interface Target {
  readonly spec: PodSpec;
  readonly container: Container;
  /** The names of the volumes of `--fill-volume`. */
  readonly filledVolumes: readonly string[];
}

/** Returns one line for each limitation of running the command in the container's place. */
export function findLimits(target: Target, sandbox: Sandbox, command: readonly string[]): string[] {
  const limitations = [...findProcessLimitations(target, command), ...findDnsLimits(target.spec)];
  if (sandbox.isAvailable) return [...limitations, ...findMountLimitations(target, command)];
  return [
    `${sandbox.reason}, so the command has no ServiceAccount token, mounts or private network; it gets a kubeconfig, and no flag for leader election or variables for Services`,
    ...limitations,
  ];
}

/** Returns a line for each of the Pod's settings for host names that a local process does not get. */
export function findDnsLimits(spec: PodSpec): string[] {
  const isSet = {
    hostAliases: (spec.hostAliases ?? []).length > 0,
    dnsConfig: Object.keys(spec.dnsConfig ?? {}).length > 0,
    dnsPolicy: spec.dnsPolicy === 'None' || spec.dnsPolicy === 'Default',
    setHostnameAsFQDN: spec.setHostnameAsFQDN === true,
    hostnameOverride: 'hostnameOverride' in spec,
  };
  return Object.entries(isSet).flatMap(([field, value]) =>
    value ? `the Pod's field ${field} has no effect` : [],
  );
}

function findProcessLimitations({ spec, container }: Target, command: readonly string[]): string[] {
  const { containers, initContainers = [] } = spec;
  const limitations: string[] = [];
  for (const other of [...initContainers, ...containers])
    if (other !== container)
      limitations.push(
        `container ${other.name} does not run; the command stands in for ${container.name}`,
      );
  for (const { name } of container.env ?? [])
    if (isReservedVariable(name))
      limitations.push(`the variable ${name} is never taken from a manifest`);
  if (container.workingDir)
    limitations.push(
      `the command starts in your working directory, and not in ${container.workingDir}`,
    );
  for (const hook of ['postStart', 'preStop'] as const)
    if (container.lifecycle?.[hook]) limitations.push(`the ${hook} hook does not run`);
  const omittedFlags = findOmittedFlags(container, command);
  if (omittedFlags.length > 0)
    limitations.push(
      `the command does not get the container's ${omittedFlags.join(', ')}; add what the controller needs to your command`,
    );
  // In `sh -c SCRIPT`, appended arguments reach the script only through "$@".
  const [, , script] = command;
  if (isShellScript(command) && !script?.includes('$@'))
    limitations.push(`the script does not get the container's arguments; use sh -c '... "$@"' sh`);
  return limitations;
}

function findMountLimitations(target: Target, command: readonly string[]): string[] {
  const { spec, container, filledVolumes } = target;
  return (container.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
    const skipReason = explainUnmountable(mountPath, command);
    if (skipReason !== undefined) return [`${mountPath} is not mounted, because ${skipReason}`];
    const volume = spec.volumes?.find((it) => it.name === name) ?? { name };
    // The command gets the real files of a Secret, ConfigMap, projected or downward API volume.
    if (isFromApi(volume) || filledVolumes.includes(name)) return [];
    // A volume has one field beside its name, which gives its type.
    const type = Object.keys(volume).find((key) => key !== 'name') ?? 'emptyDir';
    return type === 'emptyDir'
      ? []
      : [`${mountPath} is an empty directory, and not a ${type} volume`];
  });
}

/**
 * Returns a hint to use --fill-volume for each volume that stays empty because another container
 * that mounts it, such as an init container, does not run.
 */
export function findInitHints({ spec, container, filledVolumes }: Target): string[] {
  const { containers, initContainers = [], volumes = [] } = spec;
  const others = [...initContainers, ...containers].filter((other) => other !== container);
  const emptyVolumes = volumes.filter((it) => !isFromApi(it) && !filledVolumes.includes(it.name));
  return emptyVolumes.flatMap(({ name }) => {
    const mountOf = ({ volumeMounts }: Container) => volumeMounts?.find((it) => it.name === name);
    const mountPath = mountOf(container)?.mountPath;
    const writer = others.find((other) => mountOf(other) !== undefined);
    if (mountPath === undefined || writer === undefined) return [];
    return `Container ${writer.name} does not run, so ${mountPath} is empty. To supply its files, add --fill-volume ${name}=DIRECTORY.`;
  });
}
