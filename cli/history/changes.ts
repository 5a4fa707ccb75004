// What became of one object, as the server tells it (apiserver/http/endpoints/object-history.ts): first the state that the history begins with, then
// each change with the object before and after.
import { parseOwnJson } from '../../apiserver/apimachinery/json/json.js';
import { pathOf } from '../client/rest-mapper.js';
import type { WantedObject } from '../client/resource-args.js';
import { writersOf, type KubernetesObject } from './managers.js';

export interface Change {
  readonly revision: number;
  /** Marked for deletion: finalizers, or a Pod's grace period, are waited for. */
  readonly verb: 'created' | 'updated' | 'marked for deletion' | 'deleted';
  /** RFC 3339; undefined: nobody knows any more. */
  readonly time: string | undefined;
  /** Programs, as managedFields name them. */
  readonly managers: readonly string[];
  /** As long as the server remembers him. */
  readonly user: string | undefined;
  readonly before: KubernetesObject | undefined;
  readonly after: KubernetesObject | undefined;
}

export interface Beginning {
  /** Of the history: what was before is compacted away. */
  readonly oldest: number;
  /** As it was then. */
  readonly object: KubernetesObject | undefined;
}

/** A line of the answer. */
interface Line {
  readonly type?: 'put' | 'delete';
  readonly revision?: number;
  readonly oldest?: number;
  readonly user?: string;
  readonly at?: string;
  readonly object?: KubernetesObject;
  readonly ended?: true;
  /** The last line, when the server cannot read on: an encryption key is not there any more, for one. */
  readonly failure?: string;
}

/** Oldest first; `begin` is told before. */
export async function* changesOf(
  { client, resource, namespace, name }: WantedObject,
  begin: (beginning: Beginning) => void,
): AsyncGenerator<Change> {
  const query = new URLSearchParams({ of: pathOf(resource, namespace, name) });
  let before: KubernetesObject | undefined;
  for await (const text of client.lines({ path: `/inspect/v1/changes?${query.toString()}` })) {
    const line = parseOwnJson(text) as Line; // as: our own endpoint's lines
    if (line.ended === true) return;
    if (line.failure !== undefined) throw new Error(line.failure);
    const { type, revision = 0, oldest = 0, object: after } = line;
    if (type === undefined) begin({ oldest, object: after });
    else yield changeOf(line, revision, before, after);
    before = after;
  }
  throw new Error('the history was compacted while it was read, or the server stopped: try again');
}

function changeOf(
  { user, at }: Line,
  revision: number,
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): Change {
  if (after === undefined)
    return { revision, verb: 'deleted', time: at, managers: [], user, before, after };
  const isMarked = (object: KubernetesObject): boolean =>
    object.metadata?.deletionTimestamp !== undefined;
  if (before !== undefined && isMarked(after) && !isMarked(before)) {
    const verb = 'marked for deletion';
    return { revision, verb, time: at, managers: [], user, before, after };
  }
  const { managers, time } = writersOf(before, after, at);
  const verb = before === undefined ? 'created' : 'updated';
  return { revision, verb, time: at ?? time, managers, user, before, after };
}
