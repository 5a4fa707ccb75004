// After a step, another client deletes or edits an object that the controller has just created, and
// the controller should restore it. For example, a new Deployment gets one run that deletes it and
// one that raises its `spec.replicas`.
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { getObject } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { joinPath } from '../../../../apiserver/apimachinery/json/diff.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { isKind } from '../../../group-kind.ts';
import { variesIn } from '../../compare/compare.ts';
import { isCorrectable } from '../../model/difference.ts';
import { InconclusiveError } from '../../model/errors.ts';
import { isOwnAnnotation, toFieldPath, type FieldPath } from '../../model/field-path.ts';
import type { ObjectKey } from '../../model/object-key.ts';
import type { ObjectHistory } from '../../model/snapshot.ts';
import { countExisting, groupOf, type ObjectGroup } from '../../model/state.ts';
import {
  expectPromptReaction,
  notApplicableError,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import { defineFault, type PlanContext, type RunPlan } from '../fault.ts';
import type { WritePoint } from '../write-points.ts';

/** The other client's change. Without a patch, it deletes the object. */
interface Change {
  readonly key: ObjectKey;
  readonly patch: JsonObject | undefined;
}

/** These kinds are left out, because their deletion waits for other objects or deletes them too. */
const excludedKinds = [
  { group: '', kind: 'Namespace' },
  { group: '', kind: 'PersistentVolume' },
  { group: '', kind: 'PersistentVolumeClaim' },
  { group: 'apiextensions.k8s.io', kind: 'CustomResourceDefinition' },
];

export const drift = defineFault<Change>({
  name: 'drift',
  set: 'all',
  summary:
    'Another client deletes the StatefulSet, or changes its replicas. If the operator does not undo that, you get a warning.',
  stopsAfterItsStep: true,
  skipsLongRun: true,
  isSlow: true,
  plan: planDrift,
  apply: changeObject,
  // Only the present state of the changed object counts, without its annotations, which may record
  // the repair.
  differences: ({ found }, { key }) =>
    found.filter((it) => isCorrectable(it) && it.object === key && !isOwnAnnotation(it.field)),
  assumptions: [
    {
      name: 'drift',
      severity: 'warning',
      summary:
        'Another client deleted or changed the StatefulSet, and the operator did not undo that.',
      explain: ({ message }) =>
        `${message}; the controller did not undo the change of another client`,
    },
  ],
});

function planDrift(context: PlanContext): RunPlan<Change>[] {
  const { points } = context.writes;
  const isFirstWriteToObject = (point: WritePoint): boolean =>
    points.find(({ key }) => key === point.key) === point;
  return points.filter(isFirstWriteToObject).flatMap((point) => planDriftOf(point, context));
}

function planDriftOf(point: WritePoint, context: PlanContext): RunPlan<Change>[] {
  const { expectation, index: stepIndex, writes } = context;
  const { key, history } = point;
  const cleanGroups = expectation.states(stepIndex).map((state) => groupOf(state, key));
  const controllerCreatedItInStep = history?.isNew === true && history.isCreatedByController;
  const existsAfterStep = cleanGroups.every((group) => countExisting(group) > 0);
  if (!controllerCreatedItInStep || !existsAfterStep) return [];
  if (excludedKinds.some((kind) => isKind(kind, history))) return [];
  // A run's ID ends in the write's path, with the verb replaced: `create/secrets/default/db`
  // becomes `delete/secrets/default/db` or `edit/secrets/default/db`.
  const planChange = (verb: 'delete' | 'edit', patch?: JsonObject): RunPlan<Change> => ({
    idSuffix: point.path.replace(/^\w+/, verb),
    variant: `${verb} ${history.kindName}`,
    description: `another client ${verb}s ${key} when the step is finished`,
    params: { key, patch },
    // A reconciler that keeps failing early never gets to the code that would restore the object.
    notApplicable: context.isBlocked ? 'the clean runs look stuck in this step' : undefined,
    isSampledOut: writes.sampledOut.has(point),
  });
  // An edit would always pass if its field is not compared.
  const edit = listEdits(history).find(({ field }) => isCompared(field, cleanGroups));
  const deletion = planChange('delete');
  return edit === undefined ? [deletion] : [deletion, planChange('edit', edit.patch)];
}

function isCompared(field: FieldPath, cleanGroups: readonly ObjectGroup[]): boolean {
  // `fields()` lacks what the user ignores.
  const isInEveryRun = cleanGroups.every((group) => group.fields().has(field));
  return isInEveryRun && !variesIn(cleanGroups, field);
}

/** Returns merge patches for the fields that a controller is sure to have set. */
function listEdits({
  latest,
  group,
  kind,
}: ObjectHistory): { field: FieldPath; patch: JsonObject }[] {
  const { replicas, selector } = getObject(latest, 'spec') ?? {};
  if (typeof replicas === 'number')
    return [{ field: toFieldPath('spec.replicas'), patch: { spec: { replicas: replicas + 1 } } }];
  const isCoreKind = group === '';
  if (!isCoreKind || latest['immutable'] === true) return [];
  if (kind === 'Service')
    return Object.keys(selector ?? {}).map((label) => ({
      field: toFieldPath(joinPath('spec.selector', label)),
      patch: { spec: { selector: { [label]: 'drift' } } },
    }));
  // Base64 is valid in both a Secret and a ConfigMap. Reports redact each value of a Secret, so it
  // must not be a word that they use, such as the name of this fault.
  return Object.keys(getObject(latest, 'data') ?? {}).map((name) => ({
    field: toFieldPath(joinPath('data', name)),
    patch: { data: { [name]: btoa('edited-value') } },
  }));
}

async function changeObject(context: FaultContext, { key, patch }: Change): Promise<ActiveFault> {
  const { run } = context;
  await context.finishStep();
  const state = await context.recordState();
  // A key such as `Pod default/web-*` can stand for several objects, including deleted ones.
  const child = groupOf(state, key).histories.find(({ exists }) => exists);
  if (child === undefined) throw new InconclusiveError(`${key} does not exist`);
  const client = run.environment.cluster.adminClient('frontdesk-drift');
  try {
    if (patch) await client.patch(child.latest, patch);
    else await client.delete(child.latest, { propagationPolicy: 'Background' });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw notApplicableError(`the change was rejected: ${error.message}`);
  }
  run.restartQuietPeriod();
  return expectPromptReaction(context);
}
