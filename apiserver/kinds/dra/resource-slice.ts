// Strategy for ResourceSlice, in which a DRA driver publishes devices and the nodes that can access
// them. The driver, pool and node are immutable, because the NodeRestriction admission plugin
// checks a node's ownership of a slice only on create and delete.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import {
  bindingConditions,
  deviceAttributeName,
  poolName,
  mapKeys,
  uniqueKey,
} from './device-attributes.ts';
import {
  consumesCounters,
  sharedCounters,
  checkCounterReferences,
  checkRequestPolicies,
} from './shared-counters.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  allOf,
  type FieldValidator,
  objectValidator,
  ifSet,
  immutable,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  fromRelease,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  getString,
  isSet,
} from '../../apimachinery/field-accessors.ts';
import {
  atLeast,
  maxBytes,
  csiDriverName,
  dnsLabel,
  maxItems,
  labelValue,
  oneOf,
  qualifiedName,
  subdomain,
  stringWhere,
} from '../validation/value-validators.ts';
import { nodeSelector } from '../core/pod/node-selector.ts';
import { isNonNil } from '../../schema/empty-collections.ts';

const sliceNodeFields = ['nodeName', 'nodeSelector', 'allNodes', 'perDeviceNodeSelection'] as const;
const deviceNodeFields = ['nodeName', 'nodeSelector', 'allNodes'] as const;
const quoted = (fields: readonly string[]): string[] => fields.map((field) => `\`${field}\``);

const sliceSelectionMessage = `exactly one of ${quoted(sliceNodeFields).join(', ')} is required`;
const deviceSelectionMessage =
  'exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec';
const perDeviceOnlyMessage =
  '`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec';

const fieldsThatAreSet = (object: JsonObject, fields: readonly string[]): readonly string[] =>
  fields.filter((field) => isSet(object, field) && object[field] !== false && object[field] !== '');

const trueOrUnset: FieldValidator = (value, ctx) => {
  if (value === false) ctx.invalid('', false, 'must be either unset or set to true');
};

const deviceNodes = objectValidator(
  {
    nodeName: ifSet(
      stopAtFirstError(
        stringWhere((name) => name !== '', 'must not be empty'),
        subdomain,
      ),
    ),
    nodeSelector,
  },
  { allNodes: trueOrUnset },
);

/** Node selection is specified either once for the whole slice or for each device. */
const checkNodeSelection: ObjectValidator = (spec, ctx) => {
  const present = fieldsThatAreSet(spec, sliceNodeFields);
  if (present.length === 0) ctx.required('', sliceSelectionMessage);
  if (present.length > 1)
    ctx.invalid(
      '',
      `{${quoted(present).join(', ')}}`,
      `${sliceSelectionMessage}, but multiple fields are set`,
    );
  const isPerDevice = getBool(spec, 'perDeviceNodeSelection');
  ctx.each('devices', getObjects(spec, 'devices'), (device) => {
    const deviceFields = fieldsThatAreSet(device, deviceNodeFields);
    if (!isPerDevice && deviceNodeFields.some((field) => isSet(device, field)))
      ctx.invalid('', null, perDeviceOnlyMessage, { reads: ['perDeviceNodeSelection'] });
    if (isPerDevice) deviceNodes(device, ctx);
    if (isPerDevice && deviceFields.length === 0) ctx.required('', deviceSelectionMessage);
    if (isPerDevice && deviceFields.length > 1)
      ctx.invalid('', `{${quoted(deviceFields).join(', ')}}`, deviceSelectionMessage);
  });
};

const number = String.raw`(?:0|[1-9]\d*)`;
const prereleaseId = String.raw`(?:${number}|\d*[a-zA-Z-][\da-zA-Z-]*)`;
const semver = new RegExp(
  String.raw`^${number}\.${number}\.${number}(?:-${prereleaseId}(?:\.${prereleaseId})*)?(?:\+[\da-zA-Z-]+(?:\.[\da-zA-Z-]+)*)?$`,
);
const isVersion = (text: string): boolean => semver.test(text);

const valueFields = {
  IntValue: 'int',
  BoolValue: 'bool',
  StringValue: 'string',
  VersionValue: 'version',
  IntValues: 'ints',
  BoolValues: 'bools',
  StringValues: 'strings',
  VersionValues: 'versions',
};
const oneValueMessage = 'exactly one value must be specified';

const checkDeclaredValue: ObjectValidator = (attribute, ctx) => {
  const fields = Object.values(valueFields);
  const present = fields.filter((field) => isSet(attribute, field));
  const choices = quoted(fields).join(', ');
  if (present.length === 0)
    ctx.invalid('', '', `must specify one of: ${choices}`, { origin: 'incomplete' });
  if (present.length > 1)
    ctx.invalid('', `{${present.join(', ')}}`, `must specify exactly one of: ${choices}`);
};

