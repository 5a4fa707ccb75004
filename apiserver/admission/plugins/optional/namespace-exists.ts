// The NamespaceExists plugin. Rejects writes to a namespace that does not exist. Unlike
// NamespaceLifecycle, it also rejects deletes.
import { notFound } from '../../../apimachinery/api-error.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import { type EntryGetter, namespaces } from '../../listers.ts';

export const namespaceExists = (getEntry: EntryGetter): AdmissionPlugin => ({
  name: 'NamespaceExists',
  validate: async ({ namespace, operation }) => {
    if (namespace === undefined || operation === 'CONNECT') return;
    if ((await getEntry(namespaces, namespace)) === undefined)
      throw notFound(namespaces, namespace);
  },
});
