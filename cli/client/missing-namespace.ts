// The server answers a GET in a namespace that does not exist as if only the object were missing.
import { ServerError, type ApiClient } from '../../client/api-client.ts';

const isNotFound = (error: unknown): boolean => error instanceof ServerError && error.code === 404;

/**
 * Resolves to the namespace's own NotFound error if that explains `error`, and otherwise to `error`.
 * kubectl does the same in `Info.Get` of cli-runtime.
 * @param namespace Undefined for a cluster-scoped object.
 */
export async function withMissingNamespace(
  error: unknown,
  client: ApiClient,
  namespace: string | undefined,
): Promise<unknown> {
  if (!isNotFound(error) || namespace === undefined || namespace === 'default') return error;
  try {
    await client.send({ path: `/api/v1/namespaces/${encodeURIComponent(namespace)}` });
    return error;
  } catch (namespaceError) {
    // A user who may read the object is often not permitted to read its Namespace.
    return isNotFound(namespaceError) ? namespaceError : error;
  }
}
