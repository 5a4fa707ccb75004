// Avoids a false error in a values file that is meant to be used on top of another one. For
// example, `values-prod-eu.yaml` sets a `nodePort`, which is valid only with the `type: NodePort`
// from `values-prod.yaml`. Each file is first rendered alone, because nothing in a chart declares
// which files belong together. After an error, the file is rendered again on top of each of a few
// other files (`otherPartialFiles`), to see whether the error disappears.
import { basename, parse } from 'node:path';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import { checkDocument } from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { parseFields, readText, type SourceField } from '../../repository/files/source-files.ts';
import { runHelmTemplate, type HelmContext } from '../../repository/helm/helm-template.ts';
import { withFact } from '../findings/facts.ts';
import type { ChartCase } from './chart-case.ts';

/** An error that a values file causes. */
interface ValuesMistake {
  readonly diagnostic: Diagnostic;
  /** The faulty object in Helm's output. */
  readonly written: SourceField;
  /** The path of the faulty field in that object. */
  readonly path: FieldPath;
}

/** Trying a file costs one rendering. */
const maxOtherFiles = 4;
/** Matches the name of a file for all environments, such as `values-common.yaml`. */
const sharedName = /[-.](?:common|base|shared|global|defaults?)\.ya?ml$/;

/**
 * Returns the error, with a hint and one of two facts if another values file corrects it:
 * - `fixed-by-base-values` drops the error. The other file is named like a base.
 * - `fixed-by-other-values` makes it a warning. The file may belong to another environment.
 */
export async function tryOnOtherValues(
  { diagnostic, written, path }: ValuesMistake,
  { run, name: ownFile = '', otherPartialFiles = [] }: ChartCase,
  catalog: KindCatalog,
  context: HelmContext,
): Promise<Diagnostic> {
  // These mistakes are in the field itself, so values for other fields cannot correct them.
  if (diagnostic.code === 'unknown-field' || diagnostic.code === 'wrong-type') return diagnostic;

  // The faulty object is recognized by its kind and by the content of the faulty field, because the
  // other file may change its name.
  const isSameObject = ({ value }: SourceField): boolean =>
    equalJson(memberAt(value, ['kind']), memberAt(written.value, ['kind'])) &&
    equalJson(memberAt(value, path), memberAt(written.value, path));
  const hasMistake = ({ document }: SourceField): boolean =>
    checkDocument('', document, catalog, { isListed: true }).diagnostics.some(
      ({ field }) => field === diagnostic.field,
    );
  const isBase = (file: string): boolean => isNamedLikeBase(file, ownFile);
  const basesFirst = otherPartialFiles.toSorted((a, b) => Number(isBase(b)) - Number(isBase(a)));
  for (const file of basesFirst.slice(0, maxOtherFiles)) {
    const values = [{ file, content: Buffer.from(readText(file)) }, ...run.values];
    const { stdout } = await runHelmTemplate({ ...run, values }, context);
    const objects = parseFields('', stdout).filter(isSameObject);
    // If the object is gone, Helm has failed or the other file has disabled it, which is no fix.
    const isFixed = objects.length > 0 && !objects.some(hasMistake);
    if (!isFixed) continue;
    const hint = `it is valid only together with ${basename(file)}`;
    return withFact(
      { ...diagnostic, hint },
      isBase(file) ? 'fixed-by-base-values' : 'fixed-by-other-values',
    );
  }
  return diagnostic;
}

/**
 * Whether the names suggest that `overridingFile` builds on `file`. `values-common.yaml` is a base
 * of any file, and `values-prod.yaml` is a base of `values-prod-eu.yaml`.
 */
function isNamedLikeBase(file: string, overridingFile: string): boolean {
  if (sharedName.test(file)) return true;
  const stem = parse(file).name;
  return ['-', '.'].some((separator) => basename(overridingFile).startsWith(stem + separator));
}
