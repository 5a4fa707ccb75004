// Checks the list items of a strategic merge patch for unknown fields.
//
// Most mistakes in a patch show in the object that kustomize builds, and are found there. A
// misspelled merge key does not: with `env: [{nmae: A}]`, kustomize empties the whole list, and the
// built object is valid. So each patch is also checked against the schema of its kind.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { checkDocument } from '../../../client/diagnostics/check-file.ts';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.ts';
import type { Layer } from '../../repository/kustomize/tree.ts';
import {
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { resultOf, type Input } from '../input.ts';
import { listPatchEntries, readPatches } from '../kustomize/edits.ts';

/** Returns those strategic merge patches of one kustomization that can be checked as objects. */
export const listMergePatches = (layer: Layer, sources: SourceFiles): SourceField[] =>
  listPatchEntries(layer).flatMap((entry) => {
    const [target] = selectFields(entry, 'target');
    return readPatches(entry, layer, sources).filter(({ path, value }) => {
      // A patch in a file or in a block scalar (`patch: |`) is a document with lines of its own, at
      // which a finding can point. A patch in a quoted string is not.
      const isWholeDocument = path.length === 0;
      // The patch's `kind` chooses the schema, so it must be the kind of the patched objects. With
      // a `target`, kustomize ignores the patch's kind. A JSON patch has none.
      const kind = getString(value, 'kind');
      const isKindOfTarget = target === undefined || getString(target.value, 'kind') === kind;
      return isWholeDocument && kind !== '' && isKindOfTarget;
    });
  });

/**
 * Returns the input that checks one patch from `listMergePatches`.
 * @param name The patch's file, as the report names it.
 */
export const patchFieldsInput = ({ document }: SourceField, name: string): Input => ({
  name,
  role: 'findings-only',
  check: (catalog, options) => {
    const { diagnostics } = checkDocument(name, document, catalog, {
      ...options,
      completeness: 'patch',
      // Only unknown fields of list items are kept. The check of the built object finds the rest.
      isOverridden: (problem, patch) => !isUnknownFieldOfListItem(problem, patch),
    });
    // Nothing is reported for a custom resource. Kustomize replaces its lists instead of merging
    // them, so the unknown field reaches the built object, and is reported there.
    const isBuiltIn =
      catalog.find(getString(document.value, 'apiVersion'), getString(document.value, 'kind'))
        ?.isCustom !== true;
    // The code is tested again, because `isOverridden` does not see mistakes in the YAML text, such
    // as a repeated key.
    return resultOf(diagnostics.filter(({ code }) => isBuiltIn && code === 'unknown-field'));
  },
});

function isUnknownFieldOfListItem({ code, path }: Problem, patch: JsonObject): boolean {
  const isInListItem = typeof path.at(-2) === 'number';
  // A patch deletes a field by setting it to null. Deleting an unknown field is not a mistake.
  const isDeletion = memberAt(patch, path) === null;
  return code === 'unknown-field' && isInListItem && !isDeletion;
}
