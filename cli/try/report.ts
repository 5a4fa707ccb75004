// The text and JUnit forms of the report of `frontdesk try`.
import { formatJUnit, type JUnitCase, type JUnitSuite } from '../../checkers/junit.ts';
import {
  causesFailure,
  describeObject,
  pathOf,
  type FailOptions,
  type ObjectName,
} from '../../checkers/report.ts';
import { workloadNotReadyRule } from '../../checkers/try/rules/installation/statuses.ts';
import { objectAlreadyExists } from '../../checkers/try/rules/shared/absence-assumptions.ts';
import { failsRun } from '../../checkers/try/trial/verdict.ts';
import type {
  TryCommand,
  TryFinding,
  TryNote,
  TryReport,
  TryWorkload,
} from '../../checkers/try/types.ts';
import { append } from '../../runtime/collections/collections.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';
import { quoteArgument } from '../../runtime/shell/terminal-shell.ts';
import { renderDiagnostic } from '../../client/diagnostics/render.ts';
import { stdoutScreen } from '../output/screen.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import {
  formatCoverage,
  formatJson,
  formatNotes,
  formatSeverity,
  formatSource,
  joinSections,
} from '../output/checker-report.ts';
import { colorize } from '../output/colors.ts';

/** The names of one kind are cut off at this length, except for the first. */
const maxNamesLength = 60;

const widthOf = (texts: readonly string[]): number =>
  texts.reduce((width, { length }) => Math.max(width, length), 0);

function formatObjects(objects: readonly ObjectName[]): string[] {
  if (objects.length === 0) return ['Created no objects.'];
  const kinds = [...new Set(objects.map(({ kind }) => kind))].sort();
  const width = widthOf(kinds);
  const lines = kinds.map((kind) => {
    const names = objects.filter((object) => object.kind === kind).map(pathOf);
    let shown = 1;
    while (shown < names.length && names.slice(0, shown + 1).join(', ').length <= maxNamesLength)
      shown += 1;
    const more = shown < names.length ? ` and ${names.length - shown} more` : '';
    return `  ${kind.padEnd(width)}  ${names.slice(0, shown).join(', ')}${more}`;
  });
  return [`Created ${pluralize(objects.length, 'object')}:`, ...lines.map(printable)];
}

const isReadiness = ({ rule }: TryFinding): boolean => rule === workloadNotReadyRule.name;

/** A simulated Pod starts without its ConfigMap, so warnings qualify "ready". */
const isDoubtful = ({ ready, warnings }: TryWorkload): boolean => ready && warnings.length > 0;

const findReadinessError = (workload: TryWorkload, { findings }: TryReport) =>
  findings
    .filter(isReadiness)
    .find(({ object }) => describeObject(object) === describeObject(workload));

function formatMark(workload: TryWorkload, report: TryReport): string {
  if (workload.ready && !isDoubtful(workload)) return colorize('create', 'ok  ');
  const error = findReadinessError(workload, report);
  // A workload whose rollout is stuck is not ready, but has only a warning.
  if (workload.ready || error === undefined) return colorize('update', 'warn');
  return error.ignored ? colorize('quiet', 'skip') : colorize('delete', 'FAIL');
}

function formatWorkloads(report: TryReport): string[] {
  if (report.workloads.length === 0) return [];
  const width = widthOf(report.workloads.map(describeObject));
  const lines = report.workloads.map((workload) => {
    const { status, reasons, warnings } = workload;
    const label = describeObject(workload).padEnd(width);
    const doubt = isDoubtful(workload) ? `, with ${pluralize(warnings.length, 'warning')}` : '';
    const indent = ' '.repeat(10);
    return [
      `  ${formatMark(workload, report)}  ${label}  ${status}${doubt}`,
      ...reasons.map((reason) => indent + printable(reason)),
    ].join('\n');
  });
  return ['Workloads:', ...lines];
}

/**
 * Keeps the first of the findings or notes that have one cause, and adds the objects of the others to
 * its message. `kindOf` returns what else they must have in common. JSON and JUnit list them all.
 */
function foldRepeats<T extends TryFinding | TryNote>(
  items: readonly T[],
  kindOf: (item: T) => string,
): T[] {
  const byCause = new Map<string | T, T[]>();
  for (const item of items.filter(({ ignored }) => ignored !== true))
    append(byCause, item.group === undefined ? item : `${kindOf(item)} ${item.group}`, item);
  return [...byCause.values()].flatMap(([first, ...repeats]) => {
    if (first === undefined || repeats.length === 0) return first ?? [];
    const objects = [...new Set(repeats.map(({ object }) => describeObject(object)))].join(', ');
    const message = `${first.message} (and ${repeats.length} more with this cause, in ${objects})`;
    return { ...first, message };
  });
}

