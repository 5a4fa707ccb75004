// Strategies for the DRA kinds that request devices: DeviceClass, ResourceClaim and
// ResourceClaimTemplate.
import { stringOrEmpty, type JsonObject } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import {
  validateResourceClaimStatus,
  dropDeallocatedDeviceStatus,
  opaqueDeviceConfig,
  requestNameRefs,
  deviceRequestNames,
} from './resource-claim-status.ts';
import { deviceAttributeName } from './device-attributes.ts';
import {
  claimSelectorErrors,
  deviceClassSelectorErrors,
  maxSelectorBytes,
} from './device-selectors.ts';
import type { Kind } from '../kind.ts';
import { dependingOn } from '../validation/union-validators.ts';
import { defaults, itemDefaults, defaultIf, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  allOf,
  type FieldValidator,
  objectValidator,
  ifSet,
  immutable,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  type ObjectValidator,
  unique,
  fromRelease,
  mustBeNonEmpty,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getInt,
  isSet,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { isExtendedResource } from '../validation/resource-names.ts';
import {
  dnsLabel,
  maxBytes,
  maxItems,
  labelValue,
  oneOf,
  qualifiedName,
  alwaysInvalid,
  subdomain,
  stringWhere,
} from '../validation/value-validators.ts';
import { templateMeta } from '../core/persistent-volume-claim/claim-spec.ts';
import { untouched } from '../validation/ratcheting.ts';

function formatClaimState(claim: JsonObject): string {
  const states: string[] = [];
  const isDeleting = isSet(claim, 'metadata', 'deletionTimestamp');
  if (isDeleting) states.push('deleted');
  if (isSet(claim, 'status', 'allocation')) {
    states.push('allocated');
    if (getObjects(claim, 'status', 'reservedFor').length > 0) states.push('reserved');
  } else if (!isDeleting) states.push('pending');
  return states.join(',');
}

const tolerations = itemDefaults({ operator: whenEmpty('Equal') });
/** Defaults shared by exact requests and `firstAvailable` subrequests. */
const requestDefaults = {
  allocationMode: whenEmpty('ExactCount'),
  count: defaultIf(({ allocationMode }) => allocationMode === 'ExactCount', whenEmpty(1)),
  tolerations,
};
const claimDefaults = defaults({
  devices: defaults({
    requests: itemDefaults({
      exactly: defaults(requestDefaults),
      firstAvailable: itemDefaults(requestDefaults),
    }),
  }),
});

const checkCount: ObjectValidator = (request, ctx) => {
  const [mode, count] = [getString(request, 'allocationMode'), getInt(request, 'count')];
  if (mode === 'ExactCount' && count <= 0) ctx.invalid('count', count, 'must be greater than zero');
  if (mode === 'All' && count !== 0)
    ctx.invalid('count', count, "must not be specified when allocationMode is 'All'");
};
const selectors = allOf(
  maxItems(32),
  eachItem({ cel: mustBeSet(objectValidator({ expression: maxBytes(maxSelectorBytes) })) }),
);
const effects = fromRelease(
  35,
  oneOf('NoExecute', 'NoSchedule', 'None'),
  oneOf('NoExecute', 'NoSchedule'),
);
const deviceToleration = objectValidator(
  { key: ifNonEmpty(qualifiedName), effect: ifNonEmpty(effects) },
  dependingOn('operator', {
    Exists: { value: ifNonEmpty(alwaysInvalid('must be empty for operator `Exists`')) },
    Equal: { value: labelValue },
    otherwise: { operator: oneOf('Equal', 'Exists') },
  }),
);

const deviceRequest = objectValidator(
  {
    tolerations: [maxItems(16), eachItem(deviceToleration)],
    deviceClassName: mustBeNonEmpty(subdomain),
    allocationMode: oneOf('All', 'ExactCount'),
    selectors,
  },
  checkCount,
);

const exactlyOneMessage = 'exactly one of `exactly` or `firstAvailable` is required';

const checkRequestUnion: ObjectValidator = (request, ctx) => {
  const hasSubrequests = getObjects(request, 'firstAvailable').length > 0;
  if (!isSet(request, 'exactly') && !hasSubrequests) ctx.required('', exactlyOneMessage);
  if (isSet(request, 'exactly') && hasSubrequests)
    ctx.invalid('', null, `${exactlyOneMessage}, but multiple fields are set`);
};

const checkAttribute: ObjectValidator = (constraint, ctx) => {
  // Kubernetes 1.34 keeps and validates distinctAttribute even while its feature gate is off.
  const field = ['matchAttribute', 'distinctAttribute'].find((name) => isSet(constraint, name));
  if (field !== undefined) ctx.check(field, constraint[field], attribute);
  else if (!ctx.release.hasRule('DRAConsumableCapacity')) ctx.required('matchAttribute');
  else
    ctx.required(
      '',
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    );
};
/** A constraint can span several drivers, so its attribute name must include a domain. */
const attribute: FieldValidator = (value, ctx) => {
  const name = stringOrEmpty(value);
  if (name !== '' && !name.includes('/')) ctx.invalid('', name, 'must include a domain');
  deviceAttributeName(name, ctx);
};

/** Validates constraints and configurations, which apply to all requests or to those they name. */
const checkConstraintsAndConfig: ObjectValidator = (devices, ctx) => {
  const requestRefs = requestNameRefs(deviceRequestNames(devices));
  const constraint = objectValidator({ requests: [maxItems(32), requestRefs] }, checkAttribute);
  ctx.check('constraints', devices['constraints'], allOf(maxItems(32), eachItem(constraint)));
  ctx.check(
    'config',
    devices['config'],
    allOf(
      maxItems(32),
      eachItem({ requests: [maxItems(32), requestRefs], opaque: opaqueDeviceConfig }),
    ),
  );
};

const claimSpec = {
  devices: objectValidator(
    {
      requests: [
        maxItems(32),
        eachItem(
          objectValidator(
            {
              name: [dnsLabel, unique],
              exactly: deviceRequest,
              firstAvailable: [
                maxItems(8),
                eachItem([{ name: [dnsLabel, unique] }, deviceRequest]),
              ],
            },
            checkRequestUnion,
          ),
        ),
      ],
    },
    checkConstraintsAndConfig,
  ),
};

/** frontdesk 0.2.0 stored selectors that do not compile. */
const unchangedSelector = untouched(/^(.*\.selectors\[\d+\]\.cel\.expression)$/);

export const deviceClass: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(),

  validate: createValidator({
    spec: {
      selectors,
      config: [maxItems(32), eachItem({ opaque: opaqueDeviceConfig })],
      extendedResourceName: ifSet(
        stringWhere(isExtendedResource, 'must be a valid extended resource name'),
      ),
    },
  }),
  validateCel: deviceClassSelectorErrors,
  ratchets: [unchangedSelector],
};

export const resourceClaim: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('State', 'Pending, allocated, reserved, deleted.', formatClaimState),
  ),

  ...withStatus(),
  validate: createValidator({ spec: claimSpec }),
  validateCel: claimSelectorErrors('spec', (claim) => getObject(claim, 'spec')),
  // The spec is immutable, because admission checks it only when the claim is created.
  validateUpdate: immutable('spec'),
  prepareForStatusUpdate: dropDeallocatedDeviceStatus,
  validateStatusUpdate: validateResourceClaimStatus,
  applyDefaults: defaults({
    spec: claimDefaults,
    status: defaults({
      allocation: defaults({ devices: defaults({ results: itemDefaults({ tolerations }) }) }),
    }),
  }),
  ratchets: [unchangedSelector],
};

export const resourceClaimTemplate: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(),

  validate: createValidator({ spec: { metadata: templateMeta, spec: claimSpec } }),
  validateCel: claimSelectorErrors('spec.spec', (template) => getObject(template, 'spec', 'spec')),
  validateUpdate: immutable('spec'),
  applyDefaults: defaults({ spec: defaults({ spec: claimDefaults }) }),
  ratchets: [unchangedSelector],
};
