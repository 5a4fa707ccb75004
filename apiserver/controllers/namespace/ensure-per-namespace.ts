// A generic controller that maintains one object with a fixed name in every namespace. It
// reconciles whenever a namespace or that object changes.
import { ApiError } from '../../apimachinery/api-error.js';
import type { LocalClient, ObjectLike } from '../../apimachinery/local-client-types.js';
import { cacheOf } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { startInformer } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { ignoreNotFoundOrConflict } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export interface PerNamespaceObject {
  /** The object's resource, in core/v1. */
  readonly plural: string;
  readonly name: string;
  /** Creates the object if `found` is undefined, and otherwise corrects it. */
  readonly reconcile: (namespace: string, found: StoredEntry | undefined) => Promise<unknown>;
}

/**
 * Starts the controller and resolves once its informers have synced. The returned function requeues
 * every namespace.
 */
export async function ensurePerNamespace(
  context: ControllerContext,
  { plural, name, reconcile }: PerNamespaceObject,
): Promise<() => void> {
  const { deps } = context;
  const namespaces = deps.resources.find('', 'v1', 'namespaces');
  const resource = deps.resources.find('', 'v1', plural);
  if (namespaces === undefined || resource === undefined) return () => undefined;
  const reconcileNamespace = async (namespace: string): Promise<void> => {
    const namespaceEntry = await cacheOf(deps, namespaces).get(namespace, { type: 'any' });
    if (namespaceEntry === undefined || namespaceEntry.fields['status.phase'] === 'Terminating')
      return;
    const found = await cacheOf(deps, resource).get(`${namespace}/${name}`, { type: 'any' });
    await reconcile(namespace, found);
  };
  const queue = new WorkQueue(reconcileNamespace, context);
  const namespaceInformer = startInformer({
    ...context,
    cache: () => cacheOf(deps, namespaces),
    onChange: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  });
  const suffix = `/${name}`;
  const objectInformer = startInformer({
    ...context,
    cache: () => cacheOf(deps, resource),
    onChange: ({ path }) => {
      if (!path.endsWith(suffix)) return;
      const namespace = path.slice(0, -suffix.length);
      queue.add(namespace, namespace);
    },
  });
  await Promise.all([namespaceInformer.synced, objectInformer.synced]);
  return () => {
    for (const { name: namespace } of cacheOf(deps, namespaces).all())
      queue.add(namespace, namespace);
  };
}

/** Creates an object, ignoring the errors for an existing object and a terminating namespace. */
export async function createIfMissing(client: LocalClient, object: ObjectLike): Promise<void> {
  try {
    await ignoreNotFoundOrConflict(client.create(object));
  } catch (error) {
    if (!isTerminating(error)) throw error;
  }
}

const isTerminating = (error: unknown): boolean =>
  error instanceof ApiError &&
  error.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating') === true;
