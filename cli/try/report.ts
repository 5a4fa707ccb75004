// The result of `frontdesk try`, which is also the schema of its JSON output, and its text and
// JUnit forms.
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import { colorize } from '../output/colors.js';
import { formatJUnit, type JUnitCase } from '../../checkers/junit.js';
import { printable } from '../../runtime/sanitize.js';
import { append } from '../../checkers/append.js';
import type { Readiness } from '../../checkers/try/readiness.js';
import type { ObjectName, Problem } from '../../checkers/try/rules.js';
import type { AwaitedObject } from '../../checkers/try/waiting-for.js';

export interface Finding extends Problem {
  readonly severity: 'warning' | 'error';
  /** Whether --ignore has accepted it. */
  readonly ignored: boolean;
}

export interface CommandResult {
  readonly args: readonly string[];
  readonly exitCode: number;
  /** The objects that were not ready when the command failed. */
  readonly waitingFor?: readonly AwaitedObject[];
}

export interface Workload extends ObjectName, Readiness {
  /** The messages of the workload's warnings, which are also in `Report.findings`. */
  readonly warnings: readonly string[];
}

export interface Report {
  readonly ok: boolean;
  readonly note: string;
  readonly command: CommandResult | undefined;
  /** Manifests that were rejected, and a cluster that did not settle. */
  readonly errors: readonly string[];
  readonly objects: readonly ObjectName[];
  readonly workloads: readonly Workload[];
  readonly findings: readonly Finding[];
}

export interface ReportOptions {
  readonly failsOnWarning: boolean;
}

export const causesFailure = ({ severity, ignored }: Finding, options: ReportOptions): boolean =>
  !ignored && (severity === 'error' || options.failsOnWarning);

export const simulationNote = 'No container ran: the Pods were simulated.';

/** The names of one kind are cut off at this length, except for the first. */
const maxNamesLength = 60;

const pluralize = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

const pathOf = ({ namespace, name }: ObjectName): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