function formatFindings(findings: readonly TryFinding[]): string[] {
  const folded = foldRepeats(findings, ({ rule, phase = '' }) => `${rule} ${phase}`);
  const byObject = new Map<string, string[]>();
  for (const { object, severity, phase, rule, message, source } of folded) {
    const mark = `${formatSeverity(severity)}${phase === undefined ? '' : ` in ${phase}`}`;
    const text = `    ${mark}: ${printable(message)} [${rule}]`;
    append(byObject, describeObject(object), text + formatSource(source, '      '));
  }
  const lines = [...byObject].flatMap(([label, details]) => [`  ${printable(label)}`, ...details]);
  return lines.length === 0 ? [] : ['Findings:', ...lines];
}

/** An annotation, unlike --ignore, is not in front of the user who reads the report. */
function formatIgnored({ findings, notes }: TryReport): string[] {
  const lines = [...findings, ...notes.map((note) => ({ ...note, rule: note.assumption }))]
    .filter(({ ignoredByAnnotation }) => ignoredByAnnotation)
    .map(({ object, message, rule, source }) => {
      const text = printable(`${describeObject(object)}: ${message} [${rule}]`);
      return `  ${text}${formatSource(source, '    ')}`;
    });
  return lines.length === 0 ? [] : ['Ignored by an annotation:', ...lines];
}

/** With --only-new-findings, these do not fail the run. */
function formatOldFindings({ findings, notes }: TryReport): string[] {
  const old = findings.filter(({ inOldVersion }) => inOldVersion);
  const [, ...lines] = formatFindings(old.map((finding) => ({ ...finding, ignored: false })));
  const oldNotes = notes.filter(({ inOldVersion }) => inOldVersion);
  lines.push(...formatNotes(oldNotes.map((note) => ({ ...note, ignored: false }))).slice(1));
  return lines.length === 0 ? [] : ['Also in the old version:', ...lines];
}

/** Returns a line for the restarts and one for the deletions, and omits an empty list. */
export const formatUpgradeChanges = ({ upgrade }: TryReport): string[] =>
  (['restarted', 'deleted'] as const).flatMap((verb) =>
    upgrade === undefined || upgrade[verb].length === 0 ? [] : describeUpgrade(verb, upgrade[verb]),
  );

export const describeUpgrade = (verb: string, objects: readonly ObjectName[]): string =>
  printable(`The upgrade ${verb} ${objects.map(describeObject).join(', ') || 'nothing'}.`);

function formatUpgrade(report: TryReport): string[] {
  const { upgrade, findings } = report;
  if (upgrade === undefined) return [];
  // What was not checked may restart or delete anything.
  const isIncomplete = findings.some(
    ({ rule, phase }) =>
      rule === 'upgrade-not-checked' || (rule === 'source-not-rendered' && phase === 'upgrade'),
  );
  if (isIncomplete) return formatUpgradeChanges(report);
  return [
    describeUpgrade('restarted', upgrade.restarted),
    describeUpgrade('deleted', upgrade.deleted),
  ];
}

function formatUninstallation({ uninstall }: TryReport): string[] {
  const names = (uninstall?.remaining ?? []).map(describeObject);
  return names.length === 0 ? [] : [printable(`The uninstallation left ${names.join(', ')}.`)];
}

export const describeExit = ({ args, exitCode }: TryCommand): string =>
  `${quoteArgument(args[0] ?? '')} exited with code ${exitCode}`;

function formatAwaited(command: TryCommand | undefined): string[] {
  const lines = (command?.waitingFor ?? []).map((it) =>
    printable(`  ${describeObject(it)}: ${it.reason}`),
  );
  return lines.length === 0 ? [] : ['The command may have been waiting for:', ...lines];
}

/** Objects that were rejected or never sent may need a later release. */
function formatLowestRelease({ lowestRelease, errors, command }: TryReport): string[] {
  if (lowestRelease === undefined || errors.length > 0 || (command?.exitCode ?? 0) !== 0) return [];
  const { release, reason = 'the oldest that frontdesk checks' } = lowestRelease;
  return [printable(`Lowest Kubernetes release: ${release} (${reason}).`)];
}

export const countWarnings = ({ findings }: TryReport): number =>
  findings.filter(({ severity, ignored }) => severity === 'warning' && !ignored).length;

export const describeToleratedWarnings = (count: number): string =>
  `Found ${pluralize(count, 'warning')}. With --fail-on-warning, this run would fail.`;

