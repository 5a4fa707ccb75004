// Makes a custom resource write conditional on the CRD that validated it and chose its storage
// version. Otherwise a late write could reintroduce a version that was already migrated away from.
import type { Resource } from '../kinds/resource.js';
import { unchanged, type Guard } from '../storage/preconditions.js';
import type { RestDeps } from './rest-deps.js';

/** The CRD changed during the request. RestHandler restarts the request. */
export class Redefined extends Error {}

/** Returns the precondition that the CRD is unchanged. Throws CrdChangedError if it has changed. */
export function definitionGuards({ catalog }: RestDeps, resource: Resource): readonly Guard[] {
  if (resource.definition === undefined) return [];
  if (catalog.find(resource.group, resource.version, resource.plural) !== resource)
    throw new Redefined();
  const state = resource.definition();
  return state === undefined ? [] : [unchanged(state)];
}
