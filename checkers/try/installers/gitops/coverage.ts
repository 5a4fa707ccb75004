// Records for the report which deliveries were checked, which were not, and their likely mistakes.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { append } from '../../../../runtime/collections/collections.ts';
import { groupKindOf } from '../../../group-kind.ts';
import { describeObject } from '../../../report.ts';
import type { LikelyMistake } from '../../../repository/model/not-rendered.ts';
import { hasStandInCrd } from '../../prerequisites/stand-ins.ts';
import { misspelledFieldRule } from '../../rules/installation/deliveries.ts';
import { missingPathRule } from '../../rules/installation/inputs.ts';
import { missingKeyRule } from '../../rules/installation/missing-key.ts';
import {
  missingConfigMapRule,
  missingSecretRule,
} from '../../rules/installation/missing-objects.ts';
import { variableNotExpandedRule } from '../../rules/installation/variable-not-expanded.ts';
import { objectRejectedRule } from '../../rules/later-phases/rejections.ts';
import type { Omission } from '../../rules/moments.ts';
import { problemOf, type AnyRule, type RuleProblem } from '../../rules/rule.ts';
import type { Trial } from '../../trial/trial.ts';
import type { Delivery } from '../../../repository/model/delivery.ts';
import type { SourceResolver } from '../../../repository/model/source-resolver.ts';
import { listInvalidFields, listUncheckedFields } from '../../../repository/model/spec-fields.ts';
import { notAppliedReason } from './reconcile/next-action.ts';
import type { Reconciled } from './reconcile/reconciliation.ts';
import { describeRemoteBase } from '../../../repository/overlay/build-inputs.ts';
import type { GitOpsContext } from './trial-context.ts';

const rulesByMistake: Readonly<Record<LikelyMistake['type'], AnyRule>> = {
  'missing-path': missingPathRule,
  'missing-key': missingKeyRule,
  'missing-configmap': missingConfigMapRule,
  'missing-secret': missingSecretRule,
  'variable-not-expanded': variableNotExpandedRule,
};

function toProblem({
  type,
  message,
  advice,
  severity,
  target,
  source,
}: LikelyMistake): RuleProblem {
  const rule = rulesByMistake[type];
  return problemOf(rule, {
    message,
    advice: advice ?? '',
    severity: severity ?? rule.severity,
    target,
    source,
    isFromRendering: true,
  });
}

export function listProblems(
  all: readonly Delivery[],
  reconciled: Reconciled,
  trial: Trial,
): RuleProblem[] {
  const ofSources = all.flatMap((delivery) => {
    const { object, mistakes = [], omissions = [] } = delivery;
    // A source that was not rendered has a `mistake` if one is likely.
    const own = [...mistakes, ...omissions.flatMap(({ mistake }) => mistake ?? [])];
    return [
      ...own.map(toProblem),
      ...findMisspelledFields(delivery, trial),
      ...findInvalidFields(delivery, trial),
    ].map((it) => ({ ...it, object }));
  });
  const ofResults = [...reconciled.attempts.values()].flatMap(({ problems }) => problems);
  return [...ofSources, ...ofResults, ...reconciled.problems];
}

/** With the real CRD, the server rejects an unknown field. */
function findMisspelledFields({ manifest, kind }: Delivery, trial: Trial): RuleProblem[] {
  if (!hasStandInCrd(trial, groupKindOf(manifest))) return [];
  return listUncheckedFields(manifest, kind.fields)
    .filter(({ intended }) => intended !== undefined)
    .map(({ path, intended = '' }) =>
      problemOf(misspelledFieldRule, {
        message: `a ${kind.kind} has no field spec.${path}`,
        advice: `; did you mean "${intended}"?`,
      }),
    );
}

/** Stands in for the real CRD. Only --base says that the objects are complete, and not patched later. */
function findInvalidFields({ manifest, kind }: Delivery, trial: Trial): RuleProblem[] {
  if (trial.settings.base === undefined || !hasStandInCrd(trial, groupKindOf(manifest))) return [];
  return listInvalidFields(manifest, kind.fields).map((it) =>
    problemOf(objectRejectedRule, { message: `its CRD would reject it: ${it}` }),
  );
}

