// What the function given to `change` has made of an object: it changes the one it gets, or returns another in its place.
import { isDeepStrictEqual } from 'node:util';
import { badRequest } from '../apimachinery/api-error.js';
import type { Stored } from '../apimachinery/local-client-types.js';

/**
 * `before`: the object once more, as it was. Functions return all kinds of things by the way, as `({ data }) => (data.a = '1')`
 * does: what counts is an object of the same kind.
 */
export function changedObject<T>(
  object: Stored<T>,
  returned: unknown,
  before: () => Stored<T>,
): object {
  if (typeof returned !== 'object' || returned === null || returned === object) return object;
  const { apiVersion, kind, metadata } = returned as Partial<Stored<object>>; // as: whatever it has
  if (apiVersion === object.apiVersion && kind === object.kind) {
    // Without it a change of somebody else would be lost.
    const { resourceVersion } = before().metadata;
    return { ...returned, metadata: { resourceVersion, ...metadata } };
  }
  if (Array.isArray(returned) || isWithin(object, returned)) return object;
  if (isDeepStrictEqual(object, before()))
    throw badRequest(
      `change: the function has changed nothing and returned no ${object.kind}: change the object that it gets, or return a whole one`,
    );
  return object;
}

const isWithin = (whole: unknown, part: object): boolean =>
  whole === part ||
  (typeof whole === 'object' &&
    whole !== null &&
    Object.values(whole).some((value) => isWithin(value, part)));
