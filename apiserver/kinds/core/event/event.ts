// Strategies for Event in core/v1 and events.k8s.io/v1. Legacy events are barely validated. New
// ones must specify the reporting controller, action, reason and time.
import type { Kind } from '../../kind.js';
import {
  against,
  againstOld,
  all,
  type Fact,
  facts,
  given,
  optional,
  present,
  required,
  shownAs,
  skipsAbsent,
  unchanged,
} from '../../validation/validators.js';
import { isSet, text } from '../../validation/field-accessors.js';
import { qualifiedName } from '../../validation/value-validators.js';
import { eventColumns, eventComponent, fieldsOf } from './columns.js';
import { eventFromStored, eventToStored } from './conversion.js';

const charactersMax = (max: number): Fact =>
  skipsAbsent((value, at) => {
    if (typeof value === 'string' && value.length > max)
      at.invalid('', '', `can have at most ${max} characters`);
  });

const word = all(required(), charactersMax(128));

/** Field names that differ between the two API groups. */
interface Names {
  readonly object: string;
  readonly controller: string;
  readonly message: string;
}

/** An event without `eventTime` comes from a legacy client, and only its namespace is checked. */
function eventRules({ object, controller, message }: Names): Required<Kind>['validate'] {
  const timed = facts({
    [controller]: [required(), qualifiedName],
    reportingInstance: word,
    action: word,
    reason: word,
    [message]: shownAs('message', charactersMax(1024)),
  });
  return against((event, at) => {
    const isTimed = isSet(event, 'eventTime');
    const namespace = text(event, 'metadata', 'namespace');
    const subject = text(event, object, 'namespace');
    const fits =
      subject === ''
        ? namespace === 'default' || (isTimed && namespace === 'kube-system')
        : isTimed || subject === namespace;
    if (!fits) at.invalid('involvedObject.namespace', subject, 'does not match event.namespace');
    if (isTimed) timed(event, at);
  });
}

const unset: Fact = (_value, at) => {
  at.invalid('', '', 'needs to be unset');
};

/** Additional checks for creating an event through events.k8s.io/v1. */
const newEvent = facts({
  eventTime: present(),
  type: (type, at) => {
    if (type !== 'Normal' && type !== 'Warning')
      at.invalid('', '', `has invalid value: ${typeof type === 'string' ? type : ''}`);
  },
  deprecatedFirstTimestamp: shownAs('firstTimestamp', given(unset)),
  deprecatedLastTimestamp: shownAs('lastTimestamp', given(unset)),
  deprecatedCount: shownAs('count', optional(unset)),
  deprecatedSource: shownAs(
    'source',
    facts((source, at) => {
      if (text(source, 'component') !== '' || text(source, 'host') !== '') unset(source, at);
    }),
  ),
  series: {
    count: (count, at) => {
      if (Number(count ?? 0) < 2) at.invalid('', '', 'should be at least 2');
    },
    lastObservedTime: required(),
  },
});

export const event: Kind = {
  shortNames: ['ev'],
  columns: eventColumns,
  selectableFields: {
    ...fieldsOf('involvedObject', 'reportingComponent'),
    source: eventComponent,
  },

  validate: eventRules({
    object: 'involvedObject',
    controller: 'reportingComponent',
    message: 'message',
  }),
  allowCreateOnUpdate: true,
};

/** Serves the core/v1 objects under the field names of events.k8s.io/v1. */
export const renamedEvent: Kind = {
  shortNames: ['ev'],
  columns: eventColumns,
  selectableFields: fieldsOf('regarding', 'reportingController'),
  storedVersion: 'v1',
  conversion: { fromStored: eventFromStored, toStored: eventToStored },

  validate: eventRules({
    object: 'regarding',
    controller: 'reportingController',
    message: 'note',
  }),
  validateCreate: against(newEvent),
  validateUpdate: againstOld(
    unchanged(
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
};
