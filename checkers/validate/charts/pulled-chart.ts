// Moves the findings in a downloaded (pulled) chart to the user's repository. The user cannot edit
// such a chart, so an error in its `templates/deployment.yaml` is reported at the HelmRelease,
// Application or kustomization that names the chart. A finding that is already in one of the user's
// files, such as at a value of the HelmRelease, stays there.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { findPaths } from '../../../client/diagnostics/problem.ts';
import { isInside } from '../../repository/files/root.ts';
import { isFile } from '../../repository/model/project-format.ts';
import type { Provenance } from '../deployed/provenance.ts';
import type { SelectedFiles } from '../deployed/selected-files.ts';
import { withFact, type FoundDiagnostic } from '../findings/facts.ts';
import type { Input } from '../input.ts';
import type { ChartCase } from './chart-case.ts';

interface PlacementDeps {
  readonly provenance: Provenance;
  readonly selected: SelectedFiles;
}

/**
 * Matches the path of the field that names the chart: `spec.chartRef` or `spec.chart.spec.chart` in
 * a HelmRelease, and `spec.source.chart` or `spec.sources.0.chart` in an Application.
 */
const chartField = /^spec\.(?:chartRef|chart\.spec\.chart|sources?\.(?:\d+\.)?chart)$/;

/**
 * Returns the file that installs a chart: the kustomization with `helmCharts`, or else the file of
 * the `owner`, which is the HelmRelease or the Application.
 */
export const declaringFileOf = (
  { owner, tree }: Pick<ChartCase, 'owner' | 'tree'>,
  { provenance }: PlacementDeps,
): string => tree?.top.file ?? (owner === undefined ? '.' : provenance.fileOf(owner));

/** Wraps the input for a part of a pulled chart's output, so that its findings are moved. */
export function placeInRepository(input: Input, chartCase: ChartCase, deps: PlacementDeps): Input {
  const { run, owner, tree } = chartCase;
  const declaringFile = deps.selected.nameOf(declaringFileOf(chartCase, deps));
  const moveToRepository = (diagnostic: Diagnostic): FoundDiagnostic => {
    const { file, severity, code, message, hint, object, field } = diagnostic;
    const isInUserFile = !isInside(run.chart, file) && isFile(file);
    // `through` names the template that has printed the faulty value. It is removed, because the
    // templates of a pulled chart are not among the user's files.
    if (isInUserFile) return { ...diagnostic, through: undefined };
    const { facts } = withFact(diagnostic, 'in-pulled-chart');
    const mistake = { code, message, hint, facts };
    // The finding for an entry of `helmCharts`, which has a `tree`, names the kustomization without
    // a line. That holds even if an `owner` deploys the kustomization.
    if (owner === undefined || tree !== undefined)
      return { ...mistake, file: declaringFile, severity, object, field };
    const [chartFieldPath = ['spec']] = findPaths(owner['spec'], ['spec'], (_, path) =>
      chartField.test(path.join('.')),
    );
    return {
      ...deps.provenance.place(owner, chartFieldPath, mistake),
      severity,
      ...(object && { object, field }),
    };
  };
  return {
    ...input,
    name: declaringFile,
    place: async (checked, catalog) => {
      const result = (await input.place?.(checked, catalog)) ?? checked;
      return { ...result, diagnostics: result.diagnostics.map(moveToRepository) };
    },
  };
}
