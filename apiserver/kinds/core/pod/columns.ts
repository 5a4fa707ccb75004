// Table columns for Pods. The Ready, Status and Restarts cells are computed in status-columns.ts.
import { createMemberReader } from '../../../apimachinery/json/member-reader.ts';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  column,
  findCondition,
  stringCell,
  wideColumn,
  withNameAndAge,
  tableMetadata,
} from '../../columns/cells.ts';
import type { Column } from '../../resource.ts';
import { getObjects, getString } from '../../../apimachinery/field-accessors.ts';
import {
  isPodTerminal,
  formatPodReady,
  formatPodRestarts,
  formatPodStatus,
} from './status-columns.ts';

const formatPodIp = (pod: JsonObject): string =>
  getString(getObjects(pod, 'status', 'podIPs')[0], 'ip') ||
  getString(pod, 'status', 'podIP') ||
  '<none>';

function formatReadinessGates(pod: JsonObject): string {
  const gates = getObjects(pod, 'spec', 'readinessGates');
  const satisfied = gates.filter(
    (gate) => getString(findCondition(pod, getString(gate, 'conditionType')), 'status') === 'True',
  );
  return gates.length === 0 ? '<none>' : `${satisfied.length}/${gates.length}`;
}

/** A cell that uses another member must add it here. */
export const readPodColumnMembers = createMemberReader({
  metadata: { ...tableMetadata, deletionTimestamp: 'value' },
  spec: {
    containers: {},
    initContainers: { name: 'value', restartPolicy: 'value' },
    nodeName: 'value',
    readinessGates: 'value',
  },
  status: 'value',
});

export const podColumns: readonly Column[] = withNameAndAge(
  column('Ready', 'Ready containers out of the total.', formatPodReady),
  column('Status', 'Summary of the pod status.', formatPodStatus),
  column(
    'Restarts',
    'Number of container restarts and time since the last one.',
    formatPodRestarts,
  ),
  wideColumn('IP', 'First address of the pod.', formatPodIp),
  wideColumn('Node', 'Node the pod is bound to.', stringCell('spec.nodeName', '<none>')),
  wideColumn(
    'Nominated Node',
    'Node on which the scheduler is preempting other pods for this one.',
    stringCell('status.nominatedNodeName', '<none>'),
  ),
  wideColumn(
    'Readiness Gates',
    'Satisfied readiness gates out of the total.',
    formatReadinessGates,
  ),
);

/** Marks the row of a finished Pod as Completed, so that clients can hide it. */
export function podRowConditions(pod: JsonObject): readonly Json[] | undefined {
  if (!isPodTerminal(pod)) return undefined;
  const phase = getString(pod, 'status', 'phase');
  const message = phase === 'Succeeded' ? 'The pod has completed successfully.' : 'The pod failed.';
  return [{ type: 'Completed', status: 'True', reason: phase, message }];
}
