// Fills an ObjectCache from the informers, parsing each version of an object once.
import { parseTrustedJson } from '../../../apiserver/apimachinery/json/json.ts';
import { textWithoutManagedFields } from '../../../apiserver/apimachinery/json/metadata-offsets.ts';
import { parseApiVersion, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { getObject } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { StoredEntry } from '../../../apiserver/storage/cache/entry.ts';
import type { ObjectCache } from './object-cache.ts';
import { apiVersions, isKind, type Kind, type Observed } from '../../../apiserver/kinds/objects.ts';
import type { ControllerApi } from '../controller-api.ts';
import { isUnknownState } from '../lookup.ts';

export interface SharedInformersOptions {
  readonly api: ControllerApi;
  readonly cache: ObjectCache;
  readonly signal: AbortSignal;
  readonly onChange: (kind: Kind, before?: Observed, after?: Observed) => void;
  /**
   * Called when `cache` must be replaced: a watch cache was reset, so that recent writes may be
   * missing, or an unreadable object was replaced or deleted.
   */
  readonly onStale: () => void;
}

export const observedKinds: readonly Kind[] = Object.keys(apiVersions).filter(isKind);

/** Resolves when the cache holds everything that was written before the call. */
export async function startSharedInformers(options: SharedInformersOptions): Promise<void> {
  const { api, cache, signal, onChange, onStale } = options;
  const informers = observedKinds.map((kind) => {
    const { group, version } = parseApiVersion(apiVersions[kind]);
    const resource = api.resources.findKind(group, version, kind);
    const unreadable = cache.unreadableKeys(kind);
    const informer = api.watchResource(() => resource, {
      signal,
      onReset: onStale,
      onKnown: () => {
        if ([...informer.unreadablePaths()].length < unreadable.size) onStale();
      },
      onChange: ({ path, after: entry }) => {
        try {
          const after = entry && parse(kind, entry);
          onChange(kind, cache.set(kind, path, after), after);
        } catch (error) {
          if (isUnknownState(error)) unreadable.add(path);
          throw error;
        }
      },
    });
    return informer;
  });
  await Promise.all(informers.map(({ synced }) => synced));
  await api.catchUp();
}

function parse(kind: Kind, entry: StoredEntry): Observed {
  const hasData = kind === 'ConfigMap' || kind === 'Secret';
  const { decoded } = entry;
  // This process has just written the object, so it need not be serialized and parsed again.
  if (decoded !== undefined && !hasData) {
    const metadata: JsonObject = { ...decoded.metadata, managedFields: undefined };
    // Safe because a stored object has these fields.
    return { ...decoded, metadata } as Observed;
  }
  // Safe because the bytes are a stored object.
  const object = parseTrustedJson(textWithoutManagedFields(entry.bytes)) as JsonObject & Observed;
  // An assignment keeps the object's hidden class, which `delete` would not.
  Object.assign(object.metadata, { managedFields: undefined });
  // Long values are dropped to save memory. The simulation reads the values of ConfigMaps and
  // Secrets only to expand $(NAME) references.
  if (hasData)
    for (const data of [getObject(object, 'data') ?? {}, getObject(object, 'binaryData') ?? {}])
      for (const [key, value] of Object.entries(data))
        if (typeof value === 'string' && value.length > 256) data[key] = '';
  return object;
}
