// Prepares one start of a program: its variables, its volumes and its sandbox. The variables and the
// volumes come from the same code as those of --as-pod.
import { mkdirSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.ts';
import type { PodProgramRule } from '../model/scenario.ts';
import { createDataReader, createTokenIssuer, readServiceVariables } from '../pod/cluster-reads.ts';
import { resolveVariables } from '../pod/container.ts';
import { relocate } from '../pod/pod-launcher.ts';
import type { Container } from '../pod/pod-spec.ts';
import type { Address } from '../pod/relay.ts';
import {
  contains,
  explainUnmountable,
  sandboxCommand,
  type Mount,
  type SandboxNetwork,
} from '../pod/sandbox.ts';
import { Volumes } from '../pod/volumes.ts';
import {
  argumentsOf,
  findFileNamedBy,
  listPathsOf,
  locateProgram,
  programNameOf,
} from './rules.ts';

export interface LaunchContext {
  readonly rule: PodProgramRule;
  readonly pod: Pod;
  readonly container: Container;
  readonly client: LocalClient;
  readonly network: SandboxNetwork;
  /** The cluster IP and the port of the Service `kubernetes`. */
  readonly api: Address;
  /** The run's own directory. */
  readonly runDirectory: string;
  /** A directory for this start alone. */
  readonly directory: string;
}

export interface ProgramLaunch {
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly volumes: Volumes;
}

/** These start empty and writable, in place of the container's own file system. */
const scratchDirectories = ['/tmp', '/var/lib', '/var/log', '/data'];

/**
 * @throws MissingDataError if a Secret or a ConfigMap is missing, ApiError if another object is, and
 * OptionError if the container can never start.
 */
export async function prepareLaunch(context: LaunchContext): Promise<ProgramLaunch> {
  const { rule, container, directory } = context;
  const { serviceVariables, variables, volumes } = await resolveContainer(context);
  const program = locateProgram(rule) ?? programNameOf(rule);
  const usedPaths = listPathsOf(rule).flatMap((path) => [path, realpathSync(path)]);
  const isMountable = ({ target }: Mount): boolean =>
    explainUnmountable(target, [], usedPaths) === undefined;
  // A volume that cannot be mounted at its path is mounted below /run, and the arguments name it there.
  const moved = volumes.mounts.filter((mount) => !isMountable(mount));
  const movedPathOf = ({ target }: Mount): string => join('/run/volumes', target);
  const words = argumentsOf(rule, container);
  const { env, argumentsFor } = relocate(
    { env: variables.env, argumentsFor: () => words.map(variables.expand) },
    moved.map((mount) => ({ ...mount, source: movedPathOf(mount) })),
  );
  const args = argumentsFor([]).map((relocated, index) => {
    const word = words[index] ?? '';
    // The rule's own script must not be redirected to a file of a volume.
    return rule.command !== undefined && findFileNamedBy(rule, word) !== undefined
      ? word
      : relocated;
  });
  const mounted = volumes.mounts.filter(isMountable);
  const sandbox = sandboxCommand({
    mounts: [
      ...createScratchMounts(directory, mounted).filter(isMountable),
      ...mounted,
      ...moved.map((mount) => ({ ...mount, target: movedPathOf(mount) })),
    ],
    mentions: [
      ...usedPaths,
      ...(rule.command ?? []).flatMap((word) => [word, resolve(rule.directory, word)]),
      process.env['PATH'] ?? '',
    ],
    network: context.network,
    isHostReadOnly: true,
    workingDirectory: chooseWorkingDirectory(context, mounted),
  });
  return {
    command: [...sandbox, program, ...args],
    env: {
      // Python would buffer its output, which a kill then loses.
      PYTHONUNBUFFERED: '1',
      ...Object.fromEntries(serviceVariables),
      ...env,
      HOSTNAME: context.network.hostname,
      PATH: process.env['PATH'],
      HOME: '/tmp',
    },
    volumes,
  };
}

/** Resolves the container's variables, and writes its volumes. */
async function resolveContainer(context: LaunchContext) {
  const { pod, container, client, api, directory } = context;
  const { namespace = '' } = pod.metadata;
  const { enableServiceLinks = true, serviceAccountName: serviceAccount = 'default' } = pod.spec;
  const serviceVariables = await readServiceVariables(client, namespace, {
    api,
    withLinks: enableServiceLinks,
  });
  const podContext = {
    pod,
    container,
    readData: createDataReader(client, namespace),
    hasPodIp: true,
  };
  const variables = await resolveVariables(podContext, serviceVariables);
  const volumes = new Volumes({
    ...podContext,
    directory,
    initialContents: {},
    sharedDirectories: await findSharedDirectories(context),
    expand: variables.expand,
    tokenFor: createTokenIssuer(client, { namespace, serviceAccount }),
  });
  await volumes.create();
  return { serviceVariables, variables, volumes };
}

/**
 * A claim's files belong to its PersistentVolume, so they outlive the Pod, and a new claim with the same
 * name starts empty. Any other volume belongs to the Pod, and outlives a restart of the container.
 */
async function findSharedDirectories({
  pod,
  client,
  runDirectory,
}: LaunchContext): Promise<Map<string, string>> {
  const { namespace, uid } = pod.metadata;
  const directories = new Map<string, string>();
  for (const { name, persistentVolumeClaim } of pod.spec.volumes ?? []) {
    const claim =
      persistentVolumeClaim &&
      (await client.get<Objects['PersistentVolumeClaim']>({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        namespace,
        name: persistentVolumeClaim.claimName,
      }));
    const path = claim
      ? ['persistent-volumes', claim.spec.volumeName ?? claim.metadata.uid]
      : ['pods', uid, name];
    directories.set(name, join(runDirectory, ...path));
  }
  return directories;
}

function createScratchMounts(directory: string, volumes: readonly Mount[]): Mount[] {
  return scratchDirectories
    .filter((path) => !volumes.some(({ target }) => contains(target, path)))
    .map((target) => {
      const source = join(directory, 'scratch', target);
      mkdirSync(source, { recursive: true });
      return { source, target, isReadOnly: false };
    });
}

/**
 * The words of a rule's `command` may be paths relative to the rule. The container's own arguments
 * expect its working directory, which exists only if it is the mount path of a volume.
 */
function chooseWorkingDirectory(
  { rule, container }: LaunchContext,
  volumes: readonly Mount[],
): string {
  if (rule.command !== undefined) return resolve(rule.directory);
  return volumes.find(({ target }) => target === container.workingDir)?.target ?? '/tmp';
}
