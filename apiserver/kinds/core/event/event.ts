// Strategies for Event in core/v1 and events.k8s.io/v1. Legacy events are barely validated. New
// ones must specify the reporting controller, action, reason and time.
import { equalJson } from '../../../apimachinery/json/json.ts';
import { stringOrEmpty, type KubeObject } from '../../../apimachinery/kube-object.ts';
import type { Kind } from '../../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  allOf,
  type FieldValidator,
  objectValidator,
  type ObjectValidator,
  ifSet,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  reportAs,
  skipsAbsent,
  immutableFields,
} from '../../validation/validators.ts';
import { isSet, getString } from '../../../apimachinery/field-accessors.ts';
import { qualifiedName } from '../../validation/value-validators.ts';
import { eventColumns, eventComponent, eventSelectableFields } from './columns.ts';
import { eventFromStored, eventToStored } from './conversion.ts';

const maxCharacters = (max: number): FieldValidator =>
  skipsAbsent((value, ctx) => {
    if (typeof value === 'string' && value.length > max)
      ctx.invalid('', '', `can have at most ${max} characters`);
  });

const shortRequiredString = allOf(mustBeNonEmpty(), maxCharacters(128));

/** Field names that differ between the two API groups. */
interface EventFieldNames {
  readonly object: string;
  readonly controller: string;
  readonly message: string;
}

/** An event without `eventTime` comes from a legacy client, and only its namespace is checked. */
function createEventValidator({
  object,
  controller,
  message,
}: EventFieldNames): Required<Kind>['validate'] {
  const newStyleFields = objectValidator({
    [controller]: [mustBeNonEmpty(), qualifiedName],
    reportingInstance: shortRequiredString,
    action: shortRequiredString,
    reason: shortRequiredString,
    [message]: reportAs('message', maxCharacters(1024)),
  });
  return createValidator((event, ctx) => {
    const hasEventTime = isSet(event, 'eventTime');
    const namespace = getString(event, 'metadata', 'namespace');
    const objectNamespace = getString(event, object, 'namespace');
    // An event about a cluster-scoped object belongs in `default`, or in `kube-system` if it is not
    // a legacy event. Any other legacy event must be in the namespace of its object.
    const isValidNamespace =
      objectNamespace === ''
        ? namespace === 'default' || (hasEventTime && namespace === 'kube-system')
        : hasEventTime || objectNamespace === namespace;
    if (!isValidNamespace)
      ctx.invalid('involvedObject.namespace', objectNamespace, 'does not match event.namespace', {
        reads: ['eventTime', 'metadata.namespace'],
      });
    if (hasEventTime) newStyleFields(event, ctx);
  });
}

const mustBeUnset: FieldValidator = (_value, ctx) => {
  ctx.invalid('', '', 'needs to be unset');
};

const series = objectValidator({
  count: (count, ctx) => {
    if (Number(count ?? 0) < 2) ctx.invalid('', '', 'should be at least 2');
  },
  lastObservedTime: mustBeNonEmpty(),
});

/** An unchanged series is not checked, because core/v1 accepts any. */
const checkChangedSeries: ObjectValidator<KubeObject> = (event, ctx) => {
  if (!equalJson(event['series'], ctx.old['series'])) ctx.check('series', event['series'], series);
};

/** Additional checks for creating an event through events.k8s.io/v1. */
const newEvent = objectValidator({
  eventTime: mustBeSet(),
  type: (type, ctx) => {
    if (type !== 'Normal' && type !== 'Warning')
      ctx.invalid('', '', `has invalid value: ${stringOrEmpty(type)}`);
  },
  deprecatedFirstTimestamp: reportAs('firstTimestamp', ifSet(mustBeUnset)),
  deprecatedLastTimestamp: reportAs('lastTimestamp', ifSet(mustBeUnset)),
  deprecatedCount: reportAs('count', ifNonEmpty(mustBeUnset)),
  deprecatedSource: reportAs(
    'source',
    objectValidator((source, ctx) => {
      if (getString(source, 'component') !== '' || getString(source, 'host') !== '')
        mustBeUnset(source, ctx);
    }),
  ),
  series,
});

export const event: Kind = {
  nameFormat: 'path-segment',
  shortNames: ['ev'],
  columns: eventColumns,
  selectableFields: {
    ...eventSelectableFields('involvedObject', 'reportingComponent'),
    source: eventComponent,
  },

  validate: createEventValidator({
    object: 'involvedObject',
    controller: 'reportingComponent',
    message: 'message',
  }),
  allowCreateOnUpdate: true,
  checksNameOn: ['create'],
  checksFinalizerNamesOn: [],
};

/** Serves the core/v1 objects under the field names of events.k8s.io/v1. */
export const eventsV1Event: Kind = {
  shortNames: ['ev'],
  columns: eventColumns,
  selectableFields: eventSelectableFields('regarding', 'reportingController'),
  storedVersion: 'v1',
  conversion: { fromStored: eventFromStored, toStored: eventToStored },

  validate: createEventValidator({
    object: 'regarding',
    controller: 'reportingController',
    message: 'note',
  }),
  validateCreate: createValidator(newEvent),
  validateUpdate: createUpdateValidator(
    checkChangedSeries,
    immutableFields(
      ['regarding', 'involvedObject'],
      'reason',
      ['note', 'message'],
      ['deprecatedSource', 'source'],
      ['deprecatedFirstTimestamp', 'firstTimestamp'],
      ['deprecatedLastTimestamp', 'lastTimestamp'],
      ['deprecatedCount', 'count'],
      'type',
      'eventTime',
      'action',
      'related',
      'reportingController',
      'reportingInstance',
    ),
  ),
  allowCreateOnUpdate: true,
  checksNameOn: ['create'],
};
