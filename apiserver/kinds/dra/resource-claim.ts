// Strategies for the DRA kinds that request devices: DeviceClass, ResourceClaim and
// ResourceClaimTemplate.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import {
  validateResourceClaimStatus,
  dropDeallocatedDeviceStatus,
  opaqueDeviceConfig,
  requestNameRefs,
  deviceRequestNames,
} from './resource-claim-status.ts';
import { constraintAttributeName, deviceTolerations, uniqueItem } from './device-attributes.ts';
import {
  claimSelectorErrors,
  deviceClassSelectorErrors,
  maxSelectorBytes,
} from './device-selectors.ts';
import type { Kind } from '../kind.ts';
import { defaults, itemDefaults, defaultIf, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  allOf,
  objectValidator,
  ifSet,
  eachItem,
  mustBeSet,
  type ObjectValidator,
  fromRelease,
  mustBeNonEmpty,
  createUpdateValidator,
  immutable,
  declaredImmutable,
  type FieldValidator,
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
  oneOf,
  subdomain,
  stringWhere,
  stringFormat,
} from '../validation/value-validators.ts';
import { templateMeta } from '../core/persistent-volume-claim/claim-spec.ts';
import { untouched } from '../validation/ratcheting.ts';
import { declaredSubdomain } from '../validation/declared-formats.ts';
import { validateQualifiedName } from '../../apimachinery/validation/names.ts';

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

const deviceRequest = (className: FieldValidator): FieldValidator =>
  objectValidator(
    {
      tolerations: deviceTolerations,
      deviceClassName: mustBeNonEmpty(className),
      allocationMode: oneOf('All', 'ExactCount'),
      selectors,
    },
    checkCount,
  );

const exactlyOneMessage = 'exactly one of `exactly` or `firstAvailable` is required';

const requestName = objectValidator({ name: dnsLabel }, uniqueItem('name'));

const requestAlternatives = objectValidator({
  exactly: deviceRequest(subdomain),
  firstAvailable: [maxItems(8), eachItem([requestName, deviceRequest(declaredSubdomain)])],
});

const checkRequestUnion: ObjectValidator = (request, ctx) => {
  const hasSubrequests = getObjects(request, 'firstAvailable').length > 0;
  const hasBoth = isSet(request, 'exactly') && hasSubrequests;
  if (!hasBoth || !ctx.release.hasRule(35)) requestAlternatives(request, ctx);
  if (!isSet(request, 'exactly') && !hasSubrequests) ctx.required('', exactlyOneMessage);
  if (hasBoth) ctx.invalid('', null, `${exactlyOneMessage}, but multiple fields are set`);
};

const checkAttributes: ObjectValidator = (constraint, ctx) => {
  // Kubernetes 1.34 keeps and validates distinctAttribute even while its feature gate is off.
  const fields = ['matchAttribute', 'distinctAttribute'].filter((name) => isSet(constraint, name));
  // Before 1.37, distinctAttribute is not validated beside matchAttribute.
  for (const field of ctx.release.hasRule(37) ? fields : fields.slice(0, 1))
    ctx.check(field, constraint[field], constraintAttributeName);
  if (fields.length > 0) return;
  if (!ctx.release.hasRule('DRAConsumableCapacity')) ctx.required('matchAttribute');
  else
    ctx.required(
      '',
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    );
};

/** Validates constraints and configurations, which apply to all requests or to those they name. */
const checkConstraintsAndConfig: ObjectValidator = (devices, ctx) => {
  const requestRefs = requestNameRefs(deviceRequestNames(devices));
  const constraint = objectValidator({ requests: [maxItems(32), requestRefs] }, checkAttributes);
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
      requests: [maxItems(32), eachItem(objectValidator(requestName, checkRequestUnion))],
    },
    checkConstraintsAndConfig,
  ),
};

const validateClaimSelectors = claimSelectorErrors('spec', (claim) => getObject(claim, 'spec'));

/** frontdesk 0.2.0 stored selectors that do not compile. */
const unchangedSelector = untouched(/^(.*\.selectors\[\d+\]\.cel\.expression)$/);

/** The format `k8s-extended-resource-name`. A quota prefixes the name with `requests.`. */
function validateExtendedResourceName(name: string): string[] {
  const details: string[] = [];
  if (!name.includes('/'))
    details.push("a name must be a domain-prefixed path, such as 'example.com/my-prop'");
  if (name.includes('kubernetes.io/')) details.push('must not have "kubernetes.io/" domain');
  if (name.startsWith('requests.')) details.push('must not have "requests." prefix');
  return [...details, ...validateQualifiedName(`requests.${name}`)];
}

const extendedResourceName = fromRelease(
  37,
  stringFormat(validateExtendedResourceName),
  stringWhere(isExtendedResource, 'must be a valid extended resource name'),
);

export const deviceClass: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(),

  validate: createValidator({
    spec: {
      selectors,
      config: [maxItems(32), eachItem({ opaque: opaqueDeviceConfig })],
      extendedResourceName: ifSet(extendedResourceName),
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
  validateCreate: createValidator({ spec: claimSpec }),
  // The spec is immutable, because admission checks it only when the claim is created. From 1.35
  // on, an update therefore does not validate it again.
  validateUpdate: createUpdateValidator(
    objectValidator({ spec: fromRelease(35, [], claimSpec) }),
    declaredImmutable('spec'),
  ),
  *validateCel(claim, old, _warn, release) {
    return old !== undefined && release.hasRule(35) ? [] : yield* validateClaimSelectors(claim);
  },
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
  validateUpdate: immutable('spec'),
  validateCel: claimSelectorErrors('spec.spec', (template) => getObject(template, 'spec', 'spec')),
  applyDefaults: defaults({ spec: defaults({ spec: claimDefaults }) }),
  ratchets: [unchangedSelector],
};
