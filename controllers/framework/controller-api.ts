// The interface between the API server and its controllers and simulated nodes: clients to write,
// and listers to read. server/create-controller-api.ts implements it.
import type { KeyValueStore, Tracer } from '../../store/index.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { ServiceAccountTokens } from '../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import type { Authorizer } from '../../apiserver/auth/authorization/authorizer.ts';
import type {
  ServerAddress,
  ServerEndpoint,
} from '../../apiserver/bootstrap/kubernetes-service.ts';
import type { ServiceAllocationRepair } from '../../apiserver/bootstrap/service-allocation-repair.ts';
import type { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { TypeRegistry } from '../../apiserver/schema/type-registry.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { ReadVersion } from '../../apiserver/storage/cache/read-version.ts';
import type { Fence } from '../../apiserver/storage/fence.ts';
import type { Informer, InformerHandlers } from '../../apiserver/storage/informer.ts';
import type { KeyLayout } from '../../apiserver/storage/keys.ts';
import type { WritePrecondition } from '../../apiserver/storage/preconditions.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { CacheListener } from '../../apiserver/storage/cache/watch-cache.ts';
import type { Release } from '../../apiserver/releases/release.ts';
import type { Lookup } from './lookup.ts';

export interface ControllerApi {
  readonly clock: Clock;
  readonly release: Release;
  readonly resources: ResourceRegistry;
  readonly types: TypeRegistry;
  readonly authorizer: Authorizer;
  readonly accountTokens: Pick<ServiceAccountTokens, 'issueForSecret'>;
  readonly trace: Tracer;
  readonly hasSimulatedNodes: boolean;
  /** Access below the API. Its writes skip authorization, admission and validation. */
  readonly storage: DirectStorage;

  /** Returns a client whose requests take the same path as those over HTTP. */
  client(user: UserInfo, options: ClientOptions): LocalClient;
  lister(resource: Resource): Lister;
  /** Starts an informer that calls `find` again whenever a CRD replaces or removes the resource. */
  watchResource(find: () => Resource | undefined, handlers: InformerHandlers): Informer;
  /**
   * Reports each change without loading a watch cache, for example with `pods` and `default/web`.
   * Returns a function that unsubscribes.
   */
  observeKeys(observer: (storagePath: string, key: string) => void): () => void;
  /** Resolves when the informers have delivered every write that the store has acknowledged. */
  catchUp(): Promise<void>;
  /** Returns the time for the timestamps of objects, which simulated nodes can advance. */
  objectTimeMs(): number;
  /** Returns a copy whose writes are applied only during the leadership term of `fence`. */
  fencedBy(fence: Fence): ControllerApi;
}

export interface ClientOptions {
  readonly fieldManager: string;
  /** Returns conditions on other objects. It is called for each attempt of each write. */
  readonly preconditions?: (() => readonly WritePrecondition[]) | undefined;
  /** Returns only the `metadata` of single objects, which saves parsing the other fields. */
  readonly returnsOnlyMetadata?: boolean;
  /** For a caller that changes only metadata. Its writes prune no stored field of a custom resource. */
  readonly keepsStoredFields?: boolean;
}

/**
 * Reads one resource from the watch cache. An entry holds an object's bytes and parses them only on
 * request. A key is `namespace/name`, or `name` for a cluster-scoped object.
 *
 * An object that cannot be decrypted or decoded has an entry too, so it is never taken for absent.
 * Reading its contents throws UnreadableValue.
 */
export interface Lister {
  /** By default, the result reflects every write that was acknowledged before the call. */
  get(key: string, version?: ReadVersion): Promise<StoredEntry | undefined>;
  /** Returns the entries in key order, as current as those of `get`. */
  list(namespace?: string, version?: ReadVersion): Promise<StoredEntry[]>;
  /** Does not wait, so each object is unknown until the cache is loaded. */
  getCached(key: string): Lookup<StoredEntry>;
  /** Waits until the cache reflects every acknowledged write, and returns its revision. */
  sync(): Promise<number>;
  /** Reports every existing object and then each change. */
  watch(handlers: InformerHandlers): Informer;
  /** Reports only later changes, until the cache is reset. */
  follow(listener: CacheListener): Promise<{ readonly stop: () => void }>;
}

/** Accepts whatever the cache holds, which saves a request to an external etcd. */
export const anyVersion: ReadVersion = { type: 'any' };

export interface DirectStorage {
  readonly store: KeyValueStore;
  readonly layout: KeyLayout;
  serviceAllocationRepair(services: Resource): ServiceAllocationRepair;
  /** Creates those of the objects that do not exist. They must include all defaults. */
  seedMissing(objects: readonly KubeObject[]): Promise<void>;
  /** Points the `kubernetes` Service at `servers`. */
  publishAddress(address: ServerAddress, servers: readonly ServerEndpoint[]): Promise<void>;
  /** Runs `work` while this server's writes that count against the namespace's quotas wait. */
  withQuotaLock<T>(quotas: Resource, namespace: string, work: () => Promise<T>): Promise<T>;
  /** Returns the resource of a CRD's storage version, even if that version is not served. */
  storedResourceOf(crd: KubeObject): Resource | undefined;
  /** Returns a client for a result of `storedResourceOf`. It acts as the API server. */
  clientWithoutAdmission(stored: Resource, options: ClientOptions): LocalClient;
}
