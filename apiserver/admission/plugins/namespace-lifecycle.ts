// The NamespaceLifecycle plugin. Rejects writes to a namespace that does not exist, creates in a
// terminating namespace, and deletion of the immortal namespaces. A create commits only if its
// namespace is still unchanged.
import { forbidden, notFound } from '../../apimachinery/api-error.js';
import type { Resource } from '../../kinds/resource.js';
import { requireUnchanged } from '../../storage/preconditions.js';
import type { CacheEntry } from '../../storage/cache/watch-cache-types.js';
import { displayName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import type { EntryGetter } from '../listers.js';

const immortal = new Set(['default', 'kube-system', 'kube-public']);
const namespaces = { group: '', version: 'v1', plural: 'namespaces' };

export function namespaceLifecycle(getEntry: EntryGetter): AdmissionPlugin {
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
      if (namespace === undefined || operation === 'DELETE' || resource.virtual) return undefined;
      const found = getEntry(namespaces, namespace);
      if (found instanceof Promise)
        return found.then((entry) => {
          admitInto(request, namespace, entry);
        });
      admitInto(request, namespace, found);
      return undefined;
    },
  };
}

function admitInto(
  request: AdmissionRequest,
  namespace: string,
  entry: CacheEntry | undefined,
): void {
  const { operation, resource, preconditions } = request;
  if (entry === undefined) throw notFound(namespaces, namespace);
  if (operation !== 'CREATE') return;
  if (entry.fields['status.phase'] !== 'Terminating') {
    preconditions.push(requireUnchanged(entry));
    return;
  }
  throw forbidden(
    resource,
    displayName(request),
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

const isNamespaces = (resource: Resource): boolean =>
  resource.group === '' && resource.plural === 'namespaces';
