// The table of Pods. What sums up a Pod in a word or a number is in status-columns.ts.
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
  column('Ready', 'Containers that are ready, of all in the pod.', readyText),
  column('Status', 'The state of the pod in one word.', statusText),
  column('Restarts', 'How often containers were restarted, and when last.', restartsText),
  wide('IP', 'First address of the pod.', addressText),
  wide('Node', 'Node the pod is bound to.', textOf('spec.nodeName', '<none>')),
  wide(
    'Nominated Node',
    'Node the scheduler makes room on for the pod.',
    textOf('status.nominatedNodeName', '<none>'),
  ),
  wide('Readiness Gates', 'Readiness gates that are true, of all.', gatesText),
);

/** A finished pod's row says so, for clients that hide such rows. */
export function podRowConditions(pod: JsonObject): readonly Json[] | undefined {
  if (!hasEnded(pod)) return undefined;
  const phase = text(pod, 'status', 'phase');
  const message = phase === 'Succeeded' ? 'The pod has completed successfully.' : 'The pod failed.';
  return [{ type: 'Completed', status: 'True', reason: phase, message }];
}
