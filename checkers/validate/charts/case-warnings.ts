// Finds three mistakes of a chart that the check of a single object cannot see, and returns a
// warning for each: an object that is rendered twice, a `helm.sh/hook` that Helm does not know, and
// a dependency that `helm dependency build` would refuse.
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.ts';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { SourceField } from '../../repository/files/source-files.ts';
import type { ChartRendering } from '../../repository/helm/render-chart.ts';
import type { OutdatedDependency } from '../../repository/model/chart.ts';
import type { RenderedManifest } from '../../repository/model/rendering.ts';
import { realPathOf } from '../survey.ts';
import { atTemplate, type Namer } from './chart-diagnostics.ts';
import { ChartOutlines } from './chart-outlines.ts';
import { readTemplates, type TemplateLine } from './template-text.ts';

/** Warns about objects in one rendering that have the same group, kind, namespace and name. */
export function findRepeatedObjects(
  { run, manifests }: ChartRendering,
  nameOf: Namer,
): Diagnostic[] {
  // A hook is left out, because it may have the same name as an object of the release. An object
  // without a name, such as one with `generateName`, is left out too.
  const installed = manifests.filter(
    ({ object }) =>
      getString(object, 'metadata', 'name') !== '' &&
      getString(object, 'metadata', 'annotations', 'helm.sh/hook') === '',
  );
  const byIdentity = Map.groupBy(installed, ({ object: { apiVersion, kind, metadata } }) =>
    [parseApiVersion(apiVersion).group, kind, metadata.namespace, metadata.name].join('/'),
  );
  const outlines = new ChartOutlines(run.chart);
  return [...byIdentity.values()].flatMap(([first, second]) => {
    if (first === undefined || second?.written === undefined) return [];
    const file = realPathOf(second.written.file);
    const nameLine = findNameLine({ ...second.written, file }, outlines);
    return atTemplate(toDuplicateWarning(first, second, file), file, nameLine, nameOf);
  });
}

function toDuplicateWarning(
  first: RenderedManifest,
  second: RenderedManifest,
  file: string,
): Diagnostic {
  const { apiVersion, kind, metadata } = second.object;
  const { namespace, name = '' } = metadata;
  return {
    file,
    severity: 'warning',
    code: 'duplicate-object',
    message: `${kind} ${name} is also rendered by ${first.source}`,
    hint: 'rename or remove one of them',
    object: { apiVersion, kind, namespace, name },
  };
}

/**
 * Returns the line of an object's own template that prints its `metadata.name`. A line in a file
 * such as `_helpers.tpl` is not returned, because it would not show which template to change.
 * @param written The object in Helm's output. Its `file` is the template.
 */
function findNameLine(written: SourceField, outlines: ChartOutlines): TemplateLine | undefined {
  const { text, firstLine } = written.document;
  const outputLine = findFieldLine(text, firstLine, ['metadata', 'name']) ?? firstLine;
  const line = outlines.findLine({ written, line: outputLine, problem: undefined })?.line;
  return line?.template.file === written.file ? line : undefined;
}

/**
 * Warns about an annotation such as `helm.sh/hook: pre-instal`, for which Helm drops the object.
 * Helm does not say which template has the hook, so the templates are searched for the annotation.
 * The warning is at the first matching line, or else at Chart.yaml.
 */
export const findUnknownHooks = (
  { run, unknownHooks = [] }: ChartRendering,
  nameOf: Namer,
): Diagnostic[] =>
  [...new Set(unknownHooks)].map((hook) => {
    const hasHook = (text: string): boolean => text.includes('helm.sh/hook') && text.includes(hook);
    const template = readTemplates(run.chart).find(({ lines }) => lines.some(hasHook));
    const line = template?.at(template.lines.findIndex(hasHook) + 1);
    const file = join(run.chart, 'Chart.yaml');
    const message = `Helm drops an object, because "${hook}" names a hook that it does not know`;
    const warning: Diagnostic = { file, severity: 'warning', code: 'no-effect', message };
    return atTemplate(warning, file, line, nameOf);
  });

/**
 * Warns about each dependency that the user's `helm dependency build` would refuse, as when
 * Chart.lock is out of date. `validate` itself can still render such a chart.
 */
export const findRefusedDependencies = (
  outdated: readonly OutdatedDependency[],
  nameOf: Namer,
): Diagnostic[] =>
  outdated
    .filter(({ isRefused }) => isRefused === true)
    .map(({ description, position: { file, line = 1 } }) => ({
      file: nameOf(file),
      range: { line, column: 1, endColumn: 2 },
      severity: 'warning',
      code: 'build-failed',
      message: `the chart has ${description}`,
    }));
