// Reads an object's history from /inspect/v1/changes: first the state at the oldest retained
// revision, then each change with the object before and after it.
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.ts';
import { resourcePath } from '../../client/rest-mapper.ts';
import type { ObjectArgs } from '../client/resource-args.ts';
import { writersOf, type KubernetesObject } from './managers.ts';

export interface Change {
  readonly revision: number;
  /** "marked for deletion" means that finalizers or a Pod's grace period delay the deletion. */
  readonly verb: 'created' | 'updated' | 'marked for deletion' | 'deleted';
  /** RFC 3339, or undefined if the time is no longer known. */
  readonly time: string | undefined;
  readonly managers: readonly string[];
  /** The user who made the change, if the server still has that record. */
  readonly user: string | undefined;
  readonly before: KubernetesObject | undefined;
  readonly after: KubernetesObject | undefined;
}

export interface HistoryStart {
  /** The oldest retained revision. Earlier ones have been compacted. */
  readonly oldest: number;
  /** The object at that revision. */
  readonly object: KubernetesObject | undefined;
}

/** One line of the streamed response. */
interface Line {
  /** Absent on the first line, which has the object at the `oldest` revision. */
  readonly type?: 'put' | 'delete';
  readonly revision?: number;
  readonly oldest?: number;
  readonly user?: string;
  readonly at?: string;
  readonly object?: KubernetesObject;
  readonly ended?: true;
  /**
   * Set on the last line if the server cannot continue, for example when an encryption key is
   * missing.
   */
  readonly failure?: string;
}

/**
 * Yields the changes, oldest first. Calls `onStart` with the initial state before the first one.
 */
export async function* readChanges(
  { client, resource, namespace, name }: ObjectArgs,
  onStart: (start: HistoryStart) => void,
): AsyncGenerator<Change> {
  const query = new URLSearchParams({ of: resourcePath(resource, namespace, name) });
  let before: KubernetesObject | undefined;
  for await (const text of client.lines({ path: `/inspect/v1/changes?${query.toString()}` })) {
    const line = parseTrustedJson(text) as Line; // Safe because our own endpoint produces these lines.
    if (line.ended === true) return;
    if (line.failure !== undefined) throw new Error(line.failure);
    const { type, revision = 0, oldest = 0, object: after } = line;
    if (type === undefined) onStart({ oldest, object: after });
    else yield toChange(line, revision, before, after);
    before = after;
  }
  throw new Error('the history was compacted while it was read, or the server stopped: try again');
}

function toChange(
  { user, at: commitTime }: Line,
  revision: number,
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): Change {
  if (after === undefined)
    return { revision, verb: 'deleted', time: commitTime, managers: [], user, before, after };
  const isMarked = (object: KubernetesObject): boolean =>
    object.metadata?.deletionTimestamp !== undefined;
  if (before !== undefined && isMarked(after) && !isMarked(before)) {
    const verb = 'marked for deletion';
    return { revision, verb, time: commitTime, managers: [], user, before, after };
  }
  const { managers, time } = writersOf(before, after, commitTime);
  const verb = before === undefined ? 'created' : 'updated';
  return { revision, verb, time: commitTime ?? time, managers, user, before, after };
}
