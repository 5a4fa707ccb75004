// Finds the mistakes of a chart that the check of a single object cannot see: duplicate objects,
// unknown hooks, and dependencies that Helm refuses.
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.js';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { groupBy } from '../../../runtime/collections.js';
import type { ChartRendering } from '../../repository/helm/render-chart.js';
import type { OutdatedDependency } from '../../repository/model/chart.js';
import { realPathOf } from '../survey.js';
import { atTemplate, type Namer } from './chart-diagnostics.js';
import { ChartOutlines } from './chart-outlines.js';
import { readTemplates } from './template-text.js';

export function findRepeatedObjects(
  { run, manifests }: ChartRendering,
  nameOf: Namer,
): Diagnostic[] {
  // Hooks are left out, because a hook may have the same name as an object of the release.
  const installed = manifests.filter(
    ({ object }) =>
      getString(object, 'metadata', 'name') !== '' &&
      getString(object, 'metadata', 'annotations', 'helm.sh/hook') === '',
  );
  const groups = groupBy(installed, ({ object: { apiVersion, kind, metadata } }) =>
    [parseApiVersion(apiVersion).group, kind, metadata.namespace, metadata.name].join('/'),
  );
  const outlines = new ChartOutlines(run.chart);
  return [...groups.values()].flatMap(([first, second]) => {
    if (first === undefined || second?.written === undefined) return [];
    const {
      apiVersion,
      kind,
      metadata: { namespace, name = '' },
    } = second.object;
    const file = realPathOf(second.written.file);
    const { text, firstLine } = second.written.document;
    const line = findFieldLine(text, firstLine, ['metadata', 'name']) ?? firstLine;
    const at = outlines.findLine({
      written: { ...second.written, file },
      line,
      problem: undefined,
    })?.line;
    const warning: Diagnostic = {
      file,
      severity: 'warning',
      code: 'duplicate-object',
      message: `${kind} ${name} is also rendered by ${first.source}`,
      hint: 'rename or remove one of them',
      object: { apiVersion, kind, namespace, name },
    };
    // A line of a helper would not show which template repeats the object.
    return atTemplate(warning, file, at?.template.file === file ? at : undefined, nameOf);
  });
}

export const findUnknownHooks = (
  { run, unknownHooks = [] }: ChartRendering,
  nameOf: Namer,
): Diagnostic[] =>
  [...new Set(unknownHooks)].map((hook) => {
    const hasHook = (text: string): boolean => text.includes('helm.sh/hook') && text.includes(hook);
    const template = readTemplates(run.chart).find(({ lines }) => lines.some(hasHook));
    const file = join(run.chart, 'Chart.yaml');
    const message = `Helm drops an object, because "${hook}" names a hook that it does not know`;
    return atTemplate(
      { file, severity: 'warning', code: 'no-effect', message },
      file,
      template?.at(template.lines.findIndex(hasHook) + 1),
      nameOf,
    );
  });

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
