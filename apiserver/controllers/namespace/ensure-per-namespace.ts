// A generic controller that maintains one object with a fixed name in every namespace. It
// reconciles whenever a namespace or that object changes.
import { ApiError } from '../../apimachinery/api-error.js';
import type { LocalClient, ObjectLike } from '../../apimachinery/local-client-types.js';
import { cacheOf } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { inform } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export interface InEachNamespace {
  /** The object's resource, in core/v1. */
  readonly plural: string;
  readonly name: string;
  /** Creates the object if `found` is undefined, and otherwise corrects it. */
  readonly settle: (namespace: string, found: StoredEntry | undefined) => Promise<unknown>;
}

/**
 * Starts the controller and resolves once its informers have synced. The returned function requeues
 * every namespace.
 */
export async function keepInEachNamespace(
  context: ControllerContext,
  { plural, name, settle }: InEachNamespace,
): Promise<() => void> {
  const { rest } = context;
  const namespaces = rest.catalog.find('', 'v1', 'namespaces');
  const resource = rest.catalog.find('', 'v1', plural);
  if (namespaces === undefined || resource === undefined) return () => undefined;
  const look = async (namespace: string): Promise<void> => {
    const home = await cacheOf(rest, namespaces).get(namespace, { type: 'any' });
    if (home === undefined || home.fields['status.phase'] === 'Terminating') return;
    const found = await cacheOf(rest, resource).get(`${namespace}/${name}`, { type: 'any' });
    await settle(namespace, found);
  };
  const queue = new WorkQueue(look, context);
  const followed = inform({
    ...context,
    cache: () => cacheOf(rest, namespaces),
    tell: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  });
  const end = `/${name}`;
  const objects = inform({
    ...context,
    cache: () => cacheOf(rest, resource),
    tell: ({ path }) => {
      if (!path.endsWith(end)) return;
      const namespace = path.slice(0, -end.length);
      queue.add(namespace, namespace);
    },
  });
  await Promise.all([followed.synced, objects.synced]);
  return () => {
    for (const { name: namespace } of cacheOf(rest, namespaces).all())
      queue.add(namespace, namespace);
  };
}

/** Creates an object, ignoring the errors for an existing object and a terminating namespace. */
export async function createIfMissing(client: LocalClient, object: ObjectLike): Promise<void> {
  try {
    await unlessGone(client.create(object));
  } catch (error) {
    if (!isTerminating(error)) throw error;
  }
}

const isTerminating = (error: unknown): boolean =>
  error instanceof ApiError &&
  error.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating') === true;
