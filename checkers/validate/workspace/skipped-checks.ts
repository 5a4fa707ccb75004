// Lists the checks that were skipped for an editor's open file, with one message for each, such as
// "the chart is not rendered while this file is unsaved". The command prints such gaps under "Not
// checked". An editor needs them too, because a file without diagnostics looks correct.
//
// In the messages, a "delivery" is a Flux or Argo CD object with what it applies, and a "root" is a
// kustomization that no other includes.
import { dirname, resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { resolveKind } from '../../../client/diagnostics/resolve-kind.js';
import { isInside } from '../../repository/files/root.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import type { FileRole } from '../file-roles.js';
import type { Input } from '../input.js';
import type { ValidateReport, UncheckedFile } from '../types.js';

interface CheckedFile {
  /** The real path. */
  readonly file: string;
  readonly role: FileRole;
  readonly inputs: Inputs;
  readonly report: ValidateReport;
  readonly sources: SourceFiles;
  readonly catalog: KindCatalog;
  readonly isUnsaved: boolean;
  /** Whether the user trusts the editor's workspace. Otherwise Helm and kustomize do not run. */
  readonly isTrusted: boolean;
}

const messagesByCause: Readonly<Record<UncheckedFile['cause'], string>> = {
  template: 'documents with template syntax are not checked, because this file is preprocessed',
  placeholder: 'values with a placeholder are not checked, because this file is preprocessed',
  accepted: 'this file is not fully checked, because of a finding that the baseline accepts',
};

export function listSkippedChecks(checked: CheckedFile): string[] {
  if (checked.inputs.isExcluded(checked.file) || hasErrorThatStopsBuild(checked)) return [];
  const { uncheckedFiles = [] } = checked.report;
  return [
    ...uncheckedFiles
      .filter((it) => it.file === checked.file)
      .map((it) => messagesByCause[it.cause]),
    ...listSkippedRenderings(checked),
    ...listMissingSchemas(checked),
  ];
}

/** Names the file's kinds that have no schema, unless a `missing-schema` warning already does. */
function listMissingSchemas({ file, report, sources, catalog }: CheckedFile): string[] {
  if (report.counts.objectsWithoutSchema === 0) return [];
  const hasWarning = (kind: string): boolean =>
    report.diagnostics.some(
      (it) => it.file === file && it.code === 'missing-schema' && it.object?.kind === kind,
    );
  const kinds = new Set<string>();
  for (const { value } of sources.objectsOf(file)) {
    if (!isJsonObject(value)) continue;
    const name = { apiVersion: getString(value, 'apiVersion'), kind: getString(value, 'kind') };
    if (name.apiVersion === '' || name.kind === '' || hasWarning(name.kind)) continue;
    if (resolveKind(name, value, catalog, 'complete').type === 'no-schema') kinds.add(name.kind);
  }
  return [...kinds].map(
    (kind) =>
      `${kind} has no schema, so only its metadata is checked; set crds or schemaLocation in .frontdesk.yaml`,
  );
}

/**
 * Returns the report's reasons why the file or its chart was not rendered. If the report has none,
 * as when the editor has not tried to render, `findSkippedCheck` works out what was skipped.
 */
function listSkippedRenderings(checked: CheckedFile): string[] {
  const { file, report } = checked;
  const notRendered = (report.notRendered ?? [])
    .filter((it) => resolve(it.file) === file || isInChart(file, it.file))
    .map(({ name, reason }) => `${name} is not rendered, because ${reason}`);
  if (notRendered.length > 0) return notRendered;
  const skipped = findSkippedCheck(checked);
  return skipped === undefined ? [] : [skipped + describeReason(checked)];
}

/**
 * Whether the file has an error, and a `not-built` warning already says that a build was skipped. A
 * further message would only repeat that warning.
 */
const hasErrorThatStopsBuild = ({ file, report: { diagnostics } }: CheckedFile): boolean =>
  diagnostics.some(({ code }) => code === 'not-built') &&
  diagnostics.some((it) => it.file === file && it.severity === 'error');

/** Whether `chartFile` is a Chart.yaml, and `file` is in its directory or below. */
const isInChart = (file: string, chartFile: string): boolean =>
  chartFile.endsWith('Chart.yaml') && isInside(dirname(chartFile), file);

/**
 * Returns the first half of a message, for only the broadest check that was skipped. If a chart is
 * not rendered, for example, the user need not be told that its template is not checked either.
 */
function findSkippedCheck({
  file,
  role,
  inputs,
  report,
  isUnsaved,
  isTrusted,
}: CheckedFile): string | undefined {
  // Helm and kustomize read the disk, so they do not run for unsaved text.
  const isWithoutPrograms = isUnsaved || !isTrusted;
  const isPartOfChart =
    role === 'chart-template' || role === 'chart-values' || file.endsWith('Chart.yaml');
  if (isPartOfChart && isWithoutPrograms) return 'the chart is not rendered';
  if (report.unrenderedTemplates?.includes(file) === true) return 'this template is not checked';
  if (inputs.unusedValuesFiles.includes(file)) return 'these values are not checked';
  // These are the file's roles in kustomizations whose build the editor has put off. A resource is
  // still checked as it is written, but a patch or a generator's data means little without the
  // build.
  const unbuiltRoles = inputs.trees.listPostponedRoles(file);
  if (unbuiltRoles.some((it) => it !== 'resource')) return 'the kustomization is not built';
  // `releases` has the files that define a Flux HelmRelease.
  const isDelivery = inputs.repositories.some(
    ({ gitOps }) => gitOps.deliveries.has(file) || gitOps.releases.has(file),
  );
  if (isDelivery && isWithoutPrograms) return 'the delivery is not rendered';
  // An error in a value is not reported if a patch that was not applied may replace that value.
  const hidesErrors = inputs.all.some(
    (it) => it.name === file && it.hasOverriddenErrors?.() === true,
  );
  if (findIncompleteInput(file, inputs) !== undefined)
    return `missing fields ${hidesErrors ? 'and errors in overridden values ' : ''}are not reported`;
  if (hidesErrors && unbuiltRoles.length > 0) return 'errors in overridden values are not reported';
  // `unknownValues` counts the values that have a Flux variable, or that SOPS has encrypted.
  if (report.counts.unknownValues > 0 && (isWithoutPrograms || hasUnrenderedDelivery(file, inputs)))
    return 'values with ${NAME} or ENC[...] are not checked';
  return undefined;
}

/**
 * Whether the file is below the `path` of a delivery that was not rendered, so that `${NAME}` has
 * no value. `includesRoot: false` leaves out deliveries with `path: ./`, below which every file
 * lies.
 */
const hasUnrenderedDelivery = (file: string, { repositories, deployed }: Inputs): boolean =>
  repositories.some(
    ({ gitOps }) => gitOps.listFilesNaming(file, { includesRoot: false }).length > 0,
  ) && !deployed.some((it) => it.hasRendered(file));

/**
 * Returns the file's input if its objects may lack fields that an unapplied patch would add.
 * `hasOnlyCompleteObjects` tells if no patch turned out to target any of them.
 */
const findIncompleteInput = (file: string, { all }: Inputs): Input | undefined =>
  all.find(
    (it) => it.name === file && it.role === 'incomplete' && it.hasOnlyCompleteObjects?.() !== true,
  );

/** Returns the end of the message, which says why the check was skipped. */
function describeReason({ file, inputs, report, isUnsaved, isTrusted }: CheckedFile): string {
  if (!isTrusted) return ', because the workspace is not trusted';
  if (isUnsaved) return ' while this file is unsaved';
  if (inputs.trees.listPostponedRoles(file).length > 0)
    return ' while a file of its root is unsaved';
  if (inputs.unusedValuesFiles.includes(file)) return ', because the setting eachValues omits them';
  if (report.unrenderedTemplates?.includes(file) === true) return ', because no case enables it';
  const reason = findIncompleteInput(file, inputs)?.incompleteReason;
  return `, because ${reason ?? 'the delivery of this file is not rendered'}`;
}