export function describePass({ workloads }: TryReport): string {
  if (workloads.length === 0) return 'Passed, with no workloads.';
  const total = pluralize(workloads.length, 'workload');
  const readyCount = workloads.filter(({ ready }) => ready).length;
  // A run passes with an unready workload if that is accepted, or is due to an unknown value.
  return readyCount < workloads.length
    ? `Passed, but with only ${readyCount} of ${total} ready.`
    : `Passed: ${total} ready.`;
}

export function describeFailedRun(report: TryReport, options: FailOptions): string {
  const { command, errors, workloads, findings, notes, phases } = report;
  const errorFindings = findings.filter(
    ({ severity, ignored }) => severity === 'error' && !ignored,
  );
  const unreadyCount = errorFindings.filter(isReadiness).length;
  const errorCount = errors.length + errorFindings.length - unreadyCount;
  const warningCount = findings.filter(
    (it) => it.severity === 'warning' && !it.ignored && failsRun(it, options),
  ).length;
  const noteCount = notes.filter(({ ignored }) => ignored !== true).length;
  const reasons = [
    errorCount > 0 && pluralize(errorCount, 'error'),
    command !== undefined && command.exitCode !== 0 && describeExit(command),
    unreadyCount > 0 && `${unreadyCount} of ${pluralize(workloads.length, 'workload')} not ready`,
    warningCount > 0 && pluralize(warningCount, 'warning'),
    causesFailure('note', options) && noteCount > 0 && pluralize(noteCount, 'note'),
  ].filter((reason) => reason !== false);
  const failed = phases.filter(({ result }) => result === 'failed').map(({ name }) => name);
  const where = phases.length > 1 && failed.length > 0 ? ` in ${failed.join(' and ')}` : '';
  return `Failed${where}: ${reasons.join('; ')}.`;
}

const maxNamedSources = 2;

/** Returns sentences for the last line, each with a space before it. */
export function describeNotChecked(reports: readonly TryReport[]): string {
  const count = reports.flatMap(({ leftOut = [] }) => leftOut).length;
  const leftOut = count === 0 ? '' : ` Left out ${pluralize(count, 'unchanged release')}.`;
  return [
    describeUnrenderedSources(reports),
    describeNotValidated(reports),
    describePartialSchemas(reports),
    describeAssumedObjects(reports),
    leftOut,
  ].join('');
}

function describePartialSchemas(reports: readonly TryReport[]): string {
  const { size } = new Set(reports.flatMap(({ partialSchemas = [] }) => partialSchemas));
  return size === 0 ? '' : ` Skipped the remote parts of ${pluralize(size, 'values schema')}.`;
}

function describeAssumedObjects(reports: readonly TryReport[]): string {
  const notes = reports
    .flatMap((report) => report.notes)
    .filter(({ assumption, ignored }) => assumption === objectAlreadyExists.name && !ignored);
  // The notes about one missing object share a group, unless there is only one.
  const { size } = new Set(notes.map((it) => it.group ?? describeObject(it.object) + it.message));
  return size === 0 ? '' : ` Assumed that your cluster has ${pluralize(size, 'missing object')}.`;
}

function describeNotValidated(reports: readonly TryReport[]): string {
  const objects = reports.flatMap(({ notValidated = [] }) => notValidated);
  const count = new Set(objects.map(describeObject)).size;
  if (count === 0) return '';
  return ` ${pluralize(count, 'custom resource')} ${count === 1 ? 'was' : 'were'} not validated, for lack of a CRD.`;
}

function describeUnrenderedSources(reports: readonly TryReport[]): string {
  const sources = reports.flatMap(({ notRendered = [] }) => notRendered);
  const labels = [...new Set(sources.map(({ object }) => describeObject(object)))];
  if (labels.length === 0) return '';
  const verb = labels.length === 1 ? 'was' : 'were';
  const omitted = labels.splice(maxNamedSources).length;
  const more = omitted > 0 ? ` and ${omitted} more` : '';
  const isStale = sources.some(({ keepsOldVersion }) => keepsOldVersion);
  const effect = isStale ? ', so the result includes objects of the old version' : '';
  return printable(` ${labels.join(', ')}${more} ${verb} not rendered${effect}.`);
}

/** Whether a run has passed only because its workloads are in sources that were not rendered. */
export const hasCheckedNothing = ({ ok, workloads, notRendered = [] }: TryReport): boolean =>
  ok && workloads.length === 0 && notRendered.length > 0;

export const nothingCheckedNotice = 'Nothing was checked: no source with a workload was rendered.';

