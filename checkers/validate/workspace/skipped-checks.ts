// Lists the checks that were skipped for an editor's open file, with one message for each, such as
// "the chart is not rendered while this file is unsaved". The command prints such gaps under "Not
// checked". An editor needs them too, because a file without diagnostics looks correct.
import { dirname, resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { resolveKind } from '../../../client/diagnostics/resolve-kind.ts';
import { isInside } from '../../repository/files/root.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import type { Inputs } from '../collect-inputs.ts';
import type { FileRole } from '../file-roles.ts';
import type { ValidateReport, UncheckedFile } from '../types.ts';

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

interface SkippedCheck {
  /** The start of the message, such as "the chart is not rendered". */
  readonly check: string;
  /** The end of the message with its separator, such as " while this file is unsaved". */
  readonly reason: string;
}

const messagesByCause: Readonly<Record<UncheckedFile['cause'], string>> = {
  template: 'documents with template syntax are not checked, because this file is preprocessed',
  placeholder: 'values with a placeholder are not checked, because this file is preprocessed',
  accepted: 'this file is not fully checked, because of a finding that the baseline accepts',
};

export function listSkippedChecks(checked: CheckedFile): string[] {
  if (checked.inputs.isExcluded(checked.file) || hasErrorAndSkippedBuild(checked)) return [];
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
  return skipped === undefined ? [] : [skipped.check + skipped.reason];
}

/**
 * Whether the file has an error, and the report has a `not-built` warning for any file. No skipped
 * check is listed then, not even one that is unrelated to the build, such as a missing schema.
 */
const hasErrorAndSkippedBuild = ({ file, report: { diagnostics } }: CheckedFile): boolean =>
  diagnostics.some(({ code }) => code === 'not-built') &&
  diagnostics.some((it) => it.file === file && it.severity === 'error');

/** Whether `chartFile` is a Chart.yaml, and `file` is in its directory or below. */
const isInChart = (file: string, chartFile: string): boolean =>
  chartFile.endsWith('Chart.yaml') && isInside(dirname(chartFile), file);

/**
 * Returns only the broadest check that was skipped. If a chart is not rendered, for example, the
 * user need not be told that its template is not checked either.
 */
function findSkippedCheck(checked: CheckedFile): SkippedCheck | undefined {
  const { file, role, inputs, report } = checked;
  const noProgramsReason = explainNoPrograms(checked);
  // These are the file's roles in kustomizations whose build the editor has put off.
  const unbuiltRoles = inputs.trees.listPostponedRoles(file);
  const unbuiltReason = noProgramsReason ?? ' while a file of its root is unsaved';
  // A reason that lies in the editor's state takes precedence over any other.
  const editorReason = unbuiltRoles.length > 0 ? unbuiltReason : noProgramsReason;
  const because = (cause: string): string => editorReason ?? `, because ${cause}`;

  const isPartOfChart =
    role === 'chart-template' || role === 'chart-values' || file.endsWith('Chart.yaml');
  if (isPartOfChart && noProgramsReason !== undefined)
    return { check: 'the chart is not rendered', reason: noProgramsReason };
  if (report.unrenderedTemplates?.includes(file) === true)
    return { check: 'this template is not checked', reason: because('no case enables it') };
  if (inputs.leftOut.unusedValuesFiles.includes(file))
    return {
      check: 'these values are not checked',
      reason: because('the setting eachValues omits them'),
    };
  // A resource is still checked as written, but a patch or a generator's data needs the build.
  if (unbuiltRoles.some((it) => it !== 'resource'))
    return { check: 'the kustomization is not built', reason: unbuiltReason };
  // `releases` has the files that define a Flux HelmRelease.
  const isDelivery = inputs.repositories.some(
    ({ gitOps }) => gitOps.deliveries.has(file) || gitOps.releases.has(file),
  );
  if (isDelivery && noProgramsReason !== undefined)
    return { check: 'the delivery is not rendered', reason: noProgramsReason };

  const ownInputs = inputs.all.filter((it) => it.name === file);
  // An error in a value is not reported if a patch that was not applied may replace that value.
  const hidesErrors = ownInputs.some((it) => it.hasOverriddenErrors?.() === true);
  // An `incomplete` file was checked for missing fields after all if no patch targets its objects.
  const incomplete = ownInputs.find(
    (it) => it.role === 'incomplete' && it.hasOnlyCompleteObjects?.() !== true,
  );
  if (incomplete !== undefined)
    return {
      check: `missing fields ${hidesErrors ? 'and errors in overridden values ' : ''}are not reported`,
      reason: because(incomplete.incompleteReason ?? unrenderedDelivery),
    };
  if (hidesErrors && unbuiltRoles.length > 0)
    return { check: 'errors in overridden values are not reported', reason: unbuiltReason };
  // `unknownValues` counts the values that have a Flux variable, or that SOPS has encrypted.
  if (
    report.counts.unknownValues > 0 &&
    (noProgramsReason !== undefined || hasUnrenderedDelivery(file, inputs))
  )
    return {
      check: 'values with ${NAME} or ENC[...] are not checked',
      reason: because(unrenderedDelivery),
    };
  return undefined;
}

const unrenderedDelivery = 'the delivery of this file is not rendered';

/** Returns why Helm and kustomize may not run. They read the disk, so they cannot see unsaved text. */
function explainNoPrograms({ isTrusted, isUnsaved }: CheckedFile): string | undefined {
  if (!isTrusted) return ', because the workspace is not trusted';
  return isUnsaved ? ' while this file is unsaved' : undefined;
}

/**
 * Whether the file is below the `path` of an unrendered delivery, so that `${NAME}` has no value.
 * `includesRoot: false` leaves out deliveries with `path: ./`, which would match every file.
 */
const hasUnrenderedDelivery = (file: string, { repositories, deployed }: Inputs): boolean =>
  repositories.some(
    ({ gitOps }) => gitOps.listFilesNaming(file, { includesRoot: false }).length > 0,
  ) && !deployed.some((it) => it.hasRendered(file));
