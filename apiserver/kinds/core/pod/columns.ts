// Table columns for Pods. The Ready, Status and Restarts cells are computed in status-columns.ts.
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { column, conditionOf, textOf, wide, withNameAndAge } from '../../columns/cells.js';
import type { Column } from '../../resource.js';
import { children, text } from '../../validation/field-accessors.js';
import { hasEnded, readyText, restartsText, statusText } from './status-columns.js';

const addressText = (pod: JsonObject): string =>
  text(children(pod, 'status', 'podIPs')[0], 'ip') || text(pod, 'status', 'podIP') || '<none>';

function gatesText(pod: JsonObject): string {
  const gates = children(pod, 'spec', 'readinessGates');
  const open = gates.filter(
    (gate) => text(conditionOf(pod, text(gate, 'conditionType')), 'status') === 'True',
  );
  return gates.length === 0 ? '<none>' : `${open.length}/${gates.length}`;
}

export const podColumns: readonly Column[] = withNameAndAge(
  column('Ready', 'Ready containers out of the total.', readyText),
  column('Status', 'Summary of the pod status.', statusText),
  column('Restarts', 'Number of container restarts and time since the last one.', restartsText),
  wide('IP', 'First address of the pod.', addressText),
  wide('Node', 'Node the pod is bound to.', textOf('spec.nodeName', '<none>')),
  wide(
    'Nominated Node',
    'Node on which the scheduler is preempting other pods for this one.',
    textOf('status.nominatedNodeName', '<none>'),
  ),
  wide('Readiness Gates', 'Satisfied readiness gates out of the total.', gatesText),
);

/** Marks the row of a finished Pod as Completed, so that clients can hide it. */
export function podRowConditions(pod: JsonObject): readonly Json[] | undefined {
  if (!hasEnded(pod)) return undefined;
  const phase = text(pod, 'status', 'phase');
  const message = phase === 'Succeeded' ? 'The pod has completed successfully.' : 'The pod failed.';
  return [{ type: 'Completed', status: 'True', reason: phase, message }];
}
