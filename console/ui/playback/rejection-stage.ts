// Decides at which stage a request was rejected. The server reports only the stages that a write
// passes, so the rest follows from the status, whose messages are those of kube-apiserver and etcd.
import type { RequestRecord } from '../state/records.ts';

/** Returns true for the 404 of a URL that names no resource, which needs no read. */
export const isUnknownResource = ({ response }: RequestRecord): boolean =>
  response?.message?.includes('could not find the requested resource') === true;

/** Returns true for the 404 with which admission rejects a new object, also from an apply. */
export const isMissingNamespace = ({ plural, response }: RequestRecord): boolean =>
  plural !== 'namespaces' && response?.message?.startsWith('namespaces "') === true;

/** Returns true if the error depends on what the store holds, or on its being available. */
export function isRejectedByStore(request: RequestRecord): boolean {
  const { code = 0, message = '' } = request.response ?? {};
  if (code === 404) return !isMissingNamespace(request) && !isUnknownResource(request);
  // A webhook or an extension server can fail with the same codes as the store.
  if (code >= 500) return /etcdserver: |no leader/.test(message);
  return code === 409 || code === 410;
}
