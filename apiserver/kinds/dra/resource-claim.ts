// Strategies for the DRA kinds that request devices: DeviceClass, ResourceClaim and
// ResourceClaimTemplate.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, withNameAndAge } from '../columns/cells.js';
import {
  checkClaimStatus,
  forgetTaken,
  opaque,
  someOfNames,
  namesIn,
} from './resource-claim-status.js';
import { deviceFact } from './device-attributes.js';
import type { Kind } from '../kind.js';
import { dependingOn } from '../validation/union-validators.js';
import { defaults, each, when, whenEmpty } from '../validation/defaults.js';
import {
  against,
  all,
  type Fact,
  facts,
  given,
  immutable,
  list,
  optional,
  present,
  type Rule,
  unique,
} from '../validation/validators.js';
import { asText, children, integer, isSet, text } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { isExtended } from '../validation/resource-names.js';
import {
  dnsLabel,
  itemsMax,
  labelValue,
  oneOf,
  qualifiedName,
  refused,
  subdomain,
  textThat,
} from '../validation/value-validators.js';

function claimState(claim: JsonObject): string {
  const states: string[] = [];
  const isGoing = isSet(claim, 'metadata', 'deletionTimestamp');
  if (isGoing) states.push('deleted');
  if (isSet(claim, 'status', 'allocation')) {
    states.push('allocated');
    if (children(claim, 'status', 'reservedFor').length > 0) states.push('reserved');
  } else if (!isGoing) states.push('pending');
  return states.join(',');
}

const tolerations = each({ operator: whenEmpty('Equal') });
/** Defaults shared by exact requests and `firstAvailable` subrequests. */
const requestDefaults = {
  allocationMode: whenEmpty('ExactCount'),
  count: when(({ allocationMode }) => allocationMode === 'ExactCount', whenEmpty(1)),
  tolerations,
};
const claimDefaults = defaults({
  devices: defaults({
    requests: each({
      exactly: defaults(requestDefaults),
      firstAvailable: each(requestDefaults),
    }),
  }),
});

const checkCount: Rule = (request, at) => {
  const [mode, count] = [text(request, 'allocationMode'), integer(request, 'count')];
  if (mode === 'ExactCount' && count <= 0) at.invalid('count', count, 'must be greater than zero');
  if (mode === 'All' && count !== 0)
    at.invalid('count', count, "must not be specified when allocationMode is 'All'");
};
const selectors = all(itemsMax(32), list({ cel: present() }));
const effects = oneOf('NoExecute', 'NoSchedule', 'None');
const tolerated = facts(
  { key: optional(qualifiedName), effect: optional(effects) },
  dependingOn('operator', {
    Exists: { value: optional(refused('must be empty for operator `Exists`')) },
    Equal: { value: labelValue },
    otherwise: { operator: oneOf('Equal', 'Exists') },
  }),
);

const wanted = facts(
  {
    tolerations: list(tolerated),
    deviceClassName: optional(subdomain),
    allocationMode: oneOf('All', 'ExactCount'),
    selectors,
  },
  checkCount,
);

const oneForm = 'exactly one of `exactly` or `firstAvailable` is required';

const checkForm: Rule = (request, at) => {
  const hasSeveral = children(request, 'firstAvailable').length > 0;
  if (!isSet(request, 'exactly') && !hasSeveral) at.required('', oneForm);
  if (isSet(request, 'exactly') && hasSeveral)
    at.invalid('', null, `${oneForm}, but multiple fields are set`);
};

const checkAttribute: Rule = (constraint, at) => {
  if (!isSet(constraint, 'matchAttribute') && !isSet(constraint, 'distinctAttribute'))
    at.required(
      '',
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    );
};
/** A constraint can span several drivers, so its attribute name must include a domain. */
const attribute: Fact = (value, at) => {
  const name = asText(value);
  if (name !== '' && !name.includes('/')) at.invalid('', name, 'must include a domain');
  else deviceFact(name, at);
};

/** Validates constraints and configurations, which apply to all requests or to those they name. */
const checkNamed: Rule = (devices, at) => {
  const known = someOfNames(namesIn(devices));
  const constraint = facts(
    { requests: known, matchAttribute: given(attribute), distinctAttribute: given(attribute) },
    checkAttribute,
  );
  at.check('constraints', devices['constraints'], all(itemsMax(32), list(constraint)));
  at.check('config', devices['config'], all(itemsMax(32), list({ requests: known, opaque })));
};

const claimSpec = {
  devices: facts(
    {
      requests: [
        itemsMax(32),
        list(
          facts(
            {
              name: [optional(dnsLabel), unique],
              exactly: wanted,
              firstAvailable: [itemsMax(8), list([{ name: [optional(dnsLabel), unique] }, wanted])],
            },
            checkForm,
          ),
        ),
      ],
    },
    checkNamed,
  ),
};

export const deviceClass: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(),

  validate: against({
    spec: {
      selectors,
      config: [itemsMax(32), list({ opaque })],
      extendedResourceName: given(textThat(isExtended, 'must be a valid extended resource name')),
    },
  }),
};

export const resourceClaim: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(column('State', 'Pending, allocated, reserved, deleted.', claimState)),

  ...withStatus(),
  validate: against({ spec: claimSpec }),
  // The spec is immutable, because admission checks it only when the claim is created.
  validateUpdate: immutable('spec'),
  prepareForStatusUpdate: forgetTaken,
  validateStatusUpdate: checkClaimStatus,
  applyDefaults: defaults({
    spec: claimDefaults,
    status: defaults({
      allocation: defaults({ devices: defaults({ results: each({ tolerations }) }) }),
    }),
  }),
};

export const resourceClaimTemplate: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(),

  validate: against({ spec: { spec: claimSpec } }),
  validateUpdate: immutable('spec'),
  applyDefaults: defaults({ spec: defaults({ spec: claimDefaults }) }),
};
