// Puts the results and the verdict of a run into the public form of its report.
import { append } from '../../../runtime/collections/collections.ts';
import { groupKindOf } from '../../group-kind.ts';
import { addClusterSecrets } from '../../live/cluster-secrets.ts';
import { describeObject, type Source } from '../../report.ts';
import { hideSecrets } from '../../repository/secrets/hide-secrets.ts';
import { defaultPhases } from '../input/option-table.ts';
import type { Plan } from '../installers/plan.ts';
import { judgePhases } from '../phases/run-phases.ts';
import { hasStandInCrd } from '../prerequisites/stand-ins.ts';
import type { ComparedResults } from '../side-installations/side-installations.ts';
import type { ClusterState } from '../snapshot/readiness.ts';
import { nameOf } from '../snapshot/snapshot.ts';
import { mainFileOf } from '../trial/origins.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryVerdict } from '../trial/verdict.ts';
import type { TryFinding, TryReport, TryWorkload } from '../types.ts';
import { describeCoverage } from './coverage.ts';

const simulationNotice = 'No container ran: the Pods were simulated.';

export function buildReport(
  trial: Trial,
  plan: Plan,
  results: ComparedResults,
  { ok, findings, notes }: TryVerdict,
): TryReport {
  const { settings } = trial;
  const { errors, installed, leftovers, sideTrials } = results;
  const phases = judgePhases(trial, results, sideTrials);
  const source = mainFileOf(settings.path ?? settings.kustomize) ?? plan.project.firstFile;
  const notRendered = trial.gitOps.notRendered.map(({ object, reason, keepsOldVersion }) => ({
    object,
    reason,
    ...(keepsOldVersion && { keepsOldVersion }),
  }));
  const objects = installed?.snapshot.installed ?? [];
  const notValidated = objects.filter(({ object }) => hasStandInCrd(trial, groupKindOf(object)));
  const errorDiagnostics = errors.map((error) => error.diagnostics ?? []);
  const report = {
    ok: ok && phases.every(({ result }) => result !== 'failed'),
    note: simulationNotice,
    phases,
    upgrade: results.changes,
    ...(settings.base !== undefined && {
      change: { base: settings.base, notChecked: [...new Set(results.notChecked)] },
    }),
    ...(leftovers && { uninstall: { remaining: leftovers } }),
    command: results.command,
    errors: errors.map((error) => namingTemplate(error).message),
    ...(errors.length > 0 && { errorSources: errors.map((error) => error.source ?? null) }),
    ...(errorDiagnostics.flat().length > 0 && { errorDiagnostics }),
    ...(source && { source }),
    objects: objects.map(nameOf),
    workloads: installed ? listWorkloads(installed, findings) : [],
    findings: findings.map(namingTemplate),
    notes: notes.map(namingTemplate),
    ...(notRendered.length > 0 && { notRendered }),
    ...(notValidated.length > 0 && { notValidated: notValidated.map(nameOf) }),
    ...(settings.partialSchemas.size > 0 && {
      partialSchemas: [...settings.partialSchemas].sort(),
    }),
    ...(trial.gitOps.leftOut.length > 0 && {
      leftOut: trial.gitOps.leftOut.map((it) => it.object),
    }),
    coverage: describeCoverage(trial, plan, results),
    lowestRelease:
      settings.kubernetesVersion === undefined ? trial.versions.lowestRelease : undefined,
  };
  for (const { cluster } of [trial, ...sideTrials])
    addClusterSecrets(settings.secrets, cluster.recorder);
  return hideSecrets(report, settings.secrets);
}

/** The source of a problem in a pulled chart is only its declaration, so the message must say more. */
function namingTemplate<T extends { message: string; source?: Source | undefined }>(item: T): T {
  const template = item.source?.template;
  if (template === undefined || item.message.includes(template)) return item;
  return { ...item, message: `${item.message} (in ${template})` };
}

/** Returns each installed workload with its readiness and the messages of its warnings. */
function listWorkloads(
  { snapshot, readiness }: ClusterState,
  findings: readonly TryFinding[],
): TryWorkload[] {
  const warnings = new Map<string, string[]>();
  for (const { severity, ignored, object, message } of findings)
    if (severity === 'warning' && !ignored) append(warnings, describeObject(object), message);
  return snapshot.installed.flatMap((entry) => {
    const name = nameOf(entry);
    const state = readiness.get(entry.object.metadata.uid);
    if (state === undefined) return [];
    return { ...name, ...state, warnings: warnings.get(describeObject(name)) ?? [] };
  });
}

export const emptyReport: TryReport = {
  ok: true,
  note: simulationNotice,
  phases: [],
  upgrade: undefined,
  command: undefined,
  lowestRelease: undefined,
  errors: [],
  objects: [],
  workloads: [],
  findings: [],
  notes: [],
  coverage: { checked: [], notChecked: [] },
};

/** Returns the report of a run that could not start or go on, as when its input cannot be read. */
export function reportOfRefusal(error: string, path?: string): TryReport {
  const source = mainFileOf(path);
  return {
    ...emptyReport,
    ok: false,
    errors: [error],
    errorSources: [null],
    ...(source && { source }),
    coverage: { checked: [], notChecked: [...defaultPhases] },
  };
}