const checkValue: ObjectValidator = (attribute, ctx) => {
  const present = Object.values(valueFields).filter((field) => isSet(attribute, field));
  if (present.length === 0 && ctx.release.hasRule(35))
    ctx.invalid('', '', oneValueMessage, { origin: 'incomplete' });
  else if (present.length === 0) ctx.required('', oneValueMessage);
  if (present.length < 2) return;
  // kube-apiserver shows the value with Go field names.
  const goEntries = Object.entries(valueFields).map(([name, field]) => [
    name,
    attribute[field] ?? null,
  ]);
  // Safe because all entries are JSON values.
  ctx.invalid('', Object.fromEntries(goEntries) as JsonObject, oneValueMessage);
};

const attribute = objectValidator(
  {
    string: ifSet(maxBytes(64)),
    version: ifSet(
      stringWhere(isVersion, 'must be a string compatible with semver.org spec 2.0.0'),
      maxBytes(64),
    ),
  },
  fromRelease(37, objectValidator(checkDeclaredValue), objectValidator(checkValue)),
);

const maxAttributesAndCapacities = 32;

const checkAttributes: ObjectValidator = (device, ctx) => {
  const attributes = getObject(device, 'attributes') ?? {};
  const names = Object.keys(attributes);
  const count = names.length + Object.keys(getObject(device, 'capacity') ?? {}).length;
  if (count > maxAttributesAndCapacities)
    ctx.invalid(
      '',
      count,
      `the total number of attributes and capacities must not exceed ${maxAttributesAndCapacities}`,
    );
  else for (const name of names) ctx.check(`attributes[${name}]`, attributes[name], attribute);
};

export const deviceTaint = {
  key: qualifiedName,
  value: ifNonEmpty(labelValue),
  effect: mustBeNonEmpty(oneOf('NoExecute', 'NoSchedule', 'None')),
};

const device = allOf(
  objectValidator(
    {
      name: [dnsLabel, uniqueKey],
      attributes: mapKeys(deviceAttributeName),
      capacity: mapKeys(deviceAttributeName),
      taints: [maxItems(16), eachItem(deviceTaint)],
      consumesCounters,
    },
    checkAttributes,
    checkRequestPolicies,
  ),
  bindingConditions,
);

/**
 * A slice may have fewer devices if any of them has taints or consumes counters, since those are
 * larger.
 */
const checkDevices: ObjectValidator = (spec, ctx) => {
  const advancedFields = ['taints', 'consumesCounters'];
  const usesAdvancedFields = getObjects(spec, 'devices').some((item) =>
    advancedFields.some((field) => getObjects(item, field).length > 0),
  );
  ctx.check(
    'devices',
    spec['devices'],
    stopAtFirstError(maxItems(usesAdvancedFields ? 64 : 128), eachItem(device)),
  );
  // A gate that is off also drops an empty list.
  const hasCounters =
    isNonNil(spec, 'sharedCounters') && ctx.release.isEnabled('DRAPartitionableDevices');
  if (!ctx.release.hasRule(35)) checkCounterReferences(spec, ctx);
  else if (hasCounters && isNonNil(spec, 'devices'))
    ctx.invalid('', '', 'only one of `sharedCounters` or `devices` is allowed');
};

const singleTermSelector = objectValidator(nodeSelector, (selector, ctx) => {
  const field = 'nodeSelectorTerms';
  if (getObjects(selector, field).length !== 1)
    ctx.invalid(field, selector[field], 'must have exactly one node selector term');
});

const spec = objectValidator(
  {
    // A DRA driver name has the same format as a CSI driver name.
    driver: csiDriverName,
    nodeSelector: singleTermSelector,
    pool: {
      name: poolName,
      resourceSliceCount: atLeast(1, 'must be greater than zero'),
      generation: atLeast(0, 'must be greater than or equal to zero'),
    },
    nodeName: ifSet(
      stopAtFirstError(
        stringWhere((name) => name !== '', 'must be either unset or set to a non-empty string'),
        subdomain,
      ),
    ),
  },
  { allNodes: trueOrUnset, perDeviceNodeSelection: trueOrUnset },
  checkNodeSelection,
  { sharedCounters },
  checkDevices,
);

function addTaintTimes(slice: JsonObject, now: string): void {
  for (const item of getObjects(slice, 'spec', 'devices'))
    for (const taint of getObjects(item, 'taints')) taint['timeAdded'] ??= now;
}

export const resourceSlice: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Node', 'Node the devices are on.', 'spec.nodeName'),
    column('Driver', 'Driver of the devices.', 'spec.driver'),
    column('Pool', 'Pool the devices belong to.', 'spec.pool.name'),
  ),
  selectableFields: { 'spec.nodeName': { whenUnset: '' }, 'spec.driver': { whenUnset: '' } },

  prepareForCreate: (slice, { now }) => {
    addTaintTimes(slice, now);
  },
  prepareForUpdate: (slice, _old, { now }) => {
    addTaintTimes(slice, now);
  },
  validate: createValidator({ spec }),
  validateUpdate: immutable('spec.pool.name', 'spec.driver', 'spec.nodeName'),
  warnings: (slice, _old, release) => {
    const driver = getString(slice, 'spec', 'driver');
    if (driver === driver.toLowerCase() || !release.hasRule(35)) return [];
    return [
      `spec.driver: driver names should be lowercase; "${driver}" contains uppercase characters`,
    ];
  },
  checksNameOn: ['create'],
};