function formatVerdict(report: TryReport, options: FailOptions): string[] {
  const lines = [];
  const ignoredCount = report.findings.filter(({ ignored }) => ignored).length;
  if (ignoredCount > 0) lines.push(`Ignored ${pluralize(ignoredCount, 'finding')}.`);
  const warnings = countWarnings(report);
  if (report.ok && warnings > 0) lines.push(describeToleratedWarnings(warnings));
  if (hasCheckedNothing(report)) lines.push(nothingCheckedNotice);
  const verdict = report.ok ? describePass(report) : describeFailedRun(report, options);
  return [...lines, `${verdict}${describeNotChecked([report])} ${report.note}`];
}

/** Scripts parse the messages, so only a terminal gets excerpts in their place. */
function formatErrors({ errors, errorDiagnostics }: TryReport): string[] {
  const screen = stdoutScreen();
  const lines = errors.flatMap((error, index) => {
    const diagnostics = screen.isTerminal ? (errorDiagnostics?.[index] ?? []) : [];
    if (diagnostics.length === 0) return error.split('\n').map(printable);
    return diagnostics.flatMap((it) => renderDiagnostic(it, screen).trimEnd().split('\n'));
  });
  return lines.length === 0 ? [] : ['Errors:', ...lines.map((line) => `  ${line}`)];
}

/** A run with a single phase need not name it. */
const findingsToShow = ({ findings, phases }: TryReport): readonly TryFinding[] =>
  phases.length === 1 ? findings.map((it) => ({ ...it, phase: undefined })) : findings;

/** Returns the sections of the findings, the errors and the notes. */
export function formatProblems(report: TryReport): string[][] {
  return [
    formatFindings(findingsToShow(report)),
    formatAwaited(report.command),
    formatErrors(report),
    formatNotes(foldRepeats(report.notes, ({ assumption }) => assumption)),
    formatIgnored(report),
    formatOldFindings(report),
  ];
}

function formatText(report: TryReport, options: FailOptions): string {
  const sections = [
    formatObjects(report.objects),
    formatWorkloads(report),
    [...formatUpgrade(report), ...formatUninstallation(report)],
    ...formatProblems(report),
    formatCoverage(report.coverage),
    formatLowestRelease(report),
    formatVerdict(report, options),
  ];
  // An empty line separates the report from the command's output.
  const gap = report.command === undefined ? '' : '\n';
  return `${gap}${joinSections(sections)}`;
}

function toTestCase(
  name: string,
  entry: TryFinding | (TryNote & { severity: 'note' }),
  options: FailOptions,
): JUnitCase {
  const { severity, message, ignored } = entry;
  if (ignored === true) return { name, outcome: { type: 'skipped', message } };
  if (failsRun(entry, options)) return { name, outcome: { type: 'failure', message } };
  return { name, output: `${severity}: ${message}` };
}

const caseNameOf = (finding: TryFinding): string =>
  describeObject(finding.object) +
  (isReadiness(finding) ? '' : `: ${finding.rule}`) +
  (finding.phase === undefined ? '' : ` in ${finding.phase}`);

export function toJUnitSuites(report: TryReport, options: FailOptions): JUnitSuite[] {
  const { command, errors, workloads, notes } = report;
  const findings = findingsToShow(report);
  const step = (name: string, message: string, details = message): JUnitCase => ({
    name,
    outcome: message === '' ? undefined : { type: 'failure', message, details },
  });
  const steps = [step('manifests and cluster', errors[0] ?? '', errors.join('\n'))];
  if (command !== undefined) {
    const message = command.exitCode === 0 ? '' : describeExit(command);
    steps.push(step('command', message, [message, ...formatAwaited(command)].join('\n')));
  }
  const casesOf = (list: TryFinding[]): JUnitCase[] =>
    list.map((it) => toTestCase(caseNameOf(it), it, options));
  const noteCases = notes.map((note) =>
    toTestCase(
      `${describeObject(note.object)}: ${note.assumption}`,
      { ...note, severity: 'note' },
      options,
    ),
  );
  const ready = workloads.filter((it) => it.ready).map((it) => ({ name: describeObject(it) }));
  return [
    { name: 'run', cases: steps },
    { name: 'workloads', cases: [...ready, ...casesOf(findings.filter(isReadiness))] },
    { name: 'findings', cases: casesOf(findings.filter((it) => !isReadiness(it))) },
    ...(notes.length > 0 ? [{ name: 'notes', cases: noteCases }] : []),
  ];
}

export const formatters = {
  text: formatText,
  json: formatJson,
  junit: (report: TryReport, options: FailOptions) =>
    formatJUnit('frontdesk try', toJUnitSuites(report, options)),
};
