// Converts HPAs between autoscaling/v1 and v2 (the storage version). v2-only fields are carried in
// annotations in kube-apiserver's format, so that a v1 read-modify-write loses nothing.
import { ownValue, stringifyJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import { getObject, getOrCreateObject, getString } from '../../apimachinery/field-accessors.ts';
import { typeOf } from '../../schema/compile-type.ts';
import { findDecodeError } from '../../schema/decode-error.ts';
import { kubernetesTypes } from '../../schema/type-registry.ts';
import { prune } from '../../schema/prune.ts';

const prefix = 'autoscaling.alpha.kubernetes.io/';
const annotationKeys = {
  metrics: `${prefix}metrics`,
  currentMetrics: `${prefix}current-metrics`,
  conditions: `${prefix}conditions`,
  behavior: `${prefix}behavior`,
} as const;

const defaultCpuPercent = 80;

type Source = 'containerResource' | 'external' | 'object' | 'pods' | 'resource';

/** Maps each metric type to its source field, which is the same in both versions. */
export const metricTypes: Readonly<Record<string, Source>> = {
  ContainerResource: 'containerResource',
  External: 'external',
  Object: 'object',
  Pods: 'pods',
  Resource: 'resource',
};

export const metricSourceField = (metric: JsonObject): Source | undefined =>
  ownValue(metricTypes, getString(metric, 'type'));

/** Selects a metric's target (in the spec) or its current value (in the status). */
type Side = 'target' | 'current';

/**
 * Lists each flat v1 field of a metric source, followed by the nested v2 object that holds it (''
 * for the source itself) and its v2 name.
 */
const flatFieldMappings = (
  field: string,
  side: Side,
): readonly (readonly [string, string, string])[] => [
  ['name', '', 'name'],
  ['container', '', 'container'],
  ...(field === 'object' ? [['target', '', 'describedObject'] as const] : []),
  ['metricName', 'metric', 'name'],
  [field === 'external' ? 'metricSelector' : 'selector', 'metric', 'selector'],
  [`${side}Value`, side, 'value'],
  [`${side}AverageUtilization`, side, 'averageUtilization'],
  [field === 'object' ? 'averageValue' : `${side}AverageValue`, side, 'averageValue'],
];

const asObjects = (value: Json | undefined): JsonObject[] =>
  Array.isArray(value) ? value.filter(isJsonObject) : [];

const undefinedIfEmpty = (list: Json[]): Json[] | undefined =>
  list.length === 0 ? undefined : list;

const omitNil = (fields: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => (value ?? null) !== null));

const without = <Value>(
  object: Readonly<Record<string, Value>>,
  ...names: readonly string[]
): Record<string, Value> =>
  Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));

/** Converts v2's `{metric, target|current, describedObject}` to v1's flat fields. */
function flatten(metric: JsonObject, side: Side): JsonObject {
  const field = metricSourceField(metric) ?? '';
  const source = getObject(metric, field);
  if (source === undefined) return metric;
  const flat: JsonObject = {};
  for (const [name, parentKey, key] of flatFieldMappings(field, side)) {
    flat[name] = (parentKey === '' ? source : getObject(source, parentKey))?.[key];
    // The value of an object metric is not optional in v1, so kube-apiserver writes "0".
    if (field === 'object' && key === 'value') flat[name] ??= '0';
    // The same holds for the current average value of a resource.
    if (name === 'currentAverageValue' && field !== 'external') flat[name] ??= '0';
  }
  return { type: metric['type'], [field]: omitNil(flat) };
}

function unflatten(metric: JsonObject, side: Side): JsonObject {
  const field = metricSourceField(metric) ?? '';
  const flat = getObject(metric, field);
  if (flat === undefined) return metric;
  const source: JsonObject = {};
  for (const [name, parentKey, key] of flatFieldMappings(field, side)) {
    const value = flat[name] ?? undefined;
    const isPlaceholder = field === 'object' && key === 'value' && value === '0';
    if (value === undefined || (isPlaceholder && flat['averageValue'] !== undefined)) continue;
    (parentKey === '' ? source : getOrCreateObject(source, parentKey))[key] = value;
  }
  const values = getObject(source, side) ?? {};
  source[side] = side === 'target' ? { type: targetType(values), ...values } : values;
  return { type: metric['type'], [field]: source };
}

