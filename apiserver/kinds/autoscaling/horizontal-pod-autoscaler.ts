// Strategy for HorizontalPodAutoscaler (HPA). autoscaling/v1 has only a CPU target; v2 adds metrics
// and scaling behavior.
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { atLeastOneOf, notBoth } from '../validation/union-validators.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  allOf,
  createStatusValidator,
  fromRelease,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  copyField,
  getInt,
  isSet,
  getOptionalInt,
  getString,
} from '../../apimachinery/field-accessors.ts';
import type { Kind } from '../kind.ts';
import { hpaColumns, hpaV1Columns } from './columns.ts';
import { hpaDefaults } from './defaults.ts';
import { metricTypes, hpaToStored, hpaToV1, metricSourceField } from './v1-conversion.ts';
import { clearStatus, keepStatus } from '../validation/status.ts';
import {
  atLeast,
  atMost,
  dnsLabel,
  notNegative,
  oneOf,
  pathSegment,
  positiveQuantity,
  quantityNotNegative,
  stringFormat,
  stringWhere,
} from '../validation/value-validators.ts';
import { validateContainerResourceName } from '../validation/resource-names.ts';
import { previouslyInvalid, untouched } from '../validation/ratcheting.ts';
import { declaredRequired } from '../validation/declared-formats.ts';

// Defaults and validates autoscaling/v1 HPAs as v2, like kube-apiserver. v1 carries the v2-only
// fields in annotations, which would otherwise go unchecked.

const isV1 = (hpa: KubeObject): boolean => hpa.apiVersion === 'autoscaling/v1';
const asV2 = (hpa: KubeObject): KubeObject => (isV1(hpa) ? hpaToStored(hpa) : hpa);

/** Wraps a function that mutates a v2 HPA, so that it also accepts v1. */
const mutateAsV2 =
  (mutate: (hpa: KubeObject, old: KubeObject) => unknown) =>
  (hpa: KubeObject, old = hpa): void => {
    const v2 = asV2(hpa);
    mutate(v2, asV2(old));
    if (v2 === hpa) return;
    const changed = hpaToV1(v2);
    for (const field of ['spec', 'status']) copyField(hpa, changed, field);
    copyField(hpa.metadata, changed.metadata, 'annotations');
  };

type Validate = Required<Kind>['validate'];
type ValidateUpdate = Required<Kind>['validateUpdate'];

/** Wraps a function that validates a v2 HPA, so that it also accepts v1. */
const validateAsV2 =
  (validate: Validate): Validate =>
  (hpa, release) =>
    validate(asV2(hpa), release);

const validateUpdateAsV2 =
  (validate: ValidateUpdate): ValidateUpdate =>
  (hpa, old, release) =>
    validate(asV2(hpa), asV2(old), release);

const crossVersionReference = objectValidator({
  apiVersion: fromRelease(
    34,
    stringFormat((text) =>
      text.split('/').length > 2 ? [`unexpected GroupVersion string: ${text}`] : [],
    ),
  ),
  kind: mustBeNonEmpty(pathSegment),
  name: mustBeNonEmpty(pathSegment),
});

const targetTypes = ['Utilization', 'Value', 'AverageValue'];

const metricTarget = objectValidator({
  type: allOf(
    mustBeNonEmpty('must specify a metric target type'),
    stringWhere(
      (type) => targetTypes.includes(type),
      'must be either Utilization, Value, or AverageValue',
    ),
  ),
  value: positiveQuantity('must be positive'),
  averageValue: positiveQuantity('must be positive'),
  averageUtilization: ifSet(atLeast(1, 'must be greater than 0')),
});

const objectTarget = objectValidator(
  metricTarget,
  atLeastOneOf(['averageValue', 'value'], 'must set either a target value or averageValue'),
);
const podsTarget = objectValidator(
  metricTarget,
  atLeastOneOf(['averageValue'], 'must specify a positive target averageValue'),
);
const resourceTarget = objectValidator(
  metricTarget,
  atLeastOneOf(
    ['averageUtilization', 'averageValue'],
    'must set either a target raw value or a target utilization',
  ),
  notBoth(
    ['averageValue', 'averageUtilization'],
    'may not set both a target raw value and a target utilization',
  ),
);
const externalTarget = objectValidator(
  metricTarget,
  atLeastOneOf(
    ['averageValue', 'value'],
    'must set either a target value for metric or a per-pod target',
  ),
  notBoth(
    ['value', 'averageValue'],
    'may not set both a target value for metric and a per-pod target',
  ),
);

const metric = evenIfUnset({ name: mustBeNonEmpty('must specify a metric name', pathSegment) });

const metricSources = {
  object: objectValidator({
    describedObject: evenIfUnset(crossVersionReference),
    metric,
    target: evenIfUnset(objectTarget),
  }),
  pods: objectValidator({ metric, target: evenIfUnset(podsTarget) }),
  resource: objectValidator({
    name: mustBeNonEmpty('must specify a resource name'),
    target: evenIfUnset(resourceTarget),
  }),
  external: objectValidator({ metric, target: evenIfUnset(externalTarget) }),
  containerResource: objectValidator({
    name: mustBeNonEmpty(
      'must specify a resource name',
      stringFormat(validateContainerResourceName),
    ),
    container: mustBeNonEmpty('must specify a container', dnsLabel),
    target: evenIfUnset(resourceTarget),
  }),
};

