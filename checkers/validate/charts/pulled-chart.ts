// The user cannot edit a downloaded chart. So a mistake in its files is reported at the
// HelmRelease, Application or kustomization that names the chart.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { findPaths } from '../../../client/diagnostics/problem.js';
import { isInside } from '../../repository/files/root.js';
import { isFile } from '../../repository/model/project-format.js';
import type { Provenance } from '../deployed/provenance.js';
import type { SelectedFiles } from '../deployed/selected-files.js';
import { withFact, type FoundDiagnostic } from '../findings/facts.js';
import type { Input } from '../input.js';
import type { ChartCase } from './chart-case.js';

interface PlacementDeps {
  readonly provenance: Provenance;
  readonly selected: SelectedFiles;
}

export const declaringFileOf = (
  { owner, tree }: Pick<ChartCase, 'owner' | 'tree'>,
  { provenance }: PlacementDeps,
): string => tree?.top.file ?? (owner === undefined ? '.' : provenance.fileOf(owner));

export function placeInRepository(input: Input, chartCase: ChartCase, deps: PlacementDeps): Input {
  const { run, owner, tree } = chartCase;
  const name = deps.selected.nameOf(declaringFileOf(chartCase, deps));
  const move = (diagnostic: Diagnostic): FoundDiagnostic => {
    const { file, severity, code, message, hint, object, field } = diagnostic;
    if (!isInside(run.chart, file) && isFile(file)) return { ...diagnostic, through: undefined };
    const { facts } = withFact(diagnostic, 'in-pulled-chart');
    const mistake = { code, message, hint, facts };
    if (owner === undefined || tree !== undefined)
      return { ...mistake, file: name, severity, object, field };
    const [path = ['spec']] = findPaths(owner['spec'], ['spec'], (_, it) =>
      chartField.test(it.join('.')),
    );
    return {
      ...deps.provenance.place(owner, path, mistake),
      severity,
      ...(object && { object, field }),
    };
  };
  return {
    ...input,
    name,
    place: async (found, catalog) => {
      const result = (await input.place?.(found, catalog)) ?? found;
      return { ...result, diagnostics: result.diagnostics.map(move) };
    },
  };
}

const chartField = /^spec\.(?:chartRef|chart\.spec\.chart|sources?\.(?:\d+\.)?chart)$/;
