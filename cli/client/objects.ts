// Lists and follows objects, for the commands that need more than one request for a target.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { ListOptions, Stored } from '../../apiserver/apimachinery/local-client-types.ts';
import { parseWatchEvent, RequestTimeoutError, type ApiClient } from '../../client/api-client.ts';
import { resourcePath } from '../../client/rest-mapper.ts';
import type { WatchedCollection } from '../../client/list-watch/list-and-watch.ts';
import { watchStates } from '../../client/list-watch/watch-states.ts';
import { itemsOf } from '../../client/list-items.ts';
import { reportRetry, type ClientHost } from './host.ts';
import type { Target } from './targets.ts';

/** The Accept header for a list of only the objects' metadata. */
export const metadataOnly =
  'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io, application/json';

function withQuery(path: string, query: object): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) parameters.set(name, String(value));
  return `${path}?${parameters.toString()}`;
}

export async function readList(
  client: ApiClient,
  path: string,
  { signal, ...query }: ListOptions = {},
  accept = 'application/json',
): Promise<{ items: Stored<KubeObject>[]; metadata: { resourceVersion: string } }> {
  // Safe because the server responds with a list of objects.
  const list = (await client.json({ path: withQuery(path, query), accept, signal })) as {
    metadata: { resourceVersion: string };
  };
  return { items: (itemsOf(list) ?? []) as Stored<KubeObject>[], metadata: list.metadata };
}

/**
 * Yields the current state of a target, even after the deadline, and then each later one until the
 * deadline. The state is undefined while the object does not exist. As in kubectl, it outlasts an
 * outage of the server.
 */
export function followTarget(
  host: ClientHost,
  client: ApiClient,
  { resource, namespace, name }: Target,
  deadline: AbortSignal,
): AsyncGenerator<KubeObject | undefined> {
  const path = resourcePath(resource, namespace);
  const collection: WatchedCollection<KubeObject> = {
    list: (options) =>
      readList(client, path, options).catch((error: unknown) => {
        options.signal?.throwIfAborted();
        throw error;
      }),
    async *watch({ signal, ...query }) {
      try {
        const request = { path: withQuery(path, { ...query, watch: 'true' }), signal };
        for await (const line of client.lines(request)) yield parseWatchEvent<KubeObject>(line);
      } catch (error) {
        // --request-timeout limits one watch, and the wait goes on with the next.
        const hasExpired = error instanceof RequestTimeoutError && error.hasResponse;
        if (signal?.aborted !== true && !hasExpired) throw error;
      }
    },
  };
  return watchStates(collection, name, deadline, (error) => {
    reportRetry(host, error);
  });
}

/** Returns the signal for a --timeout. */
export const deadlineAfter = (timeoutMs: number): AbortSignal =>
  timeoutMs === Infinity ? new AbortController().signal : AbortSignal.timeout(Math.ceil(timeoutMs));

export const creationTimeOf = ({ metadata }: KubeObject): number =>
  Date.parse(metadata.creationTimestamp ?? '');
