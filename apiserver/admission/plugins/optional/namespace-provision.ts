// The NamespaceAutoProvision plugin. Creates a missing namespace when an object is created in it.
import { ApiError } from '../../../apimachinery/api-error.ts';
import type { LocalClient } from '../../../apimachinery/local-client-types.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import { type EntryGetter, namespaces } from '../../listers.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';

export const namespaceAutoProvision = (
  getEntry: EntryGetter,
  client: () => LocalClient,
): AdmissionPlugin => ({
  name: 'NamespaceAutoProvision',
  mutate: async (request) => {
    const { namespace: name, operation, isDryRun } = request;
    if (name === undefined || operation !== 'CREATE' || isDryRun) return;
    if ((await getEntry(namespaces, name)) !== undefined) return;
    try {
      await client().create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.reason !== 'AlreadyExists') throw admissionForbidden(request, error.message);
    }
  },
});
