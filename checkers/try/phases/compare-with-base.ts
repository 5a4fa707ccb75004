// With --base, decides which problems the change has caused, and what it leaves unchecked.
import { getObject, getStringMap } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { groupKindOf } from '../../group-kind.ts';
import { describeObject, type ObjectName } from '../../report.ts';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.ts';
import { generatedSuffix } from '../../repository/flux/flux-references.ts';
import { isFluxSource } from '../../repository/flux/flux-sources.ts';
import { hasStandInCrd } from '../prerequisites/stand-ins.ts';
import { isUnservedApi } from '../prerequisites/unserved-apis.ts';
import type { RuleProblem, Target } from '../rules/rule.ts';
import { wouldProvidePods } from '../rules/shared/creators.ts';
import { listObjects, nameOf, type Entry } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { distinct, identityOf, separateDowngraded } from '../trial/verdict.ts';
import type { PhaseContext, Results } from './phase.ts';

/** The name that kustomize has generated for an object changes with its content. */
const stableNameOf = (object: Target | undefined) =>
  object && [object.kind, object.namespace, object.name.replace(generatedSuffix, '')];

/** A problem stays the same if only a value in its field, or the API version of its object, differs. */
const looseIdentityOf = ({
  rule,
  severity,
  object,
  target,
  message,
  field = message,
}: RuleProblem): string =>
  JSON.stringify([
    rule.name,
    severity,
    stableNameOf(object),
    stableNameOf(target),
    rule.isOnePerObject === true ? '' : field,
  ]);

/** Returns the identity of each problem that is a note in the trial's present state. */
export function findDowngraded({ gitOps }: Trial, problems: readonly RuleProblem[]): Set<string> {
  const { downgraded } = separateDowngraded(problems, {
    notRendered: gitOps.incomplete,
  });
  return new Set(downgraded.map(identityOf));
}

/**
 * The base is not restarted, drained or uninstalled, so a note of those phases has no counterpart. It
 * counts as old if the upgrade has changed neither its object nor a workload that the object selects.
 */
function isUntouched(name: ObjectName | undefined, { beforeUpgrade, installed }: Results): boolean {
  if (beforeUpgrade === undefined || installed === undefined) return false;
  const all = installed.snapshot.installed;
  const isSame = ({ object }: Entry): boolean => {
    const old = beforeUpgrade.get(object.metadata.uid)?.object;
    return old !== undefined && equalJson(getObject(old, 'spec'), getObject(object, 'spec'));
  };
  const entry = all.find((it) => describeObject(nameOf(it)) === describeObject(name));
  if (entry === undefined || !isSame(entry)) return false;
  if (entry.type !== 'Service') return true;
  const selector = getStringMap(entry.object, 'spec', 'selector');
  return all.filter((it) => wouldProvidePods(it.object, selector)).every(isSame);
}

/** Marks the problems of one phase that the base has too. */
export function compareWithBase(
  trial: Trial,
  problems: readonly RuleProblem[],
  earlier: Results,
): readonly RuleProblem[] {
  const { oldVersion } = earlier;
  if (trial.settings.base === undefined || oldVersion === undefined) return problems;
  const old = distinct([
    ...oldVersion.problems,
    ...earlier.problems.filter((it) => it.isInOldVersion),
  ]);
  const oldByIdentity = new Map(old.map((it) => [identityOf(it), it]));
  const identities = new Set(problems.map(identityOf));
  // Each of these accounts for only one problem.
  const vanishedByKey = new Map<string, RuleProblem[]>();
  for (const [identity, problem] of oldByIdentity)
    if (!identities.has(identity)) append(vanishedByKey, looseIdentityOf(problem), problem);
  const downgraded = findDowngraded(trial, problems);
  return distinct(problems).map((problem) => {
    const match =
      oldByIdentity.get(identityOf(problem)) ?? vanishedByKey.get(looseIdentityOf(problem))?.pop();
    if (match === undefined) {
      const isOld = downgraded.has(identityOf(problem)) && isUntouched(problem.object, earlier);
      return isOld ? { ...problem, isInOldVersion: true } : problem;
    }
    // For example, a Secret is missing in both versions, and the change removes its ExternalSecret.
    const hasLostAssumption =
      oldVersion.downgraded.has(identityOf(match)) && !downgraded.has(identityOf(problem));
    const hasNewCause = (problem.causes ?? []).some((it) => match.causes?.includes(it) !== true);
    const isWorse = problem.severity === 'error' && match.severity !== 'error';
    return { ...problem, isInOldVersion: !hasLostAssumption && !hasNewCause && !isWorse };
  });
}

/**
 * Returns a line of "Not checked" for the changed objects that no schema has validated.
 * @param firstIndex The index in `trial.origins` of the new version's first manifest.
 */
export function describeUnvalidatedChanges(trial: Trial, firstIndex: number): string[] {
  if (trial.settings.base === undefined) return [];
  // `try` reads the objects of Flux and Argo CD itself.
  const isFollowed = (it: KubeObject): boolean =>
    gitOpsKindOf(it) !== undefined || isFluxSource(it);
  const lacksSchema = (it: KubeObject): boolean =>
    !isFollowed(it) && (hasStandInCrd(trial, groupKindOf(it)) || isUnservedApi(it, trial));
  const labelOf = (it: KubeObject): string => describeObject(trial.nameOfManifest(it));
  // A chart puts its version into the labels of every object.
  const contentOf = (it: KubeObject): string => stringifyYaml({ ...it, metadata: labelOf(it) });
  const old = new Set(
    trial.origins.listManifests(0, firstIndex).filter(lacksSchema).map(contentOf),
  );
  const changed = trial.origins
    .listManifests(firstIndex)
    .filter((it) => lacksSchema(it) && !old.has(contentOf(it)));
  if (changed.length === 0) return [];
  return [
    `the fields of ${[...new Set(changed.map(labelOf))].join(', ')}, for lack of a schema; -f can supply a CRD`,
  ];
}

/** Returns a line of "Not checked" for the objects that have left plain manifests, and stay installed. */
export function describeUnprunedObjects(
  { trial, plan, before }: PhaseContext,
  declared: readonly ObjectName[],
): string[] {
  const { base, assumesBaseWorks = false } = trial.settings;
  if (base === undefined || assumesBaseWorks || plan.project.releaseName !== undefined) return [];
  const keyOfName = (name: ObjectName): string => JSON.stringify(stableNameOf(name));
  const keys = new Set(declared.map(keyOfName));
  const removed = before.snapshot.installed.filter(
    (it) => it.createdAtMs >= trial.projectStartMs && !keys.has(keyOfName(nameOf(it))),
  );
  return removed.length === 0
    ? []
    : [`the deletion of ${listObjects(removed)}, because kubectl apply does not prune`];
}
