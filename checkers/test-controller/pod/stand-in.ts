// Lets the controller's command stand in for a container of the Deployment's simulated Pod.
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { getString, getStringMap } from '../../../apiserver/apimachinery/field-accessors.js';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { controllerOf, type Objects, type Pod } from '../../../apiserver/kinds/objects.js';
import { bundlePath } from '../../../apiserver/paths.js';
import { OptionError } from '../options.js';
import { expand } from '../../../simulation/behaviors/environment.js';
import type { CheckedCluster } from '../../checked-cluster.js';
import {
  containerArguments,
  resolveVariables,
  withoutFlags,
  type DataReader,
} from './container.js';
import type { Container, PodPlan } from './plan.js';
import { startRelay, type Relay } from './relay.js';
import type { SandboxInput } from './sandbox-main.js';
import { findMountObstacle, sandboxCommand } from './sandbox.js';
import { Volumes } from './volumes.js';

/** What starts a command in the container's place. */
export interface Launch {
  /** The variables to add to the environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly wrap: (command: readonly string[]) => string[];
}

const socketDirectory = '/run/frontdesk';
const leaderElectionFlags = ['leader-elect', 'enable-leader-election', 'leader-election'];
const maxPodStartMs = 60_000;

export class StandIn {
  readonly #plan: PodPlan;
  readonly #directory: string;
  readonly #relays: Relay[] = [];
  readonly #exposedPorts = new Set<number>();
  /** The path of a Unix socket has at most 107 bytes, so it starts at this open directory. */
  readonly #socketsFd: number | undefined;
  #syncing = Promise.resolve();
  #isClosed = false;

  /** @param directory The run's own directory. */
  constructor(plan: PodPlan, directory: string) {
    this.#plan = plan;
    this.#directory = directory;
    for (const path of ['sockets', 'root/tmp'])
      mkdirSync(join(directory, path), { recursive: true });
    if (plan.sandbox.isAvailable) this.#socketsFd = openSync(join(directory, 'sockets'), 'r');
  }

