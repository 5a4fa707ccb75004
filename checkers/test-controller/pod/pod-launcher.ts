// Implements --as-pod for one run. The Pods of the test cluster are simulated and run no
// containers, so the user's command takes the place of the controller's container: it gets that
// container's arguments, variables and volumes.
//
// Where bubblewrap works, the command runs in a sandbox with real mounts and its own network, and
// relays carry its connections over Unix sockets. Otherwise it runs directly on the host, and the
// paths in its arguments and variables are changed to where the volumes' files are.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { CheckedCluster } from '../../live/checked-cluster.ts';
import {
  createDataReader,
  findPod,
  readServiceVariables,
  createTokenIssuer,
} from './cluster-reads.ts';
import { containerArguments, resolveVariables, withoutFlags } from './container.ts';
import type { PodPlan } from './plan.ts';
import type { Container } from './pod-spec.ts';
import type { ControllerSandbox } from './controller-sandbox.ts';
import { explainUnmountable, type Mount } from './sandbox.ts';
import { rootOf, Volumes } from './volumes.ts';

/** The variables and arguments that the manifest gives the command. */
export interface ContainerInput {
  readonly env: Readonly<Record<string, string>>;
  readonly argumentsFor: (command: readonly string[]) => string[];
}

/** The means to start a command in the container's place. */
export interface Launch {
  /** The variables to add to the environment. */
  readonly env: Readonly<Record<string, string>>;
  /** Turns the user's command into the one to run, with the container's arguments. */
  readonly wrap: (command: readonly string[]) => string[];
}

const leaderElectionFlags = ['leader-elect', 'enable-leader-election', 'leader-election'];
const maxPodStartMs = 60_000;

const tempDirectoryOf = (directory: string): string => join(rootOf(directory), 'tmp');

/**
 * The sandbox refuses a mount that could change which code runs: one that overlaps the command's
 * program, or a path that any command uses, such as /usr or a directory of PATH.
 */
export const canMount = ({ target }: Mount, command: readonly string[]): boolean =>
  explainUnmountable(target, command) === undefined;

/** An empty command has no program, so only the paths that any command uses are checked. */
const isRefusedForEveryCommand = (mount: Mount): boolean => !canMount(mount, []);

export class PodLauncher {
  /** Names the Deployment and its container, and says whether a sandbox is available. */
  readonly #plan: PodPlan;
  readonly #directory: string;
  /** Undefined if this machine has no sandbox. */
  readonly #sandbox: ControllerSandbox | undefined;
  /** The last of the queued updates of the volumes' files, which run one at a time. */
  #syncing = Promise.resolve();
  #isClosed = false;

  /** @param directory The run's own directory. */
  constructor(plan: PodPlan, directory: string, sandbox: ControllerSandbox | undefined) {
    this.#plan = plan;
    this.#directory = directory;
    this.#sandbox = sandbox;
    mkdirSync(tempDirectoryOf(directory), { recursive: true });
  }

