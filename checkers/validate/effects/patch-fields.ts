// Finds the unknown fields in the list items of a strategic merge patch. If a merge key is
// misspelled, as in `env: [{nmae: A}]`, kustomize empties the whole list. The built object is then
// valid, so the patch itself must be checked.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { checkDocument } from '../../../client/diagnostics/check-file.js';
import { memberAt } from '../../../client/diagnostics/problem.js';
import type { Layer } from '../../repository/kustomize/tree.js';
import {
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { resultOf, type Input } from '../input.js';
import { listPatchEntries, readPatches } from '../kustomize/edits.js';

/**
 * Returns the patches that can be checked as objects: each is a whole YAML document, and its `kind`
 * is that of its target.
 */
export const listMergePatches = (layer: Layer, sources: SourceFiles): SourceField[] =>
  listPatchEntries(layer).flatMap((entry) => {
    const [target] = selectFields(entry, 'target');
    return readPatches(entry, layer, sources).filter(({ path, value }) => {
      const kind = getString(value, 'kind');
      const hasOwnKind = target === undefined || getString(target.value, 'kind') === kind;
      return path.length === 0 && kind !== '' && hasOwnKind;
    });
  });

/** @param name The patch's file, as the report names it. */
export const patchFieldsInput = ({ document }: SourceField, name: string): Input => ({
  name,
  role: 'findings-only',
  check: (catalog, options) => {
    const { diagnostics } = checkDocument(name, document, catalog, {
      ...options,
      completeness: 'patch',
      // Only the unknown fields of list items are kept, because the check of the built object finds
      // the others. A field that is set to null is a deletion, and not a mistake.
      isOverridden: ({ code, path }, object) =>
        code !== 'unknown-field' ||
        typeof path.at(-2) !== 'number' ||
        memberAt(object, path) === null,
    });
    // The lists of a custom resource are replaced, and not merged.
    const isBuiltIn =
      catalog.find(getString(document.value, 'apiVersion'), getString(document.value, 'kind'))
        ?.isCustom !== true;
    return resultOf(diagnostics.filter(({ code }) => isBuiltIn && code === 'unknown-field'));
  },
});