  /** Returns the port on this machine's loopback interface that leads to a port of the container. */
  async expose(port: number): Promise<number> {
    if (this.#socketsFd === undefined) return port;
    this.#exposedPorts.add(port);
    const relay = await startRelay({ host: '127.0.0.1', port: 0 }, { path: this.#socket(port) });
    this.#relays.push(relay);
    return relay.port;
  }

  /**
   * Writes the volumes of the Deployment's Pod, and keeps them up to date.
   * @throws UsageError if the Pod is rejected, or needs an object that does not exist.
   */
  async prepare(cluster: CheckedCluster, client: LocalClient): Promise<Launch> {
    await cluster.idle({ timeoutMs: maxPodStartMs });
    const pod = await findPod(client, this.#plan);
    // Safe because the plan has taken the name from the Pod's template.
    const container = pod.spec.containers.find(
      (it) => it.name === this.#plan.container,
    ) as Container;
    const context = { pod, container, readData: dataReader(client, this.#plan.namespace) };
    const root = join(this.#directory, 'root');
    const volumes = new Volumes({ ...context, root, tokenFor: tokenIssuer(client, this.#plan) });
    await volumes.sync();
    cluster.recorder.onWrite(({ group, kind, latest }) => {
      if (group !== '' || (kind !== 'Secret' && kind !== 'ConfigMap')) return;
      if (this.#isClosed || latest.metadata.namespace !== this.#plan.namespace) return;
      // A volume keeps its files if its object has been deleted, as under a kubelet.
      this.#syncing = this.#syncing.then(() => volumes.sync()).catch(() => undefined);
    });
    const variables = await resolveVariables(context);
    const argumentsFor = (command: readonly string[]): string[] =>
      containerArguments(container, command).map((it) => expand(it, (name) => variables.get(name)));
    const launch = { env: Object.fromEntries(variables), wrap: argumentsFor };
    const { mountPaths } = volumes;
    if (this.#socketsFd === undefined)
      return launchOnHost(relocate(launch, root, mountPaths), root);
    // At a path that is not mounted, the controller would take the user's own files for its volume.
    const unmounted = mountPaths.filter((path) => findMountObstacle(path, []) !== undefined);
    const apiPort = Number(new URL(cluster.url).port);
    return this.#launchInSandbox(relocate(launch, root, unmounted), apiPort, mountPaths);
  }

  async #launchInSandbox(
    { env, wrap: argumentsFor }: Launch,
    apiPort: number,
    mountPaths: readonly string[],
  ): Promise<Launch> {
    const directory = this.#directory;
    const relay = await startRelay(
      { path: this.#socket('api') },
      { host: '127.0.0.1', port: apiPort },
    );
    this.#relays.push(relay);
    const wrap = (command: readonly string[]): string[] => {
      const input: SandboxInput = {
        api: { port: apiPort, socket: `${socketDirectory}/api` },
        exposed: [...this.#exposedPorts].map((port) => ({
          port,
          socket: `${socketDirectory}/${port}`,
        })),
        command: [...command, ...argumentsFor(command)],
      };
      const main = [process.execPath, bundlePath('sandbox-main.cjs')];
      const targets = mountPaths.filter((path) => findMountObstacle(path, command) === undefined);
      const mounts = [
        ...['/tmp', ...targets].map((target) => ({
          source: join(directory, 'root', target),
          target,
        })),
        { source: join(directory, 'sockets'), target: socketDirectory },
      ];
      const paths = [...main, directory, '.', ...command].map((word) => resolve(word));
      const mentions = [...paths, ...command, ...Object.values(process.env).map(String)];
      return [...sandboxCommand({ mounts, mentions }), ...main, JSON.stringify(input)];
    };
    const service = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: `${apiPort}` };
    return { env: { ...env, ...service, TMPDIR: '/tmp' }, wrap };
  }

  #socket(name: string | number): string {
    return `/proc/self/fd/${this.#socketsFd ?? ''}/${name}`;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const relay of this.#relays) relay.close();
    await this.#syncing;
    if (this.#socketsFd !== undefined) closeSync(this.#socketsFd);
  }
}

/** Lets arguments and variables name the copy under `root` of a volume that is not mounted. */
function relocate({ env, wrap }: Launch, root: string, mountPaths: readonly string[]): Launch {
  const inText = (text: string): string =>
    text.replace(/(?<=^|=)\/.*/s, (path) =>
      mountPaths.some((it) => `${path}/`.startsWith(`${it}/`)) ? join(root, path) : path,
    );
  const variables = Object.entries(env).map(([name, value]) => [name, inText(value)] as const);
  return { env: Object.fromEntries(variables), wrap: (command) => wrap(command).map(inText) };
}

function launchOnHost({ env, wrap }: Launch, root: string): Launch {
  return {
    env: { ...env, TMPDIR: join(root, 'tmp') },
    // Leader election needs the namespace file of a Pod.
    wrap: (command) => [...command, ...withoutFlags(wrap(command), leaderElectionFlags)],
  };
}

async function findPod(client: LocalClient, { namespace, deployment }: PodPlan): Promise<Pod> {
  const list = async <T>(apiVersion: string, kind: string): Promise<readonly T[]> =>
    (await client.list<T>({ apiVersion, kind, namespace })).items;
  const replicaSets = await list<Objects['ReplicaSet']>('apps/v1', 'ReplicaSet');
  const replicaSet = replicaSets.find((it) => controllerOf(it)?.name === deployment);
  const pod = (await list<Pod>('v1', 'Pod')).find(
    (it) => replicaSet !== undefined && controllerOf(it)?.uid === replicaSet.metadata.uid,
  );
  if (pod !== undefined) return pod;
  const reason =
    replicaSet?.status.conditions?.[0]?.message ?? 'it is paused, or a controller is disabled';
  throw new OptionError('asPod', `Deployment ${namespace}/${deployment} has no Pod: ${reason}`);
}

const dataReader =
  (client: LocalClient, namespace: string): DataReader =>
  async (kind, name) => {
    try {
      const object = await client.get({ apiVersion: 'v1', kind, namespace, name });
      const decode = (field: string, encoding: BufferEncoding): [string, Buffer][] =>
        Object.entries(getStringMap(object, field)).map(([key, text]) => [
          key,
          Buffer.from(text, encoding),
        ]);
      return new Map([
        ...decode('data', kind === 'Secret' ? 'base64' : 'utf8'),
        ...decode('binaryData', 'base64'),
      ]);
    } catch (error) {
      if (error instanceof ApiError && error.code === 404) return undefined;
      throw error;
    }
  };

/** The tokens outlast any `advanceTime` step, and are not bound to the Pod, which a step may delete. */
function tokenIssuer(client: LocalClient, { namespace, serviceAccount: name }: PodPlan) {
  const tokens = new Map<string | undefined, string>();
  const account = client.subresource(
    { apiVersion: 'v1', kind: 'ServiceAccount', namespace, name },
    'token',
  );
  return async (audience: string | undefined): Promise<string> => {
    const known = tokens.get(audience);
    if (known !== undefined) return known;
    const spec = { audiences: audience ? [audience] : [], expirationSeconds: 2 ** 31 - 1 };
    const request = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      metadata: {},
      spec,
    };
    const token = getString(await account.create(request), 'status', 'token');
    tokens.set(audience, token);
    return token;
  };
}
