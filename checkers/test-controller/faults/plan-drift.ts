// Plans the fault `drift`: after a step of the test scenario, another client deletes or edits an
// object that the controller has just created, and the controller should restore it. For example, a
// new Deployment gets one run that deletes it and one that raises its `spec.replicas`.
//
// The objects are taken from the baseline, which records the clean runs (those without a fault). A
// `WritePoint` is a write that the controller made in each of them.
import { getObject } from '../../../apiserver/apimachinery/field-accessors.js';
import { joinPath } from '../../../apiserver/apimachinery/json/diff.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { isKind } from '../../recorder.js';
import { isMaskedIn } from '../compare/compare.js';
import { toFieldPath, type FieldPath } from '../model/field-path.js';
import type { ObjectHistory } from '../model/snapshot.js';
import { countExisting, groupOf, type ObjectGroup } from '../model/state.js';
import type { PlannedRun, StepContext } from './planned-run.js';
import type { WritePoint } from './write-points.js';

/** These kinds are left out, because their deletion waits for other objects or deletes them too. */
const excludedKinds = [
  { group: '', kind: 'Namespace' },
  { group: '', kind: 'PersistentVolume' },
  { group: '', kind: 'PersistentVolumeClaim' },
  { group: 'apiextensions.k8s.io', kind: 'CustomResourceDefinition' },
];

export function planDrift(context: StepContext): PlannedRun[] {
  const { points } = context.writes;
  const isFirstWriteToObject = (point: WritePoint): boolean =>
    points.find(({ key }) => key === point.key) === point;
  return points.filter(isFirstWriteToObject).flatMap((point) => planDriftOf(point, context));
}

function planDriftOf(point: WritePoint, context: StepContext): PlannedRun[] {
  const { baseline, index: stepIndex, writes, createRun } = context;
  const { key, history } = point;
  // For each clean run, the objects that have this key (such as `Pod default/web-*`) after the step.
  const cleanGroups = baseline.states(stepIndex).map((state) => groupOf(state, key));
  const controllerCreatedItInStep = history?.isNew === true && history.isCreatedByController;
  const existsAfterStep = cleanGroups.every((group) => countExisting(group) > 0);
  if (!controllerCreatedItInStep || !existsAfterStep) return [];
  if (excludedKinds.some((kind) => isKind(kind, history))) return [];
  // A run's ID ends in the write's path, with the verb replaced: `create/secrets/default/db`
  // becomes `delete/secrets/default/db` or `edit/secrets/default/db`.
  const planChange = (verb: 'delete' | 'edit', change: { patch?: JsonObject } = {}): PlannedRun =>
    createRun('drift', {
      idSuffix: point.path.replace(/^\w+/, verb),
      description: `another client ${verb}s ${key} when the step is finished`,
      drift: { key, ...change },
      // Only a sample of many similar writes is tested by default.
      isSampledOut: writes.sampledOut.has(point),
    });
  // An edit would always pass if its field is not compared.
  const edit = listEdits(history).find(({ field }) => isCompared(field, cleanGroups));
  const deletion = planChange('delete');
  return edit === undefined ? [deletion] : [deletion, planChange('edit', { patch: edit.patch })];
}

function isCompared(field: FieldPath, cleanGroups: readonly ObjectGroup[]): boolean {
  // `fields()` lacks what the user ignores. A field is masked if it varies among the clean runs.
  const isInEveryRun = cleanGroups.every((group) => group.fields().has(field));
  return isInEveryRun && !isMaskedIn(cleanGroups, field);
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
  // Base64 is valid in both a Secret and a ConfigMap.
  return Object.keys(getObject(latest, 'data') ?? {}).map((name) => ({
    field: toFieldPath(joinPath('data', name)),
    patch: { data: { [name]: btoa('drift') } },
  }));
}
