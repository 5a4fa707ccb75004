// The report of `frontdesk validate` in the formats that programs read.
import { formatJUnit, type JUnitCase } from '../../checkers/junit.ts';
import { causesFailure, describeObject, type FailOptions } from '../../checkers/report.ts';
import {
  findRepositoryRoot,
  isInside,
  portablePath,
} from '../../checkers/repository/files/root.ts';
import { stdinName } from '../../checkers/validate/input.ts';
import type { Diagnostic, ValidateOptions, ValidateReport } from '../../checkers/validate/types.ts';
import { diagnosticCodes, type CodeDescription } from '../../client/diagnostics/codes.ts';
import { describeDiagnostic, renderShort } from '../../client/diagnostics/render.ts';
import { append } from '../../runtime/collections/collections.ts';
import type { Annotation } from '../output/annotation.ts';
import { formatJson } from '../output/checker-report.ts';
import { defuseCommands, formatAnnotation } from '../output/github.ts';
import { formatSarifLog, type RuleTexts } from '../output/sarif.ts';
import { plainScreen } from '../output/screen.ts';
import { summarizeNotRendered } from './not-rendered.ts';
import {
  formatFinding,
  formatText,
  summarizeBaseline,
  summarizeTemplates,
  summarizeUncheckedFiles,
  summarizeUnusedFiles,
  uncheckedParts,
} from './text-report.ts';

type Format = (report: ValidateReport, options: ValidateOptions) => string;

const descriptions: Readonly<Record<string, CodeDescription>> = diagnosticCodes;

/** Describes `run-failed`, which stands for the report's `errors` and is not in the catalog. */
const runFailed: CodeDescription = {
  summary: 'An input could not be checked.',
  fix: 'Correct the cause that the message names, and run `frontdesk validate` again.',
};

function describeCode(code: string): RuleTexts {
  const { summary, fix } = descriptions[code] ?? runFailed;
  return { summary, help: fix };
}

export const formats: Readonly<Record<'short' | 'json' | 'junit' | 'sarif' | 'github', Format>> = {
  short: ({ diagnostics }) => defuseCommands(diagnostics.map(renderShort).join('')),
  json: formatJson,
  junit: (report, options) =>
    formatJUnit('frontdesk validate', [{ name: 'validate', cases: listCases(report, options) }]),
  sarif: (report, options) =>
    formatSarifLog(
      [...listAnnotations(report), ...listSuppressed(report)],
      describeCode,
      [
        ...summarizeNotRendered(report, options),
        ...summarizeTemplates(report, options),
        ...summarizeUnusedFiles(report),
        ...summarizeUncheckedFiles(report),
      ].map((it) => `Not checked: ${it}`),
    ),
  github: (report, options) =>
    defuseCommands(formatText(report, options, plainScreen)) +
    listAnnotations(report)
      .map((it) => formatAnnotation('validate', it))
      .join(''),
};

const listSuppressed = ({ accepted = [] }: ValidateReport): Annotation[] =>
  listAnnotations({ diagnostics: accepted, errors: [] }).map((it) => ({
    ...it,
    isSuppressed: true,
  }));

function listAnnotations({
  diagnostics,
  errors,
}: Pick<ValidateReport, 'diagnostics' | 'errors'>): Annotation[] {
  const root = findRepositoryRoot('.') ?? '.';
  const failures = errors.map((message): Annotation => ({
    rule: 'run-failed',
    severity: 'error',
    message,
    subject: describeObject(undefined),
    source: undefined,
  }));
  const findings = diagnostics.map((diagnostic): Annotation => {
    const { file, range, code, severity, object } = diagnostic;
    // GitHub can only show a file of the repository, so the message names any other.
    const isShown = file !== stdinName && isInside(root, file);
    return {
      rule: code,
      severity,
      message: (isShown ? '' : `${file}:${range?.line ?? 1}: `) + describeDiagnostic(diagnostic),
      subject: describeObject(object),
      source: isShown ? { file: portablePath(root, file), ...range } : undefined,
    };
  });
  return [...failures, ...findings];
}

/** Each file is a test case. */
function listCases(
  {
    files,
    diagnostics,
    errors,
    accepted = [],
    uncheckedFiles = [],
    notRendered = [],
    unrenderedTemplates = [],
    unlistedFiles = [],
    unusedValuesFiles = [],
  }: ValidateReport,
  options: FailOptions,
): JUnitCase[] {
  const byFile = new Map<string, Diagnostic[]>(files.map((file) => [file, []]));
  for (const diagnostic of diagnostics) append(byFile, diagnostic.file, diagnostic);
  const unlisted = new Set(unlistedFiles);
  const cases = [...byFile].map(([name, found]): JUnitCase => {
    const details = found.map((it) => formatFinding(it)).join('\n');
    const failure = found.find(({ severity }) => causesFailure(severity, options));
    const note = unlisted.has(name) ? 'No kustomization lists this file.\n' : '';
    return failure === undefined
      ? { name, output: details + note }
      : { name, output: note, outcome: { type: 'failure', message: failure.message, details } };
  });
  return [
    ...cases,
    ...summarizeBaseline({ accepted }).map((it) => ({ name: 'baseline', output: `${it}\n` })),
    ...uncheckedFiles.map(({ file, cause }): JUnitCase => ({
      name: file,
      outcome: { type: 'skipped', message: `not checked: ${uncheckedParts[cause]}` },
    })),
    ...notRendered.map(({ name, reason }): JUnitCase => ({
      name,
      outcome: { type: 'skipped', message: `not rendered, because ${reason}` },
    })),
    ...unrenderedTemplates.map((name): JUnitCase => ({
      name,
      outcome: { type: 'skipped', message: 'no case renders an object from it' },
    })),
    ...unusedValuesFiles.map((name): JUnitCase => ({
      name,
      outcome: { type: 'skipped', message: 'nothing uses these values; use --each-values' },
    })),
    ...errors.map((message): JUnitCase => ({
      name: 'inputs',
      outcome: { type: 'error', message },
    })),
  ];
}
