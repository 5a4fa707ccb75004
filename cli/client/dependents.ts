// Finds the objects that an object owns. The API has no query for that, so this lists the metadata
// of every resource, as the garbage collector does.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { resourcePath, RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { append } from '../../runtime/collections/collections.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { metadataOnly, readList } from './objects.ts';

export interface Dependent {
  /** For example `ReplicaSet/web-5d4f`. */
  readonly label: string;
  readonly metadata: KubeObject['metadata'];
}

export interface Dependents {
  readonly byOwnerUid: ReadonlyMap<string, readonly Dependent[]>;
  /** The resources that could not be listed, usually for lack of permission. */
  readonly unlisted: readonly string[];
}

const maxConcurrentLists = 8;

/** @param namespace Undefined for cluster-scoped owners, whose dependents can be anywhere. */
export async function readDependents(
  client: ApiClient,
  namespace: string | undefined,
): Promise<Dependents> {
  const { resources, failures } = await new RestMapper(client).listPreferred();
  const byOwnerUid = new Map<string, Dependent[]>();
  const unlisted = [...failures];
  const mayBeOwned = ({ kind, verbs, namespaced }: ServedResource): boolean =>
    kind !== 'Event' &&
    ['list', 'delete'].every((verb) => verbs.includes(verb)) &&
    (namespaced || namespace === undefined);
  const add = async (resource: ServedResource): Promise<void> => {
    try {
      const { items } = await readList(client, resourcePath(resource, namespace), {}, metadataOnly);
      for (const { metadata } of items) {
        const label = `${resource.kind}/${metadata.name}`;
        for (const { uid } of metadata.ownerReferences ?? [])
          append(byOwnerUid, uid, { label, metadata });
      }
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      unlisted.push(resource.plural);
    }
  };
  await inParallel(resources.filter(mayBeOwned), add, maxConcurrentLists);
  return { byOwnerUid, unlisted: unlisted.sort() };
}