export const describeObject = (object: ObjectName | undefined): string =>
  object === undefined ? 'This run' : `${object.kind} ${pathOf(object)}`;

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
    const more = names.splice(shown).length;
    return `  ${kind.padEnd(width)}  ${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
  });
  return [`Created ${pluralize(objects.length, 'object')}:`, ...lines.map(printable)];
}

/** The table of workloads already shows these findings. */
const isReadiness = ({ rule }: Finding): boolean => rule === 'workload-not-ready';

function formatWorkloads({ workloads, findings }: Report): string[] {
  if (workloads.length === 0) return [];
  const width = widthOf(workloads.map(describeObject));
  const accepted = findings
    .filter((it) => isReadiness(it) && it.ignored)
    .map((it) => describeObject(it.object));
  const lines = workloads.flatMap((workload) => {
    const { ready, status, reasons } = workload;
    const label = describeObject(workload);
    const failed = accepted.includes(label)
      ? colorize('quiet', 'skip')
      : colorize('delete', 'FAIL');
    return [
      `  ${ready ? colorize('create', 'ok  ') : failed}  ${label.padEnd(width)}  ${status}`,
      ...reasons.map((reason) => `          ${printable(reason)}`),
    ];
  });
  return ['Workloads:', ...lines];
}

function formatFindings(findings: readonly Finding[]): string[] {
  const byObject = new Map<string, string[]>();
  for (const { object, severity, rule, message, ignored } of findings) {
    if (ignored) continue;
    const mark = colorize(severity === 'error' ? 'delete' : 'update', severity);
    append(byObject, describeObject(object), `    ${mark}: ${printable(message)} [${rule}]`);
  }
  const lines = [...byObject].flatMap(([label, details]) => [`  ${printable(label)}`, ...details]);
  return lines.length === 0 ? [] : ['Findings:', ...lines];
}

const describeExit = ({ args, exitCode }: CommandResult): string =>
  `${shellQuote(args[0] ?? '')} exited with code ${exitCode}`;

function formatAwaited(command: CommandResult | undefined): string[] {
  const lines = (command?.waitingFor ?? []).map((it) =>
    printable(`  ${describeObject(it)}: ${it.reason}`),
  );
  return lines.length === 0 ? [] : ['The command may have been waiting for:', ...lines];
}

function formatVerdict(report: Report, { failsOnWarning }: ReportOptions): string[] {
  const { ok, command, errors, workloads, findings } = report;
  const active = findings.filter(({ ignored }) => !ignored);
  const unready = active.filter(isReadiness).length;
  const warningCount = active.filter(({ severity }) => severity === 'warning').length;
  const errorCount = errors.length + active.length - warningCount - unready;
  const ignoredCount = findings.length - active.length;
  const readyCount = workloads.filter(({ ready }) => ready).length;
  const problems = [
    errorCount > 0 && pluralize(errorCount, 'error'),
    command !== undefined && command.exitCode !== 0 && describeExit(command),
    unready > 0 && `${unready} of ${pluralize(workloads.length, 'workload')} not ready`,
    failsOnWarning && warningCount > 0 && pluralize(warningCount, 'warning'),
  ];
  const passed =
    workloads.length === 0
      ? 'Passed, with no workloads.'
      : `Passed: ${pluralize(readyCount, 'workload')} ready.`;
  const verdict = ok ? passed : `Failed: ${problems.filter((it) => it !== false).join('; ')}.`;
  return [
    ignoredCount > 0 && `Ignored ${pluralize(ignoredCount, 'finding')}.`,
    ok &&
      warningCount > 0 &&
      `Found ${pluralize(warningCount, 'warning')}. With --fail-on-warning, this run would fail.`,
    `${verdict} ${report.note}`,
  ].filter((line) => line !== false);
}

function formatText(report: Report, options: ReportOptions): string {
  const errors = report.errors.flatMap((error) => error.split('\n'));
  const sections = [
    formatObjects(report.objects),
    formatWorkloads(report),
    formatFindings(report.findings.filter((finding) => !isReadiness(finding))),
    formatAwaited(report.command),
    errors.length === 0 ? [] : ['Errors:', ...errors.map((line) => `  ${printable(line)}`)],
    formatVerdict(report, options),
  ].filter((lines) => lines.length > 0);
  // An empty line separates the report from the command's output.
  const gap = report.command === undefined ? '' : '\n';
  return `${gap}${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function toTestCase(finding: Finding, options: ReportOptions): JUnitCase {
  const { rule, object, message, ignored } = finding;
  const name = isReadiness(finding) ? describeObject(object) : `${describeObject(object)}: ${rule}`;
  if (ignored) return { name, outcome: { type: 'skipped', message } };
  if (causesFailure(finding, options)) return { name, outcome: { type: 'failure', message } };
  return { name, output: `warning: ${message}` };
}

function formatXml(
  { command, errors, workloads, findings }: Report,
  options: ReportOptions,
): string {
  const step = (name: string, message: string, details = message): JUnitCase => ({
    name,
    outcome: message === '' ? undefined : { type: 'failure', message, details },
  });
  const steps = [step('manifests and cluster', errors[0] ?? '', errors.join('\n'))];
  if (command !== undefined) {
    const message = command.exitCode === 0 ? '' : describeExit(command);
    steps.push(step('command', message, [message, ...formatAwaited(command)].join('\n')));
  }
  const casesOf = (list: Finding[]): JUnitCase[] => list.map((it) => toTestCase(it, options));
  const ready = workloads.filter((it) => it.ready).map((it) => ({ name: describeObject(it) }));
  return formatJUnit('frontdesk try', [
    { name: 'run', cases: steps },
    { name: 'workloads', cases: [...ready, ...casesOf(findings.filter(isReadiness))] },
    { name: 'findings', cases: casesOf(findings.filter((it) => !isReadiness(it))) },
  ]);
}

export const formatters = {
  text: formatText,
  json: (report: Report): string => `${JSON.stringify(report, null, 2)}\n`,
  junit: formatXml,
};
