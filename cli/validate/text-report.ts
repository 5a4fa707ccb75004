// The report of `frontdesk validate` as text: the diagnostics, what was not checked, and the verdict.
import type {
  ValidateOptions,
  ValidateReport,
  UncheckedFile,
  Diagnostic,
} from '../../checkers/validate/types.ts';
import { renderDiagnostic } from '../../client/diagnostics/render.ts';
import { listWords } from '../../client/diagnostics/wording.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { Screen } from '../output/screen.ts';
import { countDeliveries, listFirst, summarizeNotRendered } from './not-rendered.ts';

export function formatText(
  report: ValidateReport,
  options: ValidateOptions,
  screen: Screen,
): string {
  const { diagnostics, counts, errors } = report;
  const sections = [
    formatMissingSchemas(diagnostics.filter(onlyLacksSchema), screen),
    ...diagnostics.filter((it) => !onlyLacksSchema(it)).map((it) => formatFinding(it, screen)),
    formatNotChecked(report, options),
    counts.objects === 0 && errors.length > 0 ? '' : formatVerdict(report),
  ];
  return sections.filter((section) => section !== '').join('\n');
}

export const formatFinding = (diagnostic: Diagnostic, screen?: Screen): string =>
  renderDiagnostic(diagnostic, { ...screen, showsCode: true });

/** A hint names a kind that is spelled almost the same, so that warning may be a mistake. */
const onlyLacksSchema = ({ code, hint }: Diagnostic): boolean =>
  code === 'missing-schema' && hint === undefined;

/** A repository may have dozens of kinds without a schema, whose warnings would bury the others. */
function formatMissingSchemas(warnings: readonly Diagnostic[], screen: Screen): string {
  const [first] = warnings;
  if (first === undefined) return '';
  const kinds = [...new Set(warnings.map(({ object }) => object?.kind))].sort().join(', ');
  const message =
    warnings.length === 1
      ? first.message
      : `no schema for these kinds, so only their metadata is checked: ${kinds}`;
  const hint = 'set schemaLocation to ecosystem, or name the CRDs in crds';
  return formatFinding(
    { ...first, message, hint, excerpt: undefined, roots: undefined, cases: undefined },
    screen,
  );
}

const describeCount = (
  count: number,
  noun: string,
  describe: (things: string) => string,
): string[] => (count === 0 ? [] : [describe(pluralize(count, noun))]);

export const summarizeTemplates = (
  { unrenderedTemplates: files = [] }: ValidateReport,
  { allTemplates = false }: ValidateOptions,
): string[] =>
  describeCount(
    files.length,
    'template',
    (it) =>
      `${it} without output (${listFirst(files)}); use ${allTemplates ? '' : '--all-templates, or '}values in ci/`,
  );

export const summarizeUnusedFiles = ({
  excusedFiles = [],
  unlistedFiles = [],
  unusedValuesFiles = [],
}: ValidateReport): string[] => [
  ...[...Map.groupBy(excusedFiles, (it) => it.delivery)].map(
    ([delivery, all]) =>
      `missing fields that ${delivery} may add to ${listFirst(all.map((it) => it.file))}`,
  ),
  ...describeCount(
    unlistedFiles.length,
    'file',
    (it) => `the use of ${it} that no kustomization lists: ${listFirst(unlistedFiles)}`,
  ),
  ...describeCount(
    unusedValuesFiles.length,
    'values file',
    (it) => `${it} that nothing uses (${listFirst(unusedValuesFiles)}); use --each-values`,
  ),
];

export const uncheckedParts: Readonly<Record<UncheckedFile['cause'], string>> = {
  template: 'preprocessed templates',
  placeholder: 'preprocessed values',
  accepted: 'objects that cannot be read or built until an accepted finding is fixed',
};

export const summarizeUncheckedFiles = ({ uncheckedFiles = [] }: ValidateReport): string[] =>
  [...Map.groupBy(uncheckedFiles, (it) => it.cause)].map(
    ([cause, all]) => `${uncheckedParts[cause]}, in ${listFirst(all.map((it) => it.file))}`,
  );

export const summarizeBaseline = ({ accepted = [] }: Pick<ValidateReport, 'accepted'>): string[] =>
  describeCount(accepted.length, 'finding', (it) => `${it} accepted by the baseline`);

