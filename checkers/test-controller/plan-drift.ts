// Plans the runs in which another client deletes or edits an object that the controller has created.
import { getObject } from '../../apiserver/apimachinery/field-accessors.js';
import { joinPath } from '../../apiserver/apimachinery/json/diff.js';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import { isKind } from '../recorder.js';
import { isMaskedIn } from './compare.js';
import type { ObjectHistory } from './journal.js';
import type { PlannedRun, StepContext } from './planned-run.js';
import { groupOf } from './state.js';
import type { WritePoint } from './write-points.js';

/** The deletion of these waits for other objects, or takes them along. */
const containerKinds = [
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
  const { baseline, index, writes, plan } = context;
  const { key, history } = point;
  const clean = baseline.states(index).map((state) => groupOf(state, key));
  const isNewChild = history?.isNew === true && history.isCreatedByController;
  if (!isNewChild || clean.some(({ uids }) => uids.length === 0)) return [];
  if (containerKinds.some((kind) => isKind(kind, history))) return [];
  // The ID has `delete` or `edit` in place of the verb of the write.
  const planChange = (verb: 'delete' | 'edit', change: { patch?: JsonObject }): PlannedRun =>
    plan('drift', point.path.replace(/^\w+/, verb), {
      description: `another client ${verb}s ${key} when the step is finished`,
      drift: { key, ...change },
      isSampledOut: writes.sampledOut.has(point),
    });
  // An edit of an ignored or masked field would pass, whatever the controller does.
  const edit = listEdits(history).find(
    ({ field }) => clean.every((group) => group.fields().has(field)) && !isMaskedIn(clean, field),
  );
  const deletion = planChange('delete', {});
  return edit === undefined ? [deletion] : [deletion, planChange('edit', { patch: edit.patch })];
}

/** Returns merge patches for the fields that a controller is sure to have set. */
function listEdits({ latest, group, kind }: ObjectHistory): { field: string; patch: JsonObject }[] {
  const { replicas, selector } = getObject(latest, 'spec') ?? {};
  if (typeof replicas === 'number')
    return [{ field: 'spec.replicas', patch: { spec: { replicas: replicas + 1 } } }];
  if (group !== '' || latest['immutable'] === true) return [];
  if (kind === 'Service')
    return Object.keys(selector ?? {}).map((label) => ({
      field: joinPath('spec.selector', label),
      patch: { spec: { selector: { [label]: 'drift' } } },
    }));
  // Base64 is valid in both a Secret and a ConfigMap.
  return Object.keys(getObject(latest, 'data') ?? {}).map((name) => ({
    field: joinPath('data', name),
    patch: { data: { [name]: btoa('drift') } },
  }));
}
