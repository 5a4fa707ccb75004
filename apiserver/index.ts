// The library's door: a cluster inside a program, for tests of operators above all. Everything it takes is an option, everything
// it gives ends with stop(). Read next: apiserver/server/server.ts, which builds the cluster; apiserver/flags/library-options.ts, where options come from.
import { setImmediate } from 'node:timers';
import { groupsOf, withImpliedGroups } from './auth/authentication/implied-groups.js';
import { asClusterError, ClusterError } from './server/cluster-error.js';
import { clusterWords } from './server/raft-event-messages.js';
import { createInitialObjects } from './server/initial-objects/initial-objects.js';
import { KubeconfigFile } from './server/certs/kubeconfig-file.js';
import { openLog, type LogLine } from './server/logger.js';
import type { ManifestSource } from './server/initial-objects/manifests.js';
import type { StartingPoint } from './server/initial-objects/reset.js';
import { stayFor } from './server/keep-process-alive.js';
import { startServer, type RunningServer } from './server/server.js';
import { configOfOptions, type FlagOptions } from './flags/library-options.js';
import { bound } from './apimachinery/bind-methods.js';
import type { LocalClient } from './apimachinery/local-client-types.js';
import { authenticatedGroup, mastersGroup, type UserInfo } from './apimachinery/user-info.js';
import { adminName } from './pki/pki.js';
import { systemClock, type Clock } from '../runtime/clock.js';
import {
  aClock,
  aFunction,
  aSignal,
  aString,
  shown,
  strings,
  wrongOption,
} from '../store/index.js';

export { ClusterError };
export { ApiError } from './apimachinery/api-error.js';
export type * from './apimachinery/local-client-types.js';
export type { KubeObject, ObjectMeta } from './apimachinery/kube-object.js';
export type { Clock, FlagOptions, LogLine, ManifestSource };

export interface ClusterOptions extends FlagOptions {
  /**
   * CustomResourceDefinitions: paths of files and folders, patterns such as `config/crd/*.yaml`, or objects. They are served when
   * startCluster resolves. In folders everything else is passed over.
   */
  readonly crds?: ManifestSource | readonly ManifestSource[] | undefined;
  /** What the cluster holds from the start, status included: paths, patterns or objects, in YAML or JSON. */
  readonly objects?: ManifestSource | readonly ManifestSource[] | undefined;
  /** Gets what a server writes to its log, and what its callers are warned of, each once. Default: nobody does. `console.error` will do. */
  readonly log?: ((line: LogLine) => void) | undefined;
  /** The time that leases, timestamps and controllers go by. Node's own timeouts of connections and certificates do not. Default: the system's. */
  readonly clock?: Clock | undefined;
  /** Uniform in [0, 1): names made by generateName, addresses, ports. Default: Math.random. */
  readonly random?: (() => number) | undefined;
  /** Gives up the start, which rejects with the signal's reason then. */
  readonly signal?: AbortSignal | undefined;
}

export interface User {
  readonly name: string;
  readonly groups?: readonly string[] | undefined;
}

export interface Cluster {
  /** `https://127.0.0.1:PORT` */
  readonly url: string;
  /** The admin's kubeconfig as text: what `loadFromString` of @kubernetes/client-node takes. */
  readonly kubeconfig: string;
  /**
   * The same as a file, which is written when this is first asked for. For kubectl, helm and programs in other languages: start them
   * with `execFile` or `spawn`, since this process, which is to answer them, stands still in `execFileSync`.
   */
  readonly kubeconfigPath: string;
  /** The API as a user (default: the admin), without a socket: the same checks, rules and errors as over HTTPS. */
  client(user?: string, groups?: readonly string[]): LocalClient;
  /** A kubeconfig, as text, for a user who need not exist. */
  addUser(user: User): Promise<string>;
  /**
   * Everything as it was when startCluster resolved, `crds` and `objects` included; URL and kubeconfigs stay good. Watches that are
   * open hear what has become of each object, and go on. For a cluster in memory.
   */
  reset(): Promise<void>;
  /** Ends requests and watches and leaves nothing behind. May be called again, and at any time. */
  stop(): Promise<void>;
  /** `await using cluster = await startCluster()` */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A cluster in this process: in memory and on a free port unless options say otherwise; ready when it resolves. Rejects with ClusterError. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkOptions(options);
  const { crds = [], objects = [], log, clock = systemClock, random, signal, ...flags } = options;
  const write = log ?? (() => undefined);
  const lines = openLog(write, clock);
  let server: RunningServer | undefined;
  try {
    const starting = startServer(configOfOptions(flags), signal, {
      clock,
      ...(random && { random }),
      log: lines,
      tellWarning: once((warning) => {
        lines('callers were warned', { warning });
      }),
      tellCluster: (event) => {
        const time = new Date(clock.now()).toISOString();
        write({ time, level: 'info', message: clusterWords(event) });
      },
    });
    server = await stayFor(starting);
    server.failed.catch((error: unknown) => {
      lines('the store failed', {}, error);
    });
    const given = { crds: [crds].flat(), objects: [objects].flat() };
    await createInitialObjects(server.client(admin), given, signal);
    signal?.throwIfAborted();
    return bound(new LocalCluster(server, await server.startingPoint()));
  } catch (error) {
    await server?.stop();
    signal?.throwIfAborted();
    throw asClusterError(error);
  }
}

