// Makes a custom resource write conditional on the CRD that validated it and chose its storage
// version. Otherwise a late write could reintroduce a version that was already migrated away from.
import type { Resource } from '../kinds/resource.ts';
import { retry, type WritePrecondition } from '../storage/index.ts';
import type { RestDeps } from './rest-deps.ts';

/** The CRD changed during the request. RestHandler restarts the request. */
export class CrdChangedError extends Error {}

/** Returns the precondition that the CRD is unchanged. Throws CrdChangedError if it has changed. */
export function crdPreconditions(deps: RestDeps, resource: Resource): readonly WritePrecondition[] {
  if (resource.definition === undefined) return [];
  if (deps.resources.find(resource.group, resource.version, resource.plural) !== resource)
    throw new CrdChangedError();
  const state = resource.definition();
  if (state === undefined) return [];
  // A change of the CRD's metadata or status does not repeat admission, whose webhook may cause it.
  const renew = (): WritePrecondition | 'rebuild' => {
    const [renewed = 'rebuild'] = crdPreconditions(deps, resource);
    return resource.definition?.()?.isTerminating === state.isTerminating ? renewed : 'rebuild';
  };
  return [{ conditions: [state], extraOps: [], onFailure: retry, renew }];
}
