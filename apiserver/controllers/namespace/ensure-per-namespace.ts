// What every namespace has, by one name: a controller is told of each namespace and of each change of that object, and brings it
// back. Read next: apiserver/controllers/service-account/default-service-account.ts, root-ca-publisher.ts.
import { ApiError } from '../../apimachinery/api-error.js';
import type { LocalClient, ObjectLike } from '../../apimachinery/local-client-types.js';
import { cacheOf } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { inform } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export interface InEachNamespace {
  /** Of core/v1. */
  readonly plural: string;
  readonly name: string;
  /** Makes the object, or what it should be of what was found. */
  readonly settle: (namespace: string, found: StoredEntry | undefined) => Promise<unknown>;
}

/** Resolves when it has heard of all; the result has every namespace looked at again. */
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

/** Somebody may have been faster, and a namespace that goes takes nothing new. */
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
