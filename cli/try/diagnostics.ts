// Flattens the reports of `frontdesk try` into the list that SARIF and GitHub's annotations show.
import { describeObject, type Severity, type Source } from '../../checkers/report.js';
import {
  findRepositoryRoot,
  isInside,
  portablePath,
} from '../../checkers/try/input/repository-root.js';
import type { TryReport } from '../../checkers/try/types.js';
import { describeExit } from './report.js';

export interface NamedReport {
  /** Names the case in messages, if there are several. */
  readonly name: string;
  readonly report: TryReport;
}

export interface Diagnostic {
  /** A rule, an assumption, or `run-failed` for an error that belongs to no rule. */
  readonly rule: string;
  readonly severity: Severity;
  readonly message: string;
  /** Such as `Deployment default/web`. Unlike the message, it is the same in every run. */
  readonly subject: string;
  /** The file is relative to the root of the repository. */
  readonly source: Source | undefined;
}

/** The messages of a failed run's errors. A run never fails without a diagnostic. */
function listErrors(report: TryReport): Diagnostic[] {
  const { errors, errorSources, command, ok, findings, notes, phases } = report;
  const messages = [...errors];
  if (command !== undefined && command.exitCode !== 0) messages.push(describeExit(command));
  const isUnexplained = messages.length === 0 && [...findings, ...notes].every((it) => it.ignored);
  if (!ok && isUnexplained) {
    const failed = phases.find(({ result }) => result === 'failed');
    messages.push(`${failed?.name ?? 'the run'} failed`);
  }
  return messages.map((message, index) => ({
    rule: 'run-failed',
    severity: 'error',
    message,
    subject: describeObject(undefined),
    source: errorSources?.[index] ?? undefined,
  }));
}

function listFindings({ findings, notes }: TryReport): Diagnostic[] {
  const asFindings = notes.map((it) => ({ ...it, rule: it.assumption, severity: 'note' as const }));
  return [...findings, ...asFindings]
    .filter(({ ignored }) => ignored !== true)
    .map(({ rule, severity, object, message, source }) => {
      const subject = describeObject(object);
      const text = object === undefined ? message : `${subject}: ${message}`;
      return { rule, severity, message: text, subject, source };
    });
}

const severities: readonly Severity[] = ['error', 'warning', 'note'];
const maxNamedCases = 5;

function describeCases(names: readonly string[]): string {
  const omitted = names.length - maxNamedCases;
  return names.slice(0, maxNamedCases).join(', ') + (omitted > 0 ? ` and ${omitted} more` : '');
}

/** Returns the errors first. What several cases share is listed once, with their names. */
export function listDiagnostics(cases: readonly NamedReport[]): Diagnostic[] {
  const root = findRepositoryRoot('.') ?? '.';
  const merged = new Map<string, { diagnostic: Diagnostic; names: Set<string> }>();
  for (const { name, report } of cases)
    for (const item of [...listErrors(report), ...listFindings(report)]) {
      // GitHub cannot show a file outside the repository, such as that of an old version.
      const found = [item.source, report.source].find((it) => it && isInside(root, it.file));
      const source = found && { ...found, file: portablePath(root, found.file) };
      const diagnostic = { ...item, source };
      const key = JSON.stringify(diagnostic);
      merged.set(key, {
        diagnostic,
        names: (merged.get(key)?.names ?? new Set<string>()).add(name),
      });
    }
  return [...merged.values()]
    .map(({ diagnostic, names }) => {
      if (cases.length === 1) return diagnostic;
      return { ...diagnostic, message: `${diagnostic.message}\nIn ${describeCases([...names])}` };
    })
    .sort((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}
