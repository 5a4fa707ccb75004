// Finds the writes of a step that the server has rejected, and never accepted later.
import type { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { apiVersionOf } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RecordedRequest } from '../../live/recorder.ts';
import type { ObjectName } from '../../report.ts';
import { isRead, typeOf, type Entry, type Snapshot } from './snapshot.ts';

export interface RejectedWrite {
  readonly object: ObjectName;
  readonly request: RecordedRequest;
  /** A tool such as Helm quotes its message when it fails. */
  readonly error: ApiError;
  /** The object that the write would have changed. */
  readonly stored: Entry | undefined;
}

/** The path of a create request has no name, but its error does. */
const targetNameOf = ({ name, error }: RecordedRequest): string =>
  name ?? error?.details?.name ?? '';

/** Returns the last create, update or patch of each object since `sinceMs`. */
function lastWrites(snapshot: Snapshot, sinceMs: number): RecordedRequest[] {
  const byObject = new Map<string, RecordedRequest>();
  for (const request of snapshot.requests) {
    if (request.startedAtMs < sinceMs || isRead(request) || request.verb === 'delete') continue;
    const key = [typeOf(request.resource), request.namespace, targetNameOf(request)];
    byObject.set(JSON.stringify(key), request);
  }
  return [...byObject.values()];
}

export function findRejectedWrites(snapshot: Snapshot, sinceMs: number): RejectedWrite[] {
  return lastWrites(snapshot, sinceMs).flatMap((request) => {
    const { resource, namespace, error } = request;
    // Tools try to create what may exist. If that is a failure, the tool's own error reports it.
    if (error === undefined || error.reason === 'AlreadyExists') return [];
    const name = targetNameOf(request);
    const apiVersion = apiVersionOf(resource.group, resource.version);
    const object = { apiVersion, kind: resource.kind, namespace, name };
    return { object, request, error, stored: snapshot.latest(typeOf(resource), namespace, name) };
  });
}
