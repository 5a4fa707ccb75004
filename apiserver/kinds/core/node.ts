// Strategy for Node. Unlike most kinds, it keeps its status on create, because kubelets register
// with one.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { quote } from '../../apimachinery/api-error.js';
import { isLabelValue } from '../../apimachinery/validation/names.js';
import {
  ageColumn,
  column,
  conditionOf,
  nameColumn,
  objectAt,
  textAt,
  textOf,
  textOr,
  wide,
} from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { always, defaults, omitEmpty, whenEmpty } from '../validation/defaults.js';
import {
  against,
  againstOld,
  all,
  facts,
  isRepeated,
  list,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import {
  asText,
  child,
  children,
  flag,
  sameMeaning,
  text,
  texts,
} from '../validation/field-accessors.js';
import { canonicalAmounts, quantities } from '../validation/quantities.js';
import { checkAmount } from '../validation/resource-list.js';
import { keepStatus } from '../validation/status.js';
import { format, listThat, cidr, qualifiedName } from '../validation/value-validators.js';
import { familyOf } from '../networking/service-cidr.js';

const nodeDefaults = defaults({
  spec: always({
    // `podCIDR` mirrors the first entry of `podCIDRs` for old clients.
    podCIDRs: (cidrs, { podCIDR }) =>
      asText(podCIDR) === '' || (Array.isArray(cidrs) && cidrs[0] === podCIDR)
        ? cidrs
        : [podCIDR ?? ''],
    podCIDR: whenEmpty((spec) => texts(spec, 'podCIDRs')[0]),
    unschedulable: omitEmpty,
  }),
  status: defaults({
    capacity: canonicalAmounts,
    allocatable: (amounts, { capacity }) =>
      amounts === undefined && isJsonObject(capacity) ? { ...capacity } : canonicalAmounts(amounts),
  }),
});

const taint = facts(
  {
    key: qualifiedName,
    value: format((value) => {
      const problems = isLabelValue(value);
      return problems.length > 0 ? [problems.join(';')] : [];
    }),
    effect: required(),
  },
  (taint, at) => {
    if (isRepeated(`${text(taint, 'key')}:${text(taint, 'effect')}`, at))
      at.duplicate('', taint, 'taints must be unique by key and effect pair');
  },
);
const taints = list(taint);

const podCidrs = all(
  list(all(cidr, unique)),
  listThat(
    (cidrs) => cidrs.length < 2 || (cidrs.length === 2 && new Set(cidrs.map(familyOf)).size === 2),
    'may specify no more than one CIDR for each IP family',
  ),
);

const checkQuantities: Rule = (status, at) => {
  for (const key of ['capacity', 'allocatable'])
    for (const [name, quantity] of quantities(child(status, key)))
      at.check(`${key}.${name}`, name, (_name, at) => {
        checkAmount(name, quantity, at);
      });
};

const featureShape = /^[A-Z][a-zA-Z0-9]*(?:\/[a-zA-Z][a-zA-Z0-9]*)*$/;
const featureMax = 253;

/** Validates `status.declaredFeatures`, the sorted list of features that the kubelet supports. */
const checkFeatures: Rule = (status, at) => {
  const features = texts(status, 'declaredFeatures');
  at.each('declaredFeatures', features, (feature, at, index) => {
    const before = features[index - 1];
    const name = `invalid feature name ${quote(feature)}`;
    if (feature === before) at.duplicate('', feature);
    else if (before !== undefined && feature < before)
      at.invalid('', feature, 'list must be sorted alphabetically');
    if (feature.length > featureMax)
      at.invalid('', feature, `${name}: must be no more than ${featureMax} characters`);
    else if (!featureShape.test(feature))
      at.invalid(
        '',
        feature,
        `${name}: must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes`,
      );
  });
};

const nodeFacts = facts(
  (node, at) => {
    // kube-apiserver also reports taint errors under `metadata.taints`.
    at.check('metadata.taints', child(node, 'spec')?.['taints'], taints);
  },
  { status: facts(checkQuantities, checkFeatures), spec: { podCIDRs: podCidrs } },
);
const validate = against(nodeFacts);

const addresses = list(
  facts((address, at) => {
    if (isRepeated(`${text(address, 'type')}/${text(address, 'address')}`, at))
      at.duplicate('', address);
  }),
);

const validateUpdate = againstOld((node, at) => {
  const spec = child(node, 'spec');
  const oldSpec = child(at.scope, 'spec');
  const why = (field: string): string =>
    `node updates may not change ${field} except from "" to valid`;
  if (
    texts(oldSpec, 'podCIDRs').length > 0 &&
    !sameMeaning(spec?.['podCIDRs'], oldSpec?.['podCIDRs'])
  )
    at.forbidden('spec.podCIDRs', why('podCIDR'));
  const provider = text(oldSpec, 'providerID');
  if (provider !== '' && provider !== text(spec, 'providerID'))
    at.forbidden('spec.providerID', why('providerID'));
  if (text(spec, 'externalID') !== text(oldSpec, 'externalID'))
    at.forbidden('spec.externalID', 'may not be updated');
  at.check('status.addresses', child(node, 'status')?.['addresses'], addresses);
});

function nodeStatus(node: JsonObject): string {
  const ready = conditionOf(node, 'Ready');
  const words = [
    ready === undefined ? 'Unknown' : textAt(ready, 'status') === 'True' ? 'Ready' : 'NotReady',
  ];
  if (flag(node, 'spec', 'unschedulable')) words.push('SchedulingDisabled');
  return words.join(',');
}

const rolePrefix = 'node-role.kubernetes.io/';

function nodeRoles(node: JsonObject): string {
  const labels = objectAt(node, 'metadata', 'labels');
  const roles = new Set<string>();
  for (const key of Object.keys(labels)) {
    const value = textAt(labels, key);
    if (key.startsWith(rolePrefix) && key.length > rolePrefix.length)
      roles.add(key.slice(rolePrefix.length));
    else if (key === 'kubernetes.io/role' && value !== '') roles.add(value);
  }
  return roles.size === 0 ? '<none>' : [...roles].sort().join(',');
}

const nodeAddress =
  (type: string) =>
  (node: JsonObject): string =>
    textOr(
      '<none>',
      children(node, 'status', 'addresses').find((item) => textAt(item, 'type') === type) ?? {},
      'address',
    );

const nodeInfo = (field: string) => textOf(`status.nodeInfo.${field}`, '<unknown>');

function kernelText(node: JsonObject): string {
  const { kernelVersion, architecture } = objectAt(node, 'status', 'nodeInfo');
  const kernel = asText(kernelVersion) || '<unknown>';
  return asText(architecture) === '' ? kernel : `${kernel} (${asText(architecture)})`;
}

export const node: Kind = {
  shortNames: ['no'],
  kubernetesPath: 'minions',
  columns: [
    nameColumn,
    column('Status', 'Whether the node is ready and schedulable.', nodeStatus),
    column('Roles', 'Roles of the node, from its labels.', nodeRoles),
    ageColumn,
    column('Version', 'Version of the kubelet.', 'status.nodeInfo.kubeletVersion'),
    wide('Internal-IP', 'Address inside the cluster network.', nodeAddress('InternalIP')),
    wide('External-IP', 'Address reachable from outside.', nodeAddress('ExternalIP')),
    wide('OS-Image', 'Operating system of the node.', nodeInfo('osImage')),
    wide('Kernel-Version', 'Kernel version and architecture of the node.', kernelText),
    wide(
      'Container-Runtime',
      'Runtime that runs the containers.',
      nodeInfo('containerRuntimeVersion'),
    ),
  ],
  selectableFields: { 'spec.unschedulable': 'false' },

  applyDefaults: nodeDefaults,
  prepareForUpdate: keepStatus,
  validate,
  validateUpdate,
  validateStatusUpdate: (node, old) => [...validate(node), ...validateUpdate(node, old)],
};
