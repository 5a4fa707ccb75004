// Lists and follows objects, for the commands that need more than one request for a target.
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { RequestTimeoutError, ServerError, type ApiClient } from '../../client/api-client.js';
import { resourcePath } from '../../client/rest-mapper.js';
import { watchStates, type WatchedCollection } from '../../client/watch-states.js';
import { itemsOf } from './list-items.js';
import type { Target } from './targets.js';

type Query = Readonly<Record<string, string>>;

const withQuery = (path: string, query: Query): string =>
  `${path}?${new URLSearchParams(query).toString()}`;

export async function readList(
  client: ApiClient,
  path: string,
  query: Query = {},
  accept = 'application/json',
): Promise<{ items: readonly KubeObject[]; metadata: { resourceVersion: string } }> {
  // Safe because the server responds with a list of objects.
  const list = (await client.json({ path: withQuery(path, query), accept })) as {
    metadata: { resourceVersion: string };
  };
  return { items: (itemsOf(list) ?? []) as KubeObject[], metadata: list.metadata };
}

/**
 * Yields the current state of a target, even after the deadline, and then each later one until the
 * deadline. The state is undefined while the object does not exist.
 */
export function followTarget(
  client: ApiClient,
  { resource, namespace, name }: Target,
  deadline: AbortSignal,
): AsyncGenerator<KubeObject | undefined> {
  const path = resourcePath(resource, namespace);
  const collection: WatchedCollection<KubeObject> = {
    list: (query) => readList(client, path, query),
    async *watch({ signal, ...query }) {
      try {
        const request = { path: withQuery(path, { ...query, watch: 'true' }), signal };
        for await (const line of client.lines(request)) yield parseEvent(line);
      } catch (error) {
        // --request-timeout limits one watch, and the wait goes on with the next.
        const hasExpired = error instanceof RequestTimeoutError && error.hasResponse;
        if (!signal.aborted && !hasExpired) throw error;
      }
    },
  };
  return watchStates(collection, name, deadline);
}

function parseEvent(line: string): { type: string; object: KubeObject } {
  // Safe because each line of a watch is an event, and the object of an ERROR event is a Status.
  const event = parseTrustedJson(line) as {
    type: string;
    object: KubeObject & { code: number; message: string };
  };
  if (event.type === 'ERROR') throw new ServerError(event.object.code, event.object.message);
  return event;
}

/** Returns the signal for a --timeout. */
export const deadlineAfter = (timeoutMs: number): AbortSignal =>
  timeoutMs === Infinity ? new AbortController().signal : AbortSignal.timeout(Math.ceil(timeoutMs));

export const creationTimeOf = ({ metadata }: KubeObject): number =>
  Date.parse(metadata.creationTimestamp ?? '');
