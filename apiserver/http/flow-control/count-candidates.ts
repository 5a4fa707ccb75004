// Counts the objects that a list will visit, which are few if an index serves its selector.
import type { ApiDeps } from '../../api-deps.ts';
import { ApiError } from '../../apimachinery/api-error.ts';
import { selectionOf } from '../../rest/selector-predicate.ts';
import type { ResourceInfo } from '../filters/request-info.ts';

/** A longer query counts as a scan, because it is parsed before the request has a seat. */
const maxQueryLength = 1024;

/** Stops counting at `max`. */
export function countCandidates(
  { resources, caches, release }: Pick<ApiDeps, 'resources' | 'caches' | 'release'>,
  info: ResourceInfo,
  max: number,
  query: string,
): number {
  const resource = resources.find(info.group, info.version, info.plural);
  if (resource === undefined || resource.virtual) return 0;
  const cache = caches.for(resource);
  const namespace = info.namespace === '' ? undefined : info.namespace;
  const mayUseIndex = query.includes('Selector=') && query.length <= maxQueryLength;
  if (!mayUseIndex) return cache.count(namespace, max);

  const parameters = new URLSearchParams(query);
  if (mayReadPastRevision(parameters)) return cache.count(namespace, max);
  const selectors = {
    labelSelector: parameters.get('labelSelector') ?? '',
    fieldSelector: parameters.get('fieldSelector') ?? '',
  };
  try {
    const selection = selectionOf(resource, namespace, selectors, release);
    return cache.takeSnapshot().candidates(selection).take(max).length;
  } catch (error) {
    // The handler rejects an invalid selector before it reads anything.
    if (error instanceof ApiError) return 0;
    throw error;
  }
}

/** Such a list can come from the store, which has no index. */
function mayReadPastRevision(parameters: URLSearchParams): boolean {
  const isSet = (name: string): boolean => !['', '0'].includes(parameters.get(name) ?? '');
  const match = parameters.get('resourceVersionMatch') ?? '';
  const isExact = match === 'Exact' || (match === '' && isSet('resourceVersion') && isSet('limit'));
  return isExact || isSet('continue');
}
