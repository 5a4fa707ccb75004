// Removes the values of Secrets from the report of `frontdesk try`.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { KnownSecrets } from '../../live/known-secrets.js';
import type { Trial } from '../trial/trial.js';
import type { TryReport } from '../types.js';

/** Each field of the report that has free text must be handled here. */
export function redactReport(report: TryReport, trials: readonly Trial[]): TryReport {
  const secrets = new KnownSecrets();
  for (const { cluster } of trials) secrets.addCluster(cluster.recorder);
  for (const secret of trials.flatMap(({ sentSecrets }) => sentSecrets)) secrets.addSecret(secret);
  const { redact } = secrets;
  const redactMessage = <T extends { message: string }>(item: T): T => ({
    ...item,
    message: redact(item.message),
  });
  const redactDiagnostic = (diagnostic: Diagnostic): Diagnostic => ({
    ...redactMessage(diagnostic),
    hint: diagnostic.hint && redact(diagnostic.hint),
    excerpt: diagnostic.excerpt?.filter(({ text }) => redact(text) === text),
  });
  const { change, errorDiagnostics, command, coverage, lowestRelease, notRendered } = report;
  const waitingFor = command?.waitingFor?.map((it) => ({ ...it, reason: redact(it.reason) }));
  return {
    ...report,
    command: command && {
      ...command,
      args: command.args.map(redact),
      ...(waitingFor && { waitingFor }),
    },
    errors: report.errors.map(redact),
    ...(errorDiagnostics && {
      errorDiagnostics: errorDiagnostics.map((it) => it.map(redactDiagnostic)),
    }),
    workloads: report.workloads.map((workload) => ({
      ...workload,
      reasons: workload.reasons.map(redact),
      warnings: workload.warnings.map(redact),
    })),
    findings: report.findings.map(redactMessage),
    notes: report.notes.map(redactMessage),
    ...(notRendered && {
      notRendered: notRendered.map((it) => ({ ...it, reason: redact(it.reason) })),
    }),
    ...(change && { change: { ...change, notChecked: change.notChecked.map(redact) } }),
    coverage: {
      checked: coverage.checked.map(redact),
      notChecked: coverage.notChecked.map(redact),
    },
    lowestRelease: lowestRelease && {
      ...lowestRelease,
      reason: lowestRelease.reason && redact(lowestRelease.reason),
    },
  };
}
