// Lists the checks that were skipped for an open file. The command prints them under "Not checked".
// An editor needs a message for each, because a file without diagnostics looks correct.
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
  readonly isTrusted: boolean;
}

const messages: Readonly<Record<UncheckedFile['cause'], string>> = {
  template: 'documents with template syntax are not checked, because this file is preprocessed',
  placeholder: 'values with a placeholder are not checked, because this file is preprocessed',
  accepted: 'this file is not fully checked, because of a finding that the baseline accepts',
};

/** Returns messages such as `the chart is not rendered while this file is unsaved`. */
export function listSkippedChecks(checked: CheckedFile): string[] {
  if (checked.inputs.isExcluded(checked.file) || isMarkedAlready(checked)) return [];
  const { uncheckedFiles = [] } = checked.report;
  return [
    ...uncheckedFiles.filter((it) => it.file === checked.file).map((it) => messages[it.cause]),
    ...listSkippedRenderings(checked),
    ...listMissingSchemas(checked),
  ];
}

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

function listSkippedRenderings(checked: CheckedFile): string[] {
  const { file, report } = checked;
  const notRendered = (report.notRendered ?? [])
    .filter((it) => resolve(it.file) === file || isInChart(file, it.file))
    .map(({ name, reason }) => `${name} is not rendered, because ${reason}`);
  if (notRendered.length > 0) return notRendered;
  const skipped = findSkippedCheck(checked);
  return skipped === undefined ? [] : [skipped + explain(checked)];
}

/**
 * Whether the file has an error and its root a `not-built` warning, so a further note adds nothing.
 */
const isMarkedAlready = ({ file, report: { diagnostics } }: CheckedFile): boolean =>
  diagnostics.some(({ code }) => code === 'not-built') &&
  diagnostics.some((it) => it.file === file && it.severity === 'error');

const isInChart = (file: string, chartFile: string): boolean =>
  chartFile.endsWith('Chart.yaml') && isInside(dirname(chartFile), file);

/** Returns the broadest check that was skipped, because the narrower ones follow from it. */
function findSkippedCheck({
  file,
  role,
  inputs,
  report,
  isUnsaved,
  isTrusted,
}: CheckedFile): string | undefined {
  const isWithoutPrograms = isUnsaved || !isTrusted;
  const isOfChart = role === 'chart-template' || role === 'chart-values' || isInChart(file, file);
  if (isOfChart && isWithoutPrograms) return 'the chart is not rendered';
  if (report.unrenderedTemplates?.includes(file) === true) return 'this template is not checked';
  if (inputs.unusedValuesFiles.includes(file)) return 'these values are not checked';
  if (inputs.trees.listPostponedRoles(file).some((it) => it !== 'resource'))
    return 'the kustomization is not built';
  const isDelivery = inputs.repositories.some(
    ({ gitOps }) => gitOps.deliveries.has(file) || gitOps.releases.has(file),
  );
  if (isDelivery && isWithoutPrograms) return 'the delivery is not rendered';
  const hidesErrors = inputs.all.some(
    (it) => it.name === file && it.hasOverriddenErrors?.() === true,
  );
  if (findIncomplete(file, inputs) !== undefined)
    return `missing fields ${hidesErrors ? 'and errors in overridden values ' : ''}are not reported`;
  if (hidesErrors && inputs.trees.listPostponedRoles(file).length > 0)
    return 'errors in overridden values are not reported';
  if (report.counts.unknownValues > 0 && (isWithoutPrograms || lacksDelivery(file, inputs)))
    return 'values with ${NAME} or ENC[...] are not checked';
  return undefined;
}

/** Whether a delivery names the file, but has not been rendered to give its variables their values. */
const lacksDelivery = (file: string, { repositories, deployed }: Inputs): boolean =>
  repositories.some(
    ({ gitOps }) => gitOps.listFilesNaming(file, { includesRoot: false }).length > 0,
  ) && !deployed.some((it) => it.hasRendered(file));

const findIncomplete = (file: string, { all }: Inputs): Input | undefined =>
  all.find(
    (it) => it.name === file && it.role === 'incomplete' && it.hasOnlyCompleteObjects?.() !== true,
  );

/** Returns the end of the message, which says why the check was skipped. */
function explain({ file, inputs, report, isUnsaved, isTrusted }: CheckedFile): string {
  if (!isTrusted) return ', because the workspace is not trusted';
  if (isUnsaved) return ' while this file is unsaved';
  if (inputs.trees.listPostponedRoles(file).length > 0)
    return ' while a file of its root is unsaved';
  if (inputs.unusedValuesFiles.includes(file)) return ', because the setting eachValues omits them';
  if (report.unrenderedTemplates?.includes(file) === true) return ', because no case enables it';
  const reason = findIncomplete(file, inputs)?.incompleteReason;
  return `, because ${reason ?? 'the delivery of this file is not rendered'}`;
}