/** A metric must set exactly the source field that its `type` names. */
const checkSource: ObjectValidator = (metric, ctx) => {
  const type = getString(metric, 'type');
  const source = metricSourceField(metric);
  const present = Object.entries(metricSources).filter(([field]) => isSet(metric, field));
  if (source === undefined) ctx.unsupported('type', type, Object.keys(metricTypes));
  else if (!isSet(metric, source))
    ctx.required(source, 'must populate information for the given metric source');
  for (const [index, [field, validator]] of present.entries()) {
    if (index === 0) ctx.check(field, metric[field], validator);
    if (present.length > 1 && field !== source)
      ctx.forbidden(field, 'must populate the given metric source only', { reads: ['type'] });
  }
};

const scalingPolicy = objectValidator({
  type: oneOf('Percent', 'Pods'),
  value: atLeast(1, 'must be greater than zero'),
  periodSeconds: [atLeast(1, 'must be greater than zero'), atMost(1800)],
});

const scalingRules = objectValidator({
  stabilizationWindowSeconds: [atLeast(0, 'must be greater than or equal to zero'), atMost(3600)],
  tolerance: ifSet(quantityNotNegative),
  selectPolicy: ifSet(oneOf('Disabled', 'Max', 'Min')),
  policies: mustBeNonEmpty('must specify at least one Policy', eachItem(scalingPolicy)),
});

const hpaSpec = objectValidator(
  {
    maxReplicas: fromRelease(
      36,
      declaredRequired('must be set and greater than 0', atLeast(1)),
      atLeast(1, 'must be greater than 0'),
    ),
  },
  (spec, ctx) => {
    const max = getInt(spec, 'maxReplicas');
    if (max < (getOptionalInt(spec, 'minReplicas') ?? max))
      ctx.invalid('maxReplicas', max, 'must be greater than or equal to `minReplicas`');
    const scaleToZeroTypes = ['Object', 'External'];
    const scalesToZero = getOptionalInt(spec, 'minReplicas') === 0;
    if (
      scalesToZero &&
      !getObjects(spec, 'metrics').some((item) =>
        scaleToZeroTypes.includes(getString(item, 'type')),
      )
    )
      ctx.forbidden(
        'metrics',
        'must specify at least one Object or External metric to support scaling to zero replicas',
        { origin: 'incomplete', reads: ['minReplicas'] },
      );
  },
  {
    scaleTargetRef: evenIfUnset(crossVersionReference),
    metrics: eachItem(
      objectValidator({ type: mustBeNonEmpty('must specify a metric source type') }, checkSource),
    ),
    behavior: { scaleUp: scalingRules, scaleDown: scalingRules },
  },
);

/** Every scalable kind except ReplicationController belongs to a named API group. */
const targetHasGroup = evenIfUnset(
  objectValidator((target, ctx) => {
    const version = getString(target, 'apiVersion');
    if (!ctx.release.hasRule(34)) return;
    if (getString(target, 'kind') !== 'ReplicationController' && !version.includes('/'))
      ctx.invalid('apiVersion', version, 'apiVersion must specify API group');
  }),
);

const targetPath = ['spec', 'scaleTargetRef'] as const;

const checkChangedTargetHasGroup: ObjectValidator<KubeObject> = (hpa, ctx) => {
  const target = getObject(hpa, ...targetPath);
  const old = getObject(ctx.old, ...targetPath);
  if (['apiVersion', 'kind'].some((field) => getString(target, field) !== getString(old, field)))
    ctx.check(targetPath.join('.'), target, targetHasGroup);
};

/** `lowestMinimum` is the least `minReplicas`, which is 0 with the gate HPAScaleToZero. */
export const createHpaValidator = (lowestMinimum: number): Validate =>
  validateAsV2(
    createValidator({
      spec: evenIfUnset([{ minReplicas: ifSet(atLeast(lowestMinimum)) }, hpaSpec]),
    }),
  );

export const horizontalPodAutoscaler: Kind = {
  shortNames: ['hpa'],
  categories: ['all'],
  columns: hpaColumns,
  storedVersion: 'autoscaling/v2',
  upgrade: (hpa) => (hpa.apiVersion === 'autoscaling/v1' ? hpaToStored(hpa) : hpa),
  versions: {
    v1: {
      columns: hpaV1Columns,
      conversion: { fromStored: hpaToV1, toStored: hpaToStored },
    },
  },

  applyDefaults: mutateAsV2(hpaDefaults),
  prepareForCreate: (hpa) => {
    mutateAsV2(clearStatus({ desiredReplicas: 0 }))(hpa);
  },
  prepareForUpdate: mutateAsV2(keepStatus),
  // In v1, parts of the spec are annotations, which a status update could otherwise change.
  prepareForStatusUpdate: mutateAsV2((hpa, old) => {
    copyField(hpa, old, 'spec');
  }),
  validate: createHpaValidator(1),
  validateCreate: validateAsV2(
    createValidator({ spec: evenIfUnset({ scaleTargetRef: targetHasGroup }) }),
  ),
  validateUpdate: validateUpdateAsV2(createUpdateValidator(checkChangedTargetHasGroup)),
  validateStatusUpdate: validateUpdateAsV2(
    createStatusValidator({
      status: {
        conditions: eachItem({ observedGeneration: notNegative }),
        currentReplicas: notNegative,
        desiredReplicas: notNegative,
      },
    }),
  ),
  checksNameOn: ['create'],
  ratchets: [
    previouslyInvalid(/^spec\.minReplicas$/),
    untouched(/^(spec\.scaleTargetRef\.apiVersion)$/),
    previouslyInvalid(/^spec\.metrics\[\d+\]\.object\.describedObject\b/),
    previouslyInvalid(/^spec\.metrics\[\d+\]\.containerResource\.(name|container)$/),
  ],
};