function targetType(target: JsonObject): string {
  if (target['averageUtilization'] !== undefined) return 'Utilization';
  return target['averageValue'] === undefined ? 'Value' : 'AverageValue';
}

function cpuPercent(metric: JsonObject, side: Side): Json | undefined {
  const source = metric['type'] === 'Resource' ? getObject(metric, 'resource') : undefined;
  return source?.['name'] === 'cpu' ? getObject(source, side)?.['averageUtilization'] : undefined;
}

const firstCpuPercent = (metrics: readonly JsonObject[], side: Side): Json | undefined =>
  metrics.map((metric) => cpuPercent(metric, side)).find((percent) => percent !== undefined);

const cpuMetric = (side: Side, averageUtilization: Json | undefined): JsonObject => ({
  type: 'Resource',
  resource: {
    name: 'cpu',
    [side]: { ...(side === 'target' ? { type: 'Utilization' } : {}), averageUtilization },
  },
});

/**
 * Returns undefined for invalid JSON, so that a malformed annotation is dropped as in
 * kube-apiserver.
 */
function parseJsonOrUndefined(json: Json | undefined): Json | undefined {
  if (typeof json !== 'string') return undefined;
  try {
    return JSON.parse(json) as Json; // Safe because JSON.parse returns only JSON values.
  } catch {
    return undefined;
  }
}

/** Replaces all round-trip annotations with the provided ones. */
function withRoundTripAnnotations(
  { annotations = {}, ...rest }: KubeObject['metadata'],
  roundTrip: Readonly<Record<string, string>>,
): KubeObject['metadata'] {
  const all = { ...without(annotations, ...Object.values(annotationKeys)), ...roundTrip };
  return Object.keys(all).length === 0 ? rest : { ...rest, annotations: all };
}

/** kube-apiserver writes this annotation with Go's field names, and unset fields as null. */
function behaviorAnnotation(behavior: JsonObject | undefined): JsonObject | undefined {
  const convertRules = (rules: JsonObject | undefined): Json =>
    rules === undefined
      ? null
      : {
          StabilizationWindowSeconds: rules['stabilizationWindowSeconds'] ?? null,
          SelectPolicy: rules['selectPolicy'] ?? null,
          Policies:
            undefinedIfEmpty(
              asObjects(rules['policies']).map(({ type = '', value = 0, periodSeconds = 0 }) => ({
                Type: type,
                Value: value,
                PeriodSeconds: periodSeconds,
              })),
            ) ?? null,
          Tolerance: rules['tolerance'] ?? null,
        };
  return (
    behavior && {
      ScaleUp: convertRules(getObject(behavior, 'scaleUp')),
      ScaleDown: convertRules(getObject(behavior, 'scaleDown')),
    }
  );
}

export function hpaToV1(stored: KubeObject): KubeObject {
  const spec = getObject(stored, 'spec');
  const status = getObject(stored, 'status');
  const metrics = asObjects(spec?.['metrics']);
  const current = asObjects(status?.['currentMetrics']);
  const others = metrics.filter((metric) => cpuPercent(metric, 'target') === undefined);
  const v2OnlyFields = {
    [annotationKeys.metrics]: undefinedIfEmpty(others.map((metric) => flatten(metric, 'target'))),
    [annotationKeys.currentMetrics]: undefinedIfEmpty(
      current.map((metric) => flatten(metric, 'current')),
    ),
    [annotationKeys.conditions]: undefinedIfEmpty(asObjects(status?.['conditions'])),
    [annotationKeys.behavior]: behaviorAnnotation(getObject(spec, 'behavior')),
  };
  const roundTrip: Record<string, string> = {};
  for (const [key, value] of Object.entries(v2OnlyFields))
    if (value !== undefined) roundTrip[key] = stringifyJson(value);
  return {
    ...without(stored, 'spec', 'status'),
    apiVersion: 'autoscaling/v1',
    kind: stored.kind,
    metadata: withRoundTripAnnotations(stored.metadata, roundTrip),
    ...omitNil({
      spec:
        spec &&
        omitNil({
          ...without(spec, 'metrics', 'behavior'),
          targetCPUUtilizationPercentage: firstCpuPercent(metrics, 'target'),
        }),
      status:
        status &&
        omitNil({
          currentReplicas: 0,
          ...without(status, 'currentMetrics', 'conditions'),
          currentCPUUtilizationPercentage: firstCpuPercent(current, 'current'),
        }),
    }),
  };
}

