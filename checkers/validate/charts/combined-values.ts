// A values file may be valid only on top of another one, as when it mounts a volume that the other
// defines. Nothing in a chart declares that order, so Helm renders each pair.
import { basename, parse } from 'node:path';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { checkDocument } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import { parseFields, readText, type SourceField } from '../../repository/files/source-files.js';
import { runHelmTemplate, type HelmContext } from '../../repository/helm/helm-template.js';
import { withFact } from '../findings/facts.js';
import type { ChartCase } from './chart-case.js';

interface ValuesMistake {
  readonly diagnostic: Diagnostic;
  /** The document in Helm's output, and its faulty field. */
  readonly written: SourceField;
  readonly path: FieldPath;
}

/** Trying a file costs one rendering. */
const maxOtherFiles = 4;
const sharedName = /[-.](?:common|base|shared|global|defaults?)\.ya?ml$/;

/**
 * Adds a fact to an error that disappears on top of another values file. That file counts as a base if
 * its name says so, as that of `values-prod.yaml` does for `values-prod-eu.yaml`.
 */
export async function tryOnOtherValues(
  { diagnostic, written, path }: ValuesMistake,
  { run, name = '', otherPartialFiles = [] }: ChartCase,
  catalog: KindCatalog,
  context: HelmContext,
): Promise<Diagnostic> {
  if (diagnostic.code === 'unknown-field' || diagnostic.code === 'wrong-type') return diagnostic;
  const isBase = (file: string): boolean =>
    sharedName.test(file) ||
    ['-', '.'].some((separator) => basename(name).startsWith(parse(file).name + separator));
  const hasSameField = ({ value }: SourceField): boolean =>
    [['kind'], path].every((it) => equalJson(memberAt(value, it), memberAt(written.value, it)));
  const hasMistake = ({ document }: SourceField): boolean =>
    checkDocument('', document, catalog, { isListed: true }).diagnostics.some(
      ({ field }) => field === diagnostic.field,
    );
  const files = otherPartialFiles.toSorted((a, b) => Number(isBase(b)) - Number(isBase(a)));
  for (const file of files.slice(0, maxOtherFiles)) {
    const values = [{ file, content: Buffer.from(readText(file)) }, ...run.values];
    const { stdout } = await runHelmTemplate({ ...run, values }, context);
    const objects = parseFields('', stdout).filter(hasSameField);
    if (objects.length === 0 || objects.some(hasMistake)) continue;
    const hint = `it is valid only together with ${basename(file)}`;
    return withFact(
      { ...diagnostic, hint },
      isBase(file) ? 'fixed-by-base-values' : 'fixed-by-other-values',
    );
  }
  return diagnostic;
}