  /**
   * Writes the volumes of the Deployment's Pod, keeps them up to date, and returns how to start the
   * command.
   * @throws UsageError if the Pod is rejected, or needs an object that does not exist.
   */
  async prepare(cluster: CheckedCluster, client: LocalClient): Promise<Launch> {
    const { pod, container } = await this.#waitForPod(cluster, client);
    const sandbox = this.#sandbox;
    const isSandboxed = sandbox !== undefined;
    // The command reaches the API server here, and not at its Service's simulated address.
    const api = { host: '127.0.0.1', port: Number(new URL(cluster.url).port) };
    // Service links are variables such as DB_SERVICE_HOST. They are left out without a sandbox,
    // where the simulated address of a Service could belong to a real host.
    const withLinks = isSandboxed && pod.spec.enableServiceLinks !== false;
    const serviceVariables = await readServiceVariables(client, this.#plan.namespace, {
      api,
      withLinks,
    });
    const context = { pod, container, readData: createDataReader(client, this.#plan.namespace) };
    // `expand` replaces each `$(NAME)` in a text with the variable's value.
    const { env, expand } = await resolveVariables(context, serviceVariables);
    const volumes = new Volumes({
      ...context,
      directory: this.#directory,
      initialContents: this.#plan.volumeContents,
      expand,
      tokenFor: createTokenIssuer(client, this.#plan),
    });
    await volumes.create();
    this.#keepInSync(volumes, cluster);

    const { mounts } = volumes;
    const input: ContainerInput = {
      env: isSandboxed ? { ...Object.fromEntries(serviceVariables), ...env } : env,
      argumentsFor: (command) => containerArguments(container, command).map(expand),
    };
    if (!isSandboxed) return launchOnHost(relocate(input, mounts), this.#directory);
    // The sandbox refuses a volume at a path such as /usr/share/app, so the controller would find the
    // host's files there. Arguments and variables must name the volume's real directory instead.
    const refusedMounts = mounts.filter(isRefusedForEveryCommand);
    return this.#launchInSandbox(sandbox, relocate(input, refusedMounts), mounts);
  }

  async #waitForPod(cluster: CheckedCluster, client: LocalClient) {
    await cluster.idle({ timeoutMs: maxPodStartMs });
    const pod = await findPod(client, this.#plan);
    // Safe because the plan has taken the name from the Pod's template.
    const container = pod.spec.containers.find(
      (it) => it.name === this.#plan.container,
    ) as Container;
    return { pod, container };
  }

  #keepInSync(volumes: Volumes, cluster: CheckedCluster): void {
    cluster.recorder.onWrite(({ group, kind, latest }) => {
      if (group !== '' || (kind !== 'Secret' && kind !== 'ConfigMap')) return;
      if (this.#isClosed || latest.metadata.namespace !== this.#plan.namespace) return;
      // A volume keeps its files if its object has been deleted, as under a kubelet.
      this.#syncing = this.#syncing.then(() => volumes.sync()).catch(() => undefined);
    });
  }

  #launchInSandbox(
    sandbox: ControllerSandbox,
    { env, argumentsFor }: ContainerInput,
    volumeMounts: readonly Mount[],
  ): Launch {
    const wrap = (command: readonly string[]): string[] =>
      sandbox.wrap(command, argumentsFor(command), [
        ...volumeMounts.filter((mount) => canMount(mount, command)),
        // A volume at /tmp takes precedence over this one.
        { source: tempDirectoryOf(this.#directory), target: '/tmp', isReadOnly: false },
      ]);
    return { env: { ...env, TMPDIR: '/tmp' }, wrap };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#syncing;
  }
}

/**
 * Lets arguments and variables name the files of volumes that are not mounted. For example,
 * `--config=/etc/app/a.yaml` then names `a.yaml` in the run's directory for the volume at /etc/app.
 */
export function relocate(
  { env, argumentsFor }: ContainerInput,
  mounts: readonly Mount[],
): ContainerInput {
  const relocatePath = (path: string): string => {
    // The innermost mount comes last.
    const mount = mounts.findLast(({ target }) => `${path}/`.startsWith(`${target}/`));
    return mount === undefined ? path : mount.source + path.slice(mount.target.length);
  };
  // A path is the whole text, or follows the equals sign of a flag.
  const relocateInText = (text: string): string => text.replace(/(?<=^|=)\/.*/s, relocatePath);
  const variables = Object.entries(env).map(
    ([name, value]) => [name, relocateInText(value)] as const,
  );
  return {
    env: Object.fromEntries(variables),
    argumentsFor: (command) => argumentsFor(command).map(relocateInText),
  };
}

function launchOnHost({ env, argumentsFor }: ContainerInput, directory: string): Launch {
  return {
    env: { ...env, TMPDIR: tempDirectoryOf(directory) },
    // Leader election reads its namespace from a fixed path in the ServiceAccount's volume. The host
    // has no such file, so the flags that turn it on are left out.
    wrap: (command) => [...command, ...withoutFlags(argumentsFor(command), leaderElectionFlags)],
  };
}
