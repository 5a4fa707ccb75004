// Strategy for HorizontalPodAutoscaler (HPA). autoscaling/v1 has only a CPU target; v2 adds metrics
// and scaling behavior.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { anyField, notBoth } from '../validation/union-validators.js';
import {
  against,
  againstOld,
  facts,
  given,
  list,
  required,
  type Rule,
  struct,
} from '../validation/validators.js';
import {
  child,
  children,
  copyField,
  integer,
  isSet,
  optionalInteger,
  text,
} from '../validation/field-accessors.js';
import type { Kind } from '../kind.js';
import { changedAsV2, judgedAsV2 } from './validate-as-v2.js';
import { scalerColumns, scalerV1Columns } from './columns.js';
import { scalerDefaults } from './defaults.js';
import { metricTypes, scalerToStored, scalerToV1, sourceOf } from './v1-conversion.js';
import { clearStatus, keepStatus } from '../validation/status.js';
import {
  atLeast,
  atMost,
  notNegative,
  oneOf,
  pathSegment,
  positiveQuantity,
  quantityNotNegative,
  textThat,
} from '../validation/value-validators.js';

const crossVersionReference = facts({
  kind: required(pathSegment),
  name: required(pathSegment),
});

const targetTypes = ['Utilization', 'Value', 'AverageValue'];

const metricTarget = facts({
  type: required(
    'must specify a metric target type',
    textThat(
      (type) => targetTypes.includes(type),
      'must be either Utilization, Value, or AverageValue',
    ),
  ),
  value: positiveQuantity('must be positive'),
  averageValue: positiveQuantity('must be positive'),
  averageUtilization: given(atLeast(1, 'must be greater than 0')),
});

const objectTarget = facts(
  metricTarget,
  anyField(['averageValue', 'value'], 'must set either a target value or averageValue'),
);
const podsTarget = facts(
  metricTarget,
  anyField(['averageValue'], 'must specify a positive target averageValue'),
);
const resourceTarget = facts(
  metricTarget,
  anyField(
    ['averageUtilization', 'averageValue'],
    'must set either a target raw value or a target utilization',
  ),
  notBoth(
    ['averageValue', 'averageUtilization'],
    'may not set both a target raw value and a target utilization',
  ),
);
const externalTarget = facts(
  metricTarget,
  anyField(
    ['averageValue', 'value'],
    'must set either a target value for metric or a per-pod target',
  ),
  notBoth(
    ['value', 'averageValue'],
    'may not set both a target value for metric and a per-pod target',
  ),
);

const metric = struct({ name: required('must specify a metric name', pathSegment) });

const metricSources = {
  object: facts({
    describedObject: struct(crossVersionReference),
    metric,
    target: struct(objectTarget),
  }),
  pods: facts({ metric, target: struct(podsTarget) }),
  resource: facts({
    name: required('must specify a resource name'),
    target: struct(resourceTarget),
  }),
  external: facts({ metric, target: struct(externalTarget) }),
  containerResource: facts({
    name: required('must specify a resource name'),
    container: required('must specify a container'),
    target: struct(resourceTarget),
  }),
};

/** A metric must set exactly the source field that its `type` names. */
const checkSource: Rule = (metric, at) => {
  const type = text(metric, 'type');
  const source = sourceOf(metric);
  if (source === undefined) {
    at.unsupported('type', type, Object.keys(metricTypes));
    return;
  }
  if (!isSet(metric, source))
    at.required(source, 'must populate information for the given metric source');
  for (const other of Object.keys(metricSources))
    if (other !== source && isSet(metric, other))
      at.forbidden(other, 'must populate the given metric source only');
  at.check(source, metric[source], metricSources[source]);
};

const scalingPolicy = facts({
  type: oneOf('Percent', 'Pods'),
  value: atLeast(1, 'must be greater than zero'),
  periodSeconds: [atLeast(1, 'must be greater than zero'), atMost(1800)],
});

const scalingRules = facts({
  stabilizationWindowSeconds: [atLeast(0, 'must be greater than or equal to zero'), atMost(3600)],
  tolerance: given(quantityNotNegative),
  selectPolicy: given(oneOf('Disabled', 'Max', 'Min')),
  policies: required('must specify at least one Policy', list(scalingPolicy)),
});

const scalerSpec = facts(
  {
    minReplicas: given(atLeast(1)),
    maxReplicas: atLeast(1, 'must be greater than 0'),
  },
  (spec, at) => {
    const max = integer(spec, 'maxReplicas');
    if (max < (optionalInteger(spec, 'minReplicas') ?? max))
      at.invalid('maxReplicas', max, 'must be greater than or equal to `minReplicas`');
    const fromNone = ['Object', 'External'];
    const isZero = optionalInteger(spec, 'minReplicas') === 0;
    if (isZero && !children(spec, 'metrics').some((one) => fromNone.includes(text(one, 'type'))))
      at.forbidden(
        'metrics',
        'must specify at least one Object or External metric to support scaling to zero replicas',
      );
  },
  {
    scaleTargetRef: struct(crossVersionReference),
    metrics: list(facts({ type: required('must specify a metric source type') }, checkSource)),
    behavior: { scaleUp: scalingRules, scaleDown: scalingRules },
  },
);

/** Every scalable kind except ReplicationController belongs to a named API group. */
const targetInGroup = struct(
  facts((target, at) => {
    const version = text(target, 'apiVersion');
    if (text(target, 'kind') !== 'ReplicationController' && !version.includes('/'))
      at.invalid('apiVersion', version, 'apiVersion must specify API group');
  }),
);

const targetPath = ['spec', 'scaleTargetRef'] as const;

const changedTargetInGroup: Rule<KubeObject> = (scaler, at) => {
  const target = child(scaler, ...targetPath);
  const old = child(at.scope, ...targetPath);
  if (['apiVersion', 'kind'].some((field) => text(target, field) !== text(old, field)))
    at.check(targetPath.join('.'), target, targetInGroup);
};

export const horizontalPodAutoscaler: Kind = {
  shortNames: ['hpa'],
  categories: ['all'],
  columns: scalerColumns,
  storedVersion: 'autoscaling/v2',
  upgrade: (hpa) => (hpa.apiVersion === 'autoscaling/v1' ? scalerToStored(hpa) : hpa),
  versions: {
    v1: {
      columns: scalerV1Columns,
      conversion: { fromStored: scalerToV1, toStored: scalerToStored },
    },
  },

  applyDefaults: changedAsV2(scalerDefaults),
  prepareForCreate: (scaler) => {
    changedAsV2(clearStatus({ desiredReplicas: 0 }))(scaler);
  },
  prepareForUpdate: changedAsV2(keepStatus),
  // In v1, parts of the spec are annotations, which a status update could otherwise change.
  prepareForStatusUpdate: changedAsV2((scaler, old) => {
    copyField(scaler, old, 'spec');
  }),
  validate: judgedAsV2(against({ spec: struct(scalerSpec) })),
  validateCreate: judgedAsV2(against({ spec: struct({ scaleTargetRef: targetInGroup }) })),
  validateUpdate: judgedAsV2(againstOld(changedTargetInGroup)),
  validateStatusUpdate: judgedAsV2(
    against({ status: { currentReplicas: notNegative, desiredReplicas: notNegative } }),
  ),
};
