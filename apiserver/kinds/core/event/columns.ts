// Table columns and selectable fields for Events. They accept both the core/v1 field names
// (`involvedObject`, `message`) and the events.k8s.io/v1 names (`regarding`, `note`).
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { column, objectAt, scalarAt, wideColumn } from '../../columns/cells.ts';
import { ageOf } from '../../columns/duration.ts';
import type { Kind } from '../../kind.ts';
import type { Cell, Column } from '../../resource.ts';
import { isSet, getInt } from '../../../apimachinery/field-accessors.ts';

function firstSeen(event: JsonObject): Cell {
  const first = scalarAt(event, 'firstTimestamp') || scalarAt(event, 'deprecatedFirstTimestamp');
  return ageOf(first === '' ? scalarAt(event, 'eventTime') : first);
}

function lastSeen(event: JsonObject): Cell {
  if (isSet(event, 'series')) return ageOf(scalarAt(event, 'series', 'lastObservedTime'));
  const last = scalarAt(event, 'lastTimestamp') || scalarAt(event, 'deprecatedLastTimestamp');
  return last === '' ? firstSeen(event) : ageOf(last);
}

const involvedObject = (event: JsonObject): JsonObject =>
  objectAt(event, isSet(event, 'regarding') ? 'regarding' : 'involvedObject');

function eventObject(event: JsonObject): string {
  const kind = scalarAt(involvedObject(event), 'kind').toLowerCase();
  const name = scalarAt(involvedObject(event), 'name');
  return name === '' ? kind : `${kind}/${name}`;
}

const reporter = (event: JsonObject): string =>
  scalarAt(event, 'reportingComponent') || scalarAt(event, 'reportingController');

export const eventComponent = (event: JsonObject): string =>
  scalarAt(event, 'source', 'component') ||
  scalarAt(event, 'deprecatedSource', 'component') ||
  reporter(event);

function eventSource(event: JsonObject): string {
  const source = objectAt(event, isSet(event, 'source') ? 'source' : 'deprecatedSource');
  const component = scalarAt(source, 'component') || reporter(event);
  const instance = scalarAt(source, 'host') || scalarAt(event, 'reportingInstance');
  return instance === '' ? component : `${component}, ${instance}`;
}

function eventCount(event: JsonObject): number {
  if (isSet(event, 'series')) return getInt(event, 'series', 'count');
  return getInt(event, 'count') || getInt(event, 'deprecatedCount') || 1;
}

export const eventColumns: readonly Column[] = [
  column('Last Seen', 'Time since the event was last seen.', lastSeen),
  column('Type', 'Normal or Warning.', 'type'),
  column('Reason', 'Short, machine-readable reason for the event.', 'reason'),
  column('Object', 'Object that the event is about.', eventObject),
  wideColumn('Subobject', 'Part of the object the event is about.', (event) =>
    scalarAt(involvedObject(event), 'fieldPath'),
  ),
  wideColumn('Source', 'Component that reported the event.', eventSource),
  column('Message', 'Human-readable description of the event.', (event) =>
    (scalarAt(event, 'message') || scalarAt(event, 'note')).trim(),
  ),
  wideColumn('First Seen', 'Time since the event was first seen.', firstSeen),
  wideColumn('Count', 'How often the event was seen.', eventCount),
  column('Name', 'Name of the event.', 'metadata.name', { format: 'name', wide: true }),
];

const referenceFields = [
  'kind',
  'namespace',
  'name',
  'uid',
  'apiVersion',
  'resourceVersion',
  'fieldPath',
];

/**
 * Returns the selectable fields other than `source`. The arguments are the API group's names for
 * the involved object and reporting controller fields.
 */
export const eventSelectableFields = (
  objectField: string,
  reporterField: string,
): Required<Kind>['selectableFields'] => ({
  ...Object.fromEntries(
    referenceFields.map((name) => [
      `${objectField}.${name}`,
      (event: JsonObject) => scalarAt(involvedObject(event), name),
    ]),
  ),
  reason: { whenUnset: '' },
  type: { whenUnset: '' },
  [reporterField]: reporter,
});
