// Strategy for Node. Unlike most kinds, it keeps its status on create, because kubelets register
// with one.
import { isJsonObject, stringOrEmpty, type JsonObject } from '../../apimachinery/kube-object.ts';
import { quote } from '../../apimachinery/api-error.ts';
import { validateLabelValue } from '../../apimachinery/validation/names.ts';
import {
  ageColumn,
  column,
  findCondition,
  nameColumn,
  objectAt,
  scalarAt,
  stringCell,
  scalarOr,
  wideColumn,
} from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaultObject, defaults, omitEmpty, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  allOf,
  objectValidator,
  isRepeated,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  getString,
  getStrings,
  decodedEqual,
  isSet,
} from '../../apimachinery/field-accessors.ts';
import { canonicalResourceList, quantityEntries } from '../validation/quantities.ts';
import { checkResourceQuantity } from '../validation/resource-list.ts';
import { keepStatus } from '../validation/status.ts';
import { stringFormat, listWhere, cidr, qualifiedName } from '../validation/value-validators.ts';
import { cidrFamily } from '../networking/service-cidr.ts';
import { cidrWarnings } from '../validation/address-warnings.ts';
import { taintEffect } from './pod/scheduling.ts';
import { sameValue } from '../validation/ratcheting.ts';

const nodeDefaults = defaults({
  spec: defaultObject({
    // `podCIDR` mirrors the first entry of `podCIDRs` for old clients.
    podCIDRs: (cidrs, { podCIDR }) =>
      stringOrEmpty(podCIDR) === '' || (Array.isArray(cidrs) && cidrs[0] === podCIDR)
        ? cidrs
        : [podCIDR ?? ''],
    podCIDR: whenEmpty((spec) => getStrings(spec, 'podCIDRs')[0]),
    unschedulable: omitEmpty,
  }),
  status: defaults({
    capacity: canonicalResourceList,
    allocatable: (allocatable, { capacity }) =>
      allocatable === undefined && isJsonObject(capacity)
        ? { ...capacity }
        : canonicalResourceList(allocatable),
  }),
});

const taint = objectValidator(
  {
    key: qualifiedName,
    value: stringFormat((value) => {
      const errors = validateLabelValue(value);
      return errors.length > 0 ? [errors.join(';')] : [];
    }, validateLabelValue.advise),
    effect: mustBeNonEmpty(taintEffect),
  },
  (taint, ctx) => {
    if (isRepeated(`${getString(taint, 'key')}:${getString(taint, 'effect')}`, ctx))
      ctx.duplicate('', taint, 'taints must be unique by key and effect pair');
  },
);
const taints = eachItem(taint);

const podCidrs = allOf(
  eachItem(cidr),
  listWhere(
    (cidrs) =>
      cidrs.length < 2 || (cidrs.length === 2 && new Set(cidrs.map(cidrFamily)).size === 2),
    'may specify no more than one CIDR for each IP family',
  ),
);

const checkQuantities: ObjectValidator = (status, ctx) => {
  for (const key of ['capacity', 'allocatable'])
    for (const [name, quantity] of quantityEntries(getObject(status, key)))
      ctx.check(`${key}.${name}`, name, (_name, ctx) => {
        checkResourceQuantity(name, quantity, ctx);
      });
};

const featureNamePattern = /^[A-Z][a-zA-Z0-9]*(?:\/[a-zA-Z][a-zA-Z0-9]*)*$/;
const maxFeatureNameLength = 253;

/** Validates `status.declaredFeatures`, the sorted list of features that the kubelet supports. */
const checkFeatures: ObjectValidator = (status, ctx) => {
  const features = getStrings(status, 'declaredFeatures');
  ctx.each('declaredFeatures', features, (feature, ctx, index) => {
    const before = features[index - 1];
    const name = `invalid feature name ${quote(feature)}`;
    if (feature === before) ctx.duplicate('', feature);
    else if (before !== undefined && feature < before)
      ctx.invalid('', feature, 'list must be sorted alphabetically');
    if (feature.length > maxFeatureNameLength)
      ctx.invalid('', feature, `${name}: must be no more than ${maxFeatureNameLength} characters`);
    else if (!featureNamePattern.test(feature))
      ctx.invalid(
        '',
        feature,
        `${name}: must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes`,
      );
  });
};

const nodeFields = objectValidator(
  (node, ctx) => {
    // kube-apiserver also reports taint errors under `metadata.taints`.
    ctx.check('metadata.taints', getObject(node, 'spec')?.['taints'], taints);
  },
  { status: objectValidator(checkQuantities, checkFeatures), spec: { podCIDRs: podCidrs } },
);
const validate = createValidator(nodeFields);