/** `isUnchanged` tells whether a delivery is the same as in the old version. */
export function recordCoverage(
  all: readonly Delivery[],
  { attempts, stateOf }: Reconciled,
  isUnchanged: (delivery: Delivery) => boolean,
  { trial, repository }: GitOpsContext,
): void {
  const { gitOps, settings } = trial;
  const rendered = all.filter(({ locations }) => locations.length > 0);
  const wasTried = (it: Delivery): boolean => !['held-back', 'absent'].includes(stateOf(it).type);
  const applied = rendered.filter((it) => wasTried(it) && it.errors.length === 0);
  const heldBack = rendered.filter((it) => !wasTried(it));
  const failed = all.filter((it) => ['failed', 'hidden'].includes(stateOf(it).type));
  const leftOut = all.filter(({ key }) => settings.leftOutReleases?.has(key));
  gitOps.hasDeliveries ||= rendered.length + leftOut.length > 0;
  gitOps.checked = applied.flatMap((it) => describeSources(it, repository));
  gitOps.omittedSources = all.flatMap((it) => listUnrenderedSources(it, isUnchanged(it), trial));
  gitOps.heldBack = heldBack.map((it) => {
    const state = stateOf(it);
    return notApplied(it, state.type === 'held-back' ? state.reason : notAppliedReason);
  });
  gitOps.failed = failed.map((it) => notApplied(it, 'it has failed'));
  gitOps.partial = [...attempts].flatMap(([delivery, { unapplied = [] }]) =>
    unapplied.length === 0
      ? []
      : notApplied({ ...delivery, objects: unapplied }, 'a value is unknown'),
  );
  gitOps.unknownVariables = describeUnknownVariables(all);
  gitOps.hasKustomizations = applied.some(({ manifest }) => manifest.kind === 'Kustomization');
  gitOps.hasReleases = applied.some(({ release }) => release !== undefined);
  gitOps.leftOut = leftOut.map((it) => notApplied(it, 'it is unchanged'));
  gitOps.failedObjects = new Set(
    failed
      .flatMap(({ manifest, objects }) => [manifest, ...objects])
      .map((it) => describeObject(trial.nameOfManifest(it))),
  );
  // `locations` has one item for each rendered source. Only an object's first count is stored, so
  // that `listUnrenderedSources` can tell whether an upgrade renders fewer.
  for (const { key, locations } of applied)
    if (!gitOps.installedSourceCounts.has(key))
      gitOps.installedSourceCounts.set(key, locations.length);
  const fields = rendered.flatMap(({ manifest, kind }) =>
    listUncheckedFields(manifest, kind.fields).map(({ path }) => `${kind.kind}.${path}`),
  );
  gitOps.unusedFields = [...new Set(fields)].sort();
}

/** Returns a line of "Not checked" for each set of absent sources of `substituteFrom`. */
function describeUnknownVariables(all: readonly Delivery[]): string[] {
  const namesBySources = new Map<string, string[]>();
  for (const { absentSources, uses } of all.flatMap(({ variables }) => variables ?? [])) {
    const sources = absentSources.map((it) => describeObject(it)).join(', ');
    for (const { name, value } of uses)
      if (value === 'unknown') append(namesBySources, sources, name);
  }
  return [...namesBySources].map(
    ([sources, names]) =>
      `the real values of ${[...new Set(names)].sort().join(', ')}, because the project lacks ${sources}, which -f can supply`,
  );
}

const omissionOf = ({ object, kind, manifest }: Delivery, reason: string): Omission => ({
  object,
  reason,
  targetNamespace: kind.targetNamespaceOf(manifest),
});

/** An operator may create further objects for a custom resource, whose group is not built in. */
const isBuiltIn = (object: JsonObject): boolean =>
  /^[^.]*$|\.k8s\.io\//.test(getString(object, 'apiVersion'));

function notApplied(delivery: Delivery, reason: string): Omission {
  const { objects, errors } = delivery;
  const isKnown = objects.length > 0 && errors.length === 0;
  return { ...omissionOf(delivery, reason), isRenderable: true, ...(isKnown && { objects }) };
}

function describeSources({ key, locations }: Delivery, repository: SourceResolver): string[] {
  return locations.map(({ path, assumedUrl, pulled }) => {
    const assumption =
      assumedUrl === undefined ? '' : `, assuming that ${assumedUrl} is this repository`;
    return `${key}, with ${pulled?.description ?? repository.describe(path)}${assumption}`;
  });
}

function listUnrenderedSources(
  delivery: Delivery,
  isUnchanged: boolean,
  { gitOps }: Trial,
): Omission[] {
  const { key, locations, omissions = [], remoteBases, kind, manifest } = delivery;
  const templates = kind.templatesOf?.(manifest) ?? [];
  const objectKinds =
    templates.length > 0 && templates.every(isBuiltIn)
      ? templates.map((it) => getString(it, 'kind'))
      : undefined;
  // If an upgrade renders fewer sources than the installation did, the objects of the others stay in
  // the cluster in their old version.
  const keepsOldVersion = locations.length < (gitOps.installedSourceCounts.get(key) ?? 0);
  // A change to a remote base gets the finding `upgrade-not-checked`.
  const ofBases = (remoteBases?.urls ?? []).map((url) => ({
    ...omissionOf(delivery, describeRemoteBase(url)),
    isUnchanged: true,
  }));
  const ofSources = omissions.map(({ message, needsDownload, isCertain }) => ({
    ...omissionOf(delivery, message),
    needsDownload,
    isCertain,
    isUnchanged,
    ...(keepsOldVersion && { keepsOldVersion }),
    objectKinds,
  }));
  return [...ofSources, ...ofBases];
}
