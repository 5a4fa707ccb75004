// Finds the unknown fields in the list items of a strategic merge patch. If such a field is a
// misspelled merge key, kustomize empties the whole list, and the built object shows no mistake.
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

/** Returns the patches that have a document of their own, and the kind of the objects they change. */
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
  role: 'kustomize',
  check: (catalog, options) => {
    const { diagnostics } = checkDocument(name, document, catalog, {
      ...options,
      completeness: 'patch',
      // Any other unknown field reaches the built object, unless its null removes it from there.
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
