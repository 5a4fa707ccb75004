// Interprets the result of a `change` callback, which mutates its argument or returns a new object.
import { isDeepStrictEqual } from 'node:util';
import { badRequest } from '../apimachinery/api-error.ts';
import type { Stored } from '../apimachinery/local-client-types.ts';

/**
 * Returns the object to write. `before` returns a fresh copy of the original. Callbacks such as `({
 * data }) => (data.a = '1')` return incidental values, so only an object of the same kind counts as
 * a replacement.
 */
export function changedObject<T>(
  object: Stored<T>,
  returned: unknown,
  before: () => Stored<T>,
): object {
  if (typeof returned !== 'object' || returned === null || returned === object) return object;
  // Safe because every field is optional and is checked below.
  const { apiVersion, kind, metadata } = returned as Partial<Stored<object>>;
  if (apiVersion === object.apiVersion && kind === object.kind) {
    // Keep the resourceVersion, or a concurrent update would be overwritten.
    const { resourceVersion } = before().metadata;
    return { ...returned, metadata: { resourceVersion, ...metadata } };
  }
  if (Array.isArray(returned) || contains(object, returned)) return object;
  if (isDeepStrictEqual(object, before()))
    throw badRequest(
      `change: the function has changed nothing and returned no ${object.kind}: change the object that it gets, or return a whole one`,
    );
  return object;
}

const contains = (whole: unknown, part: object): boolean =>
  whole === part ||
  (typeof whole === 'object' &&
    whole !== null &&
    Object.values(whole).some((value) => contains(value, part)));
