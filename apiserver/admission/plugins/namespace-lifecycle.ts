// The NamespaceLifecycle plugin. Rejects writes to a namespace that does not exist, creates in a
// terminating namespace, and deletion of the immortal namespaces. A create commits only if its
// namespace is still unchanged.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import { forbidden, notFound, isNamespaces } from '../../apimachinery/api-error.ts';
import { defaultRelease } from '../../releases/release.ts';
import { requireInput } from '../inputs.ts';
import type { CacheEntry } from '../../storage/cache/watch-cache-types.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { type EntryGetter, namespaces } from '../listers.ts';
import { admissionForbidden } from '../plugin-helpers.ts';

const immortal = new Set(['default', 'kube-system', 'kube-public']);

export function namespaceLifecycle(
  getEntry: EntryGetter,
  release = defaultRelease,
): AdmissionPlugin {
  return {
    name: 'NamespaceLifecycle',
    mutate: (request) => {
      const { operation, resource, namespace, name } = request;
      if (isNamespaces(resource)) {
        if (operation === 'DELETE' && immortal.has(name)) {
          throw forbidden(namespaces, name, 'this namespace may not be deleted');
        }
        return undefined;
      }
      if (namespace === undefined || operation === 'DELETE') return undefined;
      // From 1.37 on, an object that has outlived its namespace can be updated.
      if (operation === 'UPDATE' && request.oldObject && release.minor >= 37) return undefined;
      return andThen(getEntry(namespaces, namespace), (entry) => {
        admitInto(request, namespace, entry);
      });
    },
  };
}

function admitInto(
  request: AdmissionRequest,
  namespace: string,
  entry: CacheEntry | undefined,
): void {
  const { operation, preconditions } = request;
  if (entry === undefined) throw notFound(namespaces, namespace);
  if (operation !== 'CREATE') return;
  if (entry.field('status.phase') !== 'Terminating') {
    preconditions.push(requireInput(entry));
    return;
  }
  throw admissionForbidden(
    request,
    `unable to create new content in namespace ${namespace} because it is being terminated`,
    [
      {
        reason: 'NamespaceTerminating',
        message: `namespace ${namespace} is being terminated`,
        field: 'metadata.namespace',
      },
    ],
  );
}
