// What is written of a custom resource was checked by its definition, and is stored in the version that this says: it must be the same
// definition when it is written. Else a late write brings back a version that everything was migrated from.
import type { Resource } from '../kinds/resource.js';
import { unchanged, type Guard } from '../storage/preconditions.js';
import type { RestDeps } from './rest-deps.js';

/** The definition has changed since the request came: rest-handler.ts does all of it anew. */
export class Redefined extends Error {}

/** Throws Redefined. */
export function definitionGuards({ catalog }: RestDeps, resource: Resource): readonly Guard[] {
  if (resource.definition === undefined) return [];
  if (catalog.find(resource.group, resource.version, resource.plural) !== resource)
    throw new Redefined();
  const state = resource.definition();
  return state === undefined ? [] : [unchanged(state)];
}
