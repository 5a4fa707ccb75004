// The server validates the result of merging a manifest into the live object. This finds the errors
// that only the merge has, so that no line of the manifest is blamed for them.
import { ApiError, type StatusCause } from '../../apiserver/apimachinery/api-error.ts';
import { runToCompletion } from '../../apiserver/apimachinery/incremental.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { applyStrategicMergePatch } from '../../apiserver/patch/strategic-merge.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import { findFieldErrors, type ObjectContext } from '../diagnostics/check-object.ts';

/** A merge can move the items of a list, so their indexes are ignored. */
const ruleOf = ({ reason = '', field = '' }: StatusCause): string =>
  `${reason} ${field.replace(/\[\d+\]/g, '[]')}`;

/** The errors of an update, such as a changed immutable field, are never among the results. */
export function findMergeCauses(
  causes: readonly StatusCause[],
  { manifest, live }: Record<'manifest' | 'live', KubeObject>,
  context: ObjectContext,
): StatusCause[] {
  if (causes.length === 0) return [];
  const type = typeOf(context.resource.schema, context.catalog.types);
  try {
    const merged = runToCompletion(applyStrategicMergePatch(live, manifest, type));
    const rules = new Set(findFieldErrors(merged, context).map(ruleOf));
    for (const error of findFieldErrors(manifest, context)) rules.delete(ruleOf(error));
    return causes.filter((cause) => rules.has(ruleOf(cause)));
  } catch (error) {
    // A manifest that cannot be merged has a mistake of its own.
    if (error instanceof ApiError) return [];
    throw error;
  }
}
