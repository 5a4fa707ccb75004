// Finds custom resources that are stored, but that no controller can see, because their CRD serves
// no version or cannot be read.
import type { QualifiedResource } from '../../apiserver/apimachinery/api-error.ts';
import { encodeKey } from '../../apiserver/storage/keys.ts';
import { mapStoreErrors } from '../../apiserver/storage/store-errors.ts';
import { prefixEnd } from '../../store/index.ts';
import type { ControllerApi } from './controller-api.ts';
import { listerFor } from './listed-kinds.ts';

/**
 * Returns the unserved resources that have objects in the namespace, or anywhere if there is none.
 * The result holds for as long as the registry has the generation that it had before the call.
 */
export async function listUnservedResources(
  api: ControllerApi,
  namespace: string | undefined,
): Promise<QualifiedResource[]> {
  const { store, layout } = api.storage;
  const unserved: QualifiedResource[] = [];
  for (const { name } of await listerFor(api, 'CustomResourceDefinition').list()) {
    // The name is part of the key, so it is known even if the CRD cannot be decrypted.
    const dot = name.indexOf('.');
    const plural = name.slice(0, dot);
    const group = name.slice(dot + 1);
    if (api.resources.findPreferred(group, plural) !== undefined) continue;
    const prefix = `${layout.root}/${group}/${plural}/`;
    const key = encodeKey(namespace === undefined ? prefix : `${prefix}${namespace}/`);
    const query = { key, end: prefixEnd(key), keysOnly: true, limit: 1 };
    const { kvs } = await mapStoreErrors(store.range(query));
    if (kvs.length > 0) unserved.push({ group, plural });
  }
  return unserved;
}

export const unservedReason = ({ plural, group }: QualifiedResource): string =>
  `the CRD ${plural}.${group} has stored objects, but it serves no version or cannot be read`;
