// Strategy for ResourceSlice, in which a DRA driver publishes devices and the nodes that can access
// them. The driver, pool and node are immutable, because the NodeRestriction admission plugin
// checks a node's ownership of a slice only on create and delete.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, withNameAndAge } from '../columns/cells.js';
import { bindingConditions, deviceFact, poolName } from './device-attributes.js';
import { consumesCounters, sharedCounters, checkPolicies } from './shared-counters.js';
import type { Kind } from '../kind.js';
import {
  against,
  all,
  facts,
  given,
  immutable,
  inTurn,
  keys,
  list,
  optional,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import { child, children, flag, isSet } from '../validation/field-accessors.js';
import {
  atLeast,
  bytesMax,
  csiDriverName,
  dnsLabel,
  itemsMax,
  labelValue,
  oneOf,
  qualifiedName,
  subdomain,
  textThat,
} from '../validation/value-validators.js';

const places = ['nodeName', 'nodeSelector', 'allNodes', 'perDeviceNodeSelection'] as const;
const ofDevice = ['nodeName', 'nodeSelector', 'allNodes'] as const;
const quoted = (fields: readonly string[]): string[] => fields.map((field) => `\`${field}\``);

const onePlace = `exactly one of ${quoted(places).join(', ')} is required`;
const onePlaceEach =
  'exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec';
const placeOfAll =
  '`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec';

const placesIn = (object: JsonObject, fields: readonly string[]): readonly string[] =>
  fields.filter((field) => isSet(object, field) && object[field] !== false && object[field] !== '');

/** Node selection is specified either once for the whole slice or for each device. */
const checkPlaces: Rule = (spec, at) => {
  const named = placesIn(spec, places);
  if (named.length === 0) at.required('', onePlace);
  if (named.length > 1)
    at.invalid('', `{${quoted(named).join(', ')}}`, `${onePlace}, but multiple fields are set`);
  const isEach = flag(spec, 'perDeviceNodeSelection');
  at.each('devices', children(spec, 'devices'), (device) => {
    const own = placesIn(device, ofDevice);
    if (!isEach && own.length > 0) at.invalid('', null, placeOfAll);
    if (isEach && own.length === 0) at.required('', onePlaceEach);
    if (isEach && own.length > 1) at.invalid('', `{${quoted(own).join(', ')}}`, onePlaceEach);
  });
};

const onlyTrue: Rule = (spec, at) => {
  for (const place of ['allNodes', 'perDeviceNodeSelection'])
    if (spec[place] === false) at.invalid(place, false, 'must be either unset or set to true');
};

const number = String.raw`(?:0|[1-9]\d*)`;
const word = String.raw`(?:${number}|\d*[a-zA-Z-][\da-zA-Z-]*)`;
const semver = new RegExp(
  String.raw`^${number}\.${number}\.${number}(?:-${word}(?:\.${word})*)?(?:\+[\da-zA-Z-]+(?:\.[\da-zA-Z-]+)*)?$`,
);
const isVersion = (text: string): boolean => semver.test(text);

const forms = {
  IntValue: 'int',
  BoolValue: 'bool',
  StringValue: 'string',
  VersionValue: 'version',
  IntValues: 'ints',
  BoolValues: 'bools',
  StringValues: 'strings',
  VersionValues: 'versions',
};
const oneValue = 'exactly one value must be specified';

const checkValue: Rule = (attribute, at) => {
  const named = Object.values(forms).filter((form) => isSet(attribute, form));
  if (named.length === 0) at.invalid('', '', oneValue);
  if (named.length < 2) return;
  // kube-apiserver shows the value with Go field names.
  const shown = Object.entries(forms).map(([name, form]) => [name, attribute[form] ?? null]);
  // Safe because all entries are JSON values.
  at.invalid('', Object.fromEntries(shown) as JsonObject, oneValue);
};

const attribute = facts(
  {
    string: given(bytesMax(64)),
    version: given(
      inTurn(
        bytesMax(64),
        textThat(isVersion, 'must be a string compatible with semver.org spec 2.0.0'),
      ),
    ),
  },
  checkValue,
);

const factsMax = 32;

const checkFacts: Rule = (device, at) => {
  const attributes = child(device, 'attributes') ?? {};
  const names = Object.keys(attributes);
  const count = names.length + Object.keys(child(device, 'capacity') ?? {}).length;
  if (count > factsMax)
    at.invalid(
      '',
      count,
      `the total number of attributes and capacities must not exceed ${factsMax}`,
    );
  else for (const name of names) at.check(`attributes[${name}]`, attributes[name], attribute);
};

const taint = {
  key: qualifiedName,
  value: optional(labelValue),
  effect: required(oneOf('NoExecute', 'NoSchedule', 'None')),
};

const device = all(
  facts(
    {
      name: [dnsLabel, unique],
      attributes: keys(deviceFact),
      capacity: keys(deviceFact),
      taints: [itemsMax(16), list(taint)],
      consumesCounters,
    },
    checkFacts,
    checkPolicies,
  ),
  bindingConditions,
);

/**
 * A slice may have fewer devices if any of them has taints or consumes counters, since those are
 * larger.
 */
const checkDevices: Rule = (spec, at) => {
  const told = ['taints', 'consumesCounters'];
  const isLong = children(spec, 'devices').some((each) =>
    told.some((field) => children(each, field).length > 0),
  );
  at.check('devices', spec['devices'], inTurn(itemsMax(isLong ? 64 : 128), list(device)));
  if (isSet(spec, 'sharedCounters') && isSet(spec, 'devices'))
    at.invalid('', '', 'only one of `sharedCounters` or `devices` is allowed');
};

const spec = facts(
  {
    // A DRA driver name has the same format as a CSI driver name.
    driver: csiDriverName,
    pool: {
      name: poolName,
      resourceSliceCount: atLeast(1, 'must be greater than zero'),
      generation: atLeast(0, 'must be greater than or equal to zero'),
    },
    nodeName: given(
      inTurn(
        textThat((name) => name !== '', 'must be either unset or set to a non-empty string'),
        subdomain,
      ),
    ),
  },
  onlyTrue,
  checkPlaces,
  { sharedCounters },
  checkDevices,
);

export const resourceSlice: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Node', 'Node the devices are on.', 'spec.nodeName'),
    column('Driver', 'Driver of the devices.', 'spec.driver'),
    column('Pool', 'Pool the devices belong to.', 'spec.pool.name'),
  ),
  selectableFields: { 'spec.nodeName': '', 'spec.driver': '' },

  validate: against({ spec }),
  validateUpdate: immutable('spec.pool.name', 'spec.driver', 'spec.nodeName'),
};