function formatNotChecked(report: ValidateReport, options: ValidateOptions): string {
  const { counts, partialSchemas = [] } = report;
  const unchecked = [
    describeCount(
      counts.objectsWithoutSchema,
      'object',
      (it) => `the content of ${it} without a schema; use --schema-location ecosystem or --crds`,
    ),
    describeCount(
      counts.incompleteObjects,
      'object',
      (it) => `missing fields in ${it} of patches, components or roots that were not built`,
    ),
    summarizeNotRendered(report, options),
    summarizeTemplates(report, options),
    summarizeUnusedFiles(report),
    summarizeUncheckedFiles(report),
    describeCount(
      partialSchemas.length,
      'values schema',
      (it) => `the remote parts of ${it} (${listFirst(partialSchemas)}); use try --download`,
    ),
    describeCount(counts.chartTemplates, 'chart template', (it) => it),
    describeCount(counts.unknownValues, 'value', (it) => `${it} with \${NAME} or ENC[...]`),
    describeCount(counts.skippedObjects, 'skipped object', (it) => it),
    describeCount(counts.excludedFiles ?? 0, 'excluded file', (it) => it),
    describeCount(counts.otherFiles, 'file', (it) => `${it} without Kubernetes objects`),
  ].flat();
  const lines = unchecked.map((it) => `  ${printable(it)}\n`).join('');
  return lines && `Not checked:\n${lines}`;
}

/** Counts the parts that may have errors which the run could not find. */
function countUnchecked(report: ValidateReport): string[] {
  const { counts, notRendered = [], unrenderedTemplates = [] } = report;
  const { uncheckedFiles = [], unusedValuesFiles = [] } = report;
  const chartCount = notRendered.filter(({ type }) => type === 'chart').length;
  const files = new Set([...uncheckedFiles.map(({ file }) => file), ...unusedValuesFiles]);
  const amounts: readonly (readonly [number, string, string?])[] = [
    [counts.unbuiltKustomizations ?? 0, 'kustomization'],
    [chartCount, 'chart'],
    [notRendered.length - chartCount, 'delivery', 'deliveries'],
    [unrenderedTemplates.length + counts.chartTemplates, 'template'],
    [files.size, 'file'],
    [report.partialSchemas?.length ?? 0, 'values schema'],
    [counts.objectsWithoutSchema, 'object without a schema', 'objects without a schema'],
    [counts.incompleteObjects, 'partial object'],
    [counts.skippedObjects, 'skipped object'],
    [counts.unknownValues, 'value'],
  ];
  return amounts
    .filter(([count]) => count > 0)
    .map(([count, noun, plural]) => pluralize(count, noun, plural));
}

function formatVerdict(report: ValidateReport): string {
  const { diagnostics, counts, kubernetesVersion, errors: failures } = report;
  const errors = diagnostics.filter(({ severity }) => severity === 'error').length;
  const warnings = diagnostics.length - errors;
  const sources = [
    counts.kustomizations > 0 && pluralize(counts.kustomizations, 'kustomization'),
    counts.charts !== undefined && pluralize(counts.charts, 'chart'),
    counts.deliveries !== undefined && countDeliveries(counts.deliveries),
  ].filter((it) => it !== false);
  const source = sources.length === 0 ? '' : `, from ${listWords(sources, 'and')}`;
  const objects = pluralize(counts.objects, 'object') + source;
  const verdict =
    errors === 0
      ? `No errors in ${objects}`
      : `${pluralize(errors, 'error')} in ${counts.invalidObjects} of ${objects}`;
  const warningSuffix = warnings === 0 ? '' : `, and ${pluralize(warnings, 'warning')}`;
  const accepted = [
    counts.ignoredDiagnostics > 0 && `${counts.ignoredDiagnostics} ignored`,
    counts.acceptedDiagnostics !== undefined &&
      `${counts.acceptedDiagnostics} accepted by the baseline`,
  ].filter((it) => it !== false);
  const acceptedSuffix = accepted.length === 0 ? '' : ` (${accepted.join(', ')})`;
  const incompleteSuffix = failures.length === 0 ? '' : ', but the check is incomplete';
  // "No errors" must not read as a verdict on the parts that were not checked.
  const unchecked = errors === 0 ? countUnchecked(report) : [];
  const uncheckedSuffix =
    unchecked.length === 0 ? '' : `; not fully checked: ${unchecked.join(', ')}`;
  return `${verdict}${warningSuffix}${acceptedSuffix}, for Kubernetes ${kubernetesVersion}${incompleteSuffix}${uncheckedSuffix}\n`;
}