/** Converts a v1 HPA to v2. Without any metric, the implicit 80% CPU target becomes explicit. */
export const hpaToStored = (object: KubeObject): KubeObject => ({
  ...hpaFromV1(object),
  apiVersion: 'autoscaling/v2',
  kind: object.kind,
});

/** Converts the spec and status of any JSON object from v1 to v2. Table columns also use it. */
export function hpaFromV1(object: JsonObject): KubeObject {
  const metadata: KubeObject['metadata'] = getObject(object, 'metadata') ?? {};
  const readAnnotation = (key: keyof typeof annotationKeys): Json | undefined =>
    parseJsonOrUndefined(metadata.annotations?.[annotationKeys[key]]);
  const spec = getObject(object, 'spec');
  const status = getObject(object, 'status');
  return {
    ...object,
    apiVersion: 'autoscaling/v1',
    kind: 'HorizontalPodAutoscaler',
    metadata: withRoundTripAnnotations(metadata, {}),
    ...omitNil({
      spec: spec && specToV2(spec, readAnnotation),
      status: status && statusToV2(status, readAnnotation),
    }),
  };
}

type AnnotationReader = (key: keyof typeof annotationKeys) => Json | undefined;

function specToV2(spec: JsonObject, readAnnotation: AnnotationReader): JsonObject {
  const { targetCPUUtilizationPercentage: percent, ...rest } = spec;
  const others = asObjects(readAnnotation('metrics')).map((metric) => unflatten(metric, 'target'));
  const behavior = lowercaseKeys(readAnnotation('behavior'));
  const decoded = dropUndecodableFields('Spec', { metrics: others, behavior });
  const metrics = asObjects(decoded['metrics']);
  if (percent !== undefined || metrics.length === 0)
    metrics.unshift(cpuMetric('target', percent === undefined ? defaultCpuPercent : percent));
  return omitNil({ ...rest, ...decoded, metrics });
}

function statusToV2(status: JsonObject, readAnnotation: AnnotationReader): JsonObject {
  const { currentCPUUtilizationPercentage: percent, currentReplicas, ...rest } = status;
  const measured = asObjects(readAnnotation('currentMetrics')).map((metric) =>
    unflatten(metric, 'current'),
  );
  const conditions = readAnnotation('conditions');
  const decoded = dropUndecodableFields('Status', { currentMetrics: measured, conditions });
  const currentMetrics = asObjects(decoded['currentMetrics']);
  // Unlike the annotation of the spec, that of the status already includes the CPU metric.
  if (currentMetrics.length === 0 && percent !== undefined)
    currentMetrics.push(cpuMetric('current', percent));
  // v1 always serializes `currentReplicas`, and v2 omits it if it is 0.
  const replicas = currentReplicas === 0 ? {} : { currentReplicas };
  return omitNil({
    ...replicas,
    ...rest,
    ...decoded,
    currentMetrics: undefinedIfEmpty(currentMetrics),
  });
}

/** The nesting depth of the fields in `spec.behavior`. */
const behaviorDepth = 4;

/**
 * Lowercases the first letter of each key, because the annotation has Go field names (`ScaleUp`).
 */
function lowercaseKeys(value: Json | undefined, depth = behaviorDepth): Json | undefined {
  if (depth === 0) return value;
  if (Array.isArray(value)) return value.map((item) => lowercaseKeys(item, depth - 1) ?? null);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value)
    .filter(([, inner]) => inner !== null)
    .map(([name, inner]) => [
      name.charAt(0).toLowerCase() + name.slice(1),
      lowercaseKeys(inner, depth - 1),
    ]);
  return Object.fromEntries(entries) as JsonObject; // Safe because all entries come from JSON values.
}

/**
 * Drops fields that do not match the v2 schema. One such field would prevent a controller from
 * decoding any list of HPAs.
 */
export function dropUndecodableFields(part: 'Spec' | 'Status', fields: JsonObject): JsonObject {
  const type = typeOf(`io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler${part}`, kubernetesTypes);
  const decodable = Object.entries(fields).filter(
    ([name, value]) => findDecodeError({ [name]: value }, type) === undefined,
  );
  const result = Object.fromEntries(decodable);
  prune(result, type, { isBuiltIn: true });
  // The result is merged into a whole spec or status, so it must not gain zero values.
  return Object.fromEntries(
    Object.entries(result).filter(([name]) =>
      decodable.some(([decodableName]) => decodableName === name),
    ),
  );
}
