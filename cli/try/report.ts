// The result of `frontdesk try`, which is also the schema of its JSON output, and its text form.
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import { colorize } from '../output/colors.js';
import { printable } from '../output/sanitize.js';
import type { Readiness } from './readiness.js';

export interface CreatedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Report {
  readonly ok: boolean;
  readonly note: string;
  readonly command: { readonly args: readonly string[]; readonly exitCode: number } | undefined;
  /** Manifests that were rejected, and a cluster that did not settle. */
  readonly errors: readonly string[];
  readonly objects: readonly CreatedObject[];
  readonly workloads: readonly (CreatedObject & Readiness)[];
}

export const note = 'No container ran: the Pods were simulated.';

/** The names of one kind are cut off at this length, except for the first. */
const maxNamesLength = 60;

const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

const pathOf = ({ namespace, name }: CreatedObject): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

const widthOf = (texts: readonly string[]): number =>
  texts.reduce((width, { length }) => Math.max(width, length), 0);

function formatObjects(objects: readonly CreatedObject[]): string[] {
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
  return [`Created ${plural(objects.length, 'object')}:`, ...lines.map(printable)];
}

function formatWorkloads(workloads: Report['workloads']): string[] {
  if (workloads.length === 0) return [];
  const labelOf = (workload: CreatedObject): string => `${workload.kind} ${pathOf(workload)}`;
  const width = widthOf(workloads.map(labelOf));
  const lines = workloads.flatMap((workload) => {
    const { ready, status, reasons, warnings } = workload;
    const mark = ready ? colorize('create', 'ok  ') : colorize('delete', 'FAIL');
    const details = [...reasons, ...warnings.map((warning) => `warning: ${warning}`)];
    return [
      `  ${mark}  ${labelOf(workload).padEnd(width)}  ${status}`,
      ...details.map((detail) => `          ${printable(detail)}`),
    ];
  });
  return ['Workloads:', ...lines];
}

function formatVerdict({ ok, command, errors, workloads }: Report): string {
  const total = plural(workloads.length, 'workload');
  if (ok) return workloads.length === 0 ? 'Passed, with no workloads.' : `Passed: ${total} ready.`;
  const unready = workloads.filter(({ ready }) => !ready).length;
  const problems = [
    errors.length > 0 && plural(errors.length, 'error'),
    command !== undefined &&
      command.exitCode !== 0 &&
      `${shellQuote(command.args[0] ?? '')} exited with code ${command.exitCode}`,
    unready > 0 && `${unready} of ${total} not ready`,
  ];
  return `Failed: ${problems.filter((problem) => problem !== false).join('; ')}.`;
}

export function formatReport(report: Report): string {
  const errors = report.errors.flatMap((error) => error.split('\n'));
  const sections = [
    formatObjects(report.objects),
    formatWorkloads(report.workloads),
    errors.length === 0 ? [] : ['Errors:', ...errors.map((line) => `  ${printable(line)}`)],
    [`${formatVerdict(report)} ${report.note}`],
  ].filter((lines) => lines.length > 0);
  // An empty line separates the report from the command's output.
  const gap = report.command === undefined ? '' : '\n';
  return `${gap}${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}
