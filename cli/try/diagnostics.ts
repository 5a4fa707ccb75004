// Flattens the reports of `frontdesk try` into the list that SARIF and GitHub's annotations show.
import { describeObject, type Severity } from '../../checkers/report.ts';
import {
  findRepositoryRoot,
  isInside,
  portablePath,
} from '../../checkers/repository/files/root.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import type { Annotation } from '../output/annotation.ts';
import { describeExit } from './report.ts';

export interface NamedReport {
  /** Names the case in messages, if there are several. */
  readonly name: string;
  readonly report: TryReport;
}

/** The messages of a failed run's errors. A run never fails without a diagnostic. */
function listErrors(report: TryReport): Annotation[] {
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

function listFindings({ findings, notes }: TryReport): Annotation[] {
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
export function listDiagnostics(cases: readonly NamedReport[]): Annotation[] {
  const root = findRepositoryRoot('.') ?? '.';
  const merged = new Map<string, { diagnostic: Annotation; names: Set<string> }>();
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