const addresses = eachItem(
  objectValidator((address, ctx) => {
    if (isRepeated(`${getString(address, 'type')}/${getString(address, 'address')}`, ctx))
      ctx.duplicate('', address);
  }),
);

const validateUpdate = createUpdateValidator((node, ctx) => {
  const spec = getObject(node, 'spec');
  const oldSpec = getObject(ctx.old, 'spec');
  const immutableMessage = (field: string): string =>
    `node updates may not change ${field} except from "" to valid`;
  if (
    getStrings(oldSpec, 'podCIDRs').length > 0 &&
    !decodedEqual(spec?.['podCIDRs'], oldSpec?.['podCIDRs'])
  )
    ctx.forbidden('spec.podCIDRs', immutableMessage('podCIDR'));
  const provider = getString(oldSpec, 'providerID');
  if (provider !== '' && provider !== getString(spec, 'providerID')) {
    const change = getString(spec, 'providerID') === '' ? 'cleared' : 'modified';
    if (ctx.release.hasRule(37))
      ctx.invalid('spec.providerID', null, `field cannot be ${change} once set`);
    else ctx.forbidden('spec.providerID', immutableMessage('providerID'));
  }
  if (getString(spec, 'externalID') !== getString(oldSpec, 'externalID'))
    ctx.forbidden('spec.externalID', 'may not be updated');
  ctx.check('status.addresses', getObject(node, 'status')?.['addresses'], addresses);
});

function formatNodeStatus(node: JsonObject): string {
  const ready = findCondition(node, 'Ready');
  const states = [
    ready === undefined ? 'Unknown' : scalarAt(ready, 'status') === 'True' ? 'Ready' : 'NotReady',
  ];
  if (getBool(node, 'spec', 'unschedulable')) states.push('SchedulingDisabled');
  return states.join(',');
}

const rolePrefix = 'node-role.kubernetes.io/';

function formatNodeRoles(node: JsonObject): string {
  const labels = objectAt(node, 'metadata', 'labels');
  const roles = new Set<string>();
  for (const key of Object.keys(labels)) {
    const value = scalarAt(labels, key);
    if (key.startsWith(rolePrefix) && key.length > rolePrefix.length)
      roles.add(key.slice(rolePrefix.length));
    else if (key === 'kubernetes.io/role' && value !== '') roles.add(value);
  }
  return roles.size === 0 ? '<none>' : [...roles].sort().join(',');
}

const nodeAddress =
  (type: string) =>
  (node: JsonObject): string =>
    scalarOr(
      '<none>',
      getObjects(node, 'status', 'addresses').find((item) => scalarAt(item, 'type') === type) ?? {},
      'address',
    );

const nodeInfo = (field: string) => stringCell(`status.nodeInfo.${field}`, '<unknown>');

function formatKernel(node: JsonObject): string {
  const { kernelVersion, architecture } = objectAt(node, 'status', 'nodeInfo');
  const kernel = stringOrEmpty(kernelVersion) || '<unknown>';
  return stringOrEmpty(architecture) === '' ? kernel : `${kernel} (${stringOrEmpty(architecture)})`;
}

const rangeWarnings = cidrWarnings('spec.podCIDRs');

export const node: Kind = {
  shortNames: ['no'],
  kubernetesPath: 'minions',
  columns: [
    nameColumn,
    column('Status', 'Whether the node is ready and schedulable.', formatNodeStatus),
    column('Roles', 'Roles of the node, from its labels.', formatNodeRoles),
    ageColumn,
    column('Version', 'Version of the kubelet.', 'status.nodeInfo.kubeletVersion'),
    wideColumn('Internal-IP', 'Address inside the cluster network.', nodeAddress('InternalIP')),
    wideColumn('External-IP', 'Address reachable from outside.', nodeAddress('ExternalIP')),
    wideColumn('OS-Image', 'Operating system of the node.', nodeInfo('osImage')),
    wideColumn('Kernel-Version', 'Kernel version and architecture of the node.', formatKernel),
    wideColumn(
      'Container-Runtime',
      'Runtime that runs the containers.',
      nodeInfo('containerRuntimeVersion'),
    ),
  ],
  selectableFields: { 'spec.unschedulable': { whenUnset: 'false' } },

  applyDefaults: nodeDefaults,
  prepareForUpdate: keepStatus,
  validate,
  validateUpdate,
  validateStatusUpdate: (node, old, release) => [
    ...validate(node, release),
    ...validateUpdate(node, old, release),
  ],
  warnings: (node, _old, release) => [
    ...(isSet(node, 'spec', 'externalID')
      ? ['spec.externalID: this field is deprecated, and is unused by Kubernetes']
      : []),
    ...rangeWarnings(node, release),
  ],
  ratchets: [sameValue(/^spec\.podCIDRs\[\d+\]$/)],
};
