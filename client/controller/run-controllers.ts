// The functions that run controllers. Their overloads infer the types of the objects from the kinds.
import type { Stored, UntypedObject } from '../../apiserver/apimachinery/local-client-types.ts';
import type { Client } from '../connect.ts';
import type { Kind, Result } from '../typed-client.ts';
import { Manager } from './manager.ts';
import {
  checkControllerDefinition,
  checkRunControllerOptions,
  checkRunControllersOptions,
  type ControllerDefinition,
  type ControllerOptions,
  type IndexedCache,
  type ManagerOptions,
  type RunControllerOptions,
  type RunControllersOptions,
} from './options.ts';

/**
 * Calls `reconcile` for each object at the start, and after each change to it, to an object that it
 * owns, or to one that `watches` maps to it. Two calls for one object never overlap. It resolves
 * after the signal has aborted, when the running calls have ended.
 *
 * A second call for the same Lease waits as a standby, unless both have the same `identity`. To run
 * several controllers under one Lease, use {@link runControllers}.
 *
 * @throws ApiError if an informer or the leader election cannot start. See {@link startInformer}.
 * @throws Error as soon as the Lease is lost. End the process then, because calls may still run.
 * @example
 *   await runController(client, {
 *     for: Website,
 *     owns: [kinds.ConfigMap],
 *     leaderElection: { name: 'website-controller' },
 *     async reconcile(website, { signal }) {
 *       await client.apply(configMapOf(website), { force: true, signal });
 *     },
 *     signal,
 *   });
 */
export function runController<
  T = UntypedObject,
  const Owned extends readonly unknown[] = readonly unknown[],
  const Watched extends readonly unknown[] = readonly unknown[],
>(
  client: Client,
  options: { readonly for: Kind<T> } & RunControllerOptions<
    T,
    Result<T>,
    Owned,
    Watched,
    IndexedCache<Result<T>>
  >,
): Promise<void>;
export function runController<
  T = UntypedObject,
  const Owned extends readonly unknown[] = readonly unknown[],
  const Watched extends readonly unknown[] = readonly unknown[],
>(
  client: Client,
  // oxlint-disable-next-line typescript/unified-signatures -- A union would not infer `T` from a typed kind.
  options: RunControllerOptions<T, Stored<T>, Owned, Watched, IndexedCache<Stored<T>>>,
): Promise<void>;
export function runController<T = UntypedObject>(
  client: Client,
  options: ControllerOptions<T>,
): Promise<void>;
export async function runController(
  client: Client,
  options: ControllerDefinition & ManagerOptions,
): Promise<void> {
  checkRunControllerOptions({ ...options });
  await new Manager(client, [options], options).run();
}

/**
 * Runs several controllers with one Lease, as controller-runtime's manager does. Those that watch a
 * kind with the same namespace and selectors share an informer. They start when all caches are
 * filled, and they stop together.
 *
 * @throws The errors of {@link runController}.
 * @example
 *   await runControllers(client, {
 *     controllers: [websites, certificates],
 *     leaderElection: { name: 'web-operator' },
 *     healthPort: 8081,
 *     signal,
 *   });
 */
export async function runControllers(
  client: Client,
  options: RunControllersOptions,
): Promise<void> {
  checkRunControllersOptions({ ...options });
  await new Manager(client, options.controllers, options).run();
}

/**
 * Checks the options of a controller for {@link runControllers}, and gives its functions their types.
 *
 * @throws Error for an option that is missing, unknown or of the wrong type.
 * @example
 *   const websites = defineController({
 *     for: Website,
 *     indexes: { bySecret: ({ metadata, spec }) => [`${metadata.namespace}/${spec.secretName}`] },
 *     watches: [
 *       { ...kinds.Secret, map: (secret, { cache }) => cache.byIndex('bySecret', keyOf(secret)) },
 *     ],
 *     reconcile,
 *   });
 */
export function defineController<
  T = UntypedObject,
  const Owned extends readonly unknown[] = readonly unknown[],
  const Watched extends readonly unknown[] = readonly unknown[],
>(
  options: { readonly for: Kind<T> } & ControllerDefinition<Result<T>, Owned, Watched>,
): ControllerDefinition;
export function defineController<
  T = UntypedObject,
  const Owned extends readonly unknown[] = readonly unknown[],
  const Watched extends readonly unknown[] = readonly unknown[],
  // oxlint-disable-next-line typescript/unified-signatures -- A union would not infer `T` from a typed kind.
>(options: ControllerDefinition<Stored<T>, Owned, Watched>): ControllerDefinition;
export function defineController(options: ControllerDefinition): ControllerDefinition {
  checkControllerDefinition({ ...options });
  return options;
}