const admin: UserInfo = {
  name: adminName,
  uid: '',
  groups: [mastersGroup, authenticatedGroup],
  extra: {},
};

function checkOptions(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new ClusterError(`startCluster takes an object with options, not ${shown(options)}`);
  const wrong = wrongOption(options, {
    log: aFunction,
    clock: aClock,
    random: aFunction,
    signal: aSignal,
  });
  if (wrong !== undefined) throw new ClusterError(wrong.message, { option: wrong.option });
}

/** Of a cluster's warnings; more different ones nobody reads. */
const warningsMax = 1000;

/** Each text the first time. */
function once(tell: (text: string) => void): (text: string) => void {
  const told = new Set<string>();
  return (text) => {
    if (told.has(text) || told.size >= warningsMax) return;
    told.add(text);
    tell(text);
  };
}

function checkUser(user: User): void {
  const given: unknown = user;
  if (typeof given !== 'object' || given === null)
    throw new ClusterError(`expected a user, such as { name: 'alice' }, not ${shown(given)}`);
  const wrong = wrongOption(user, { name: aString, groups: strings });
  if (wrong !== undefined) throw new ClusterError(wrong.message);
  // The server takes a certificate without a name for none.
  if (!user.name) throw new ClusterError('a user needs a name');
}

class LocalCluster implements Cluster {
  readonly #server: RunningServer;
  readonly #start: StartingPoint | undefined;
  readonly #file: KubeconfigFile;
  #stopping: Promise<void> | undefined;

  constructor(server: RunningServer, start: StartingPoint | undefined) {
    this.#server = server;
    this.#start = start;
    this.#file = new KubeconfigFile(() => this.kubeconfig);
  }

  get url(): string {
    return this.#server.url;
  }

  get kubeconfig(): string {
    return this.#server.kubeconfigs.ofAdmin();
  }

  get kubeconfigPath(): string {
    if (this.#server.kubeconfigPath !== undefined) return this.#server.kubeconfigPath;
    // It would stay for ever.
    this.#checkRunning();
    return this.#file.path;
  }

  client(name?: string, groups: readonly string[] = []): LocalClient {
    if (name === undefined) return bound(this.#server.client(admin));
    checkUser({ name, groups });
    return bound(this.#server.client(withImpliedGroups({ name, groups, uid: '', extra: {} })));
  }

  async addUser(user: User): Promise<string> {
    checkUser(user);
    return this.#server.kubeconfigs.of(user.name, groupsOf(user));
  }

  async reset(): Promise<void> {
    if (this.#start === undefined) {
      throw new ClusterError(
        'reset() is for clusters in memory: this one has a dataDir or etcdServers',
      );
    }
    // While the last requests end the store still writes, but nobody is left to follow it.
    this.#checkRunning();
    try {
      await this.#start.goBack();
    } catch (error) {
      this.#checkRunning(error);
      const why = error instanceof Error ? error.message : String(error);
      throw new ClusterError(`the cluster was not reset: ${why}`, { cause: error });
    }
  }

  #checkRunning(cause?: unknown): void {
    if (this.#stopping !== undefined) throw new ClusterError('the cluster is stopped', { cause });
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#end();
    return this.#stopping;
  }

  async #end(): Promise<void> {
    try {
      await this.#server.stop();
    } finally {
      this.#file.remove();
    }
    // Node lets go of what is closed at the end of a turn.
    await new Promise(setImmediate);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
