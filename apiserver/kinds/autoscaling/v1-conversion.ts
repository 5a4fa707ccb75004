// Converts HPAs between autoscaling/v1 and v2 (the storage version). v2-only fields are carried in
// annotations in kube-apiserver's format, so that a v1 read-modify-write loses nothing.
import { ownValue } from '../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.js';
import { child, ensure, text } from '../validation/field-accessors.js';
import { fitting } from './annotation-decoding.js';

const prefix = 'autoscaling.alpha.kubernetes.io/';
const keys = {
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

export const sourceOf = (metric: JsonObject): Source | undefined =>
  ownValue(metricTypes, text(metric, 'type'));

/** Selects a metric's target (in the spec) or its current value (in the status). */
type Side = 'target' | 'current';

/**
 * Lists each flat v1 field of a metric source, followed by the nested v2 object that holds it (''
 * for the source itself) and its v2 name.
 */
const flatNames = (field: string, side: Side): readonly (readonly [string, string, string])[] => [
  ['name', '', 'name'],
  ['container', '', 'container'],
  ...(field === 'object' ? [['target', '', 'describedObject'] as const] : []),
  ['metricName', 'metric', 'name'],
  [field === 'external' ? 'metricSelector' : 'selector', 'metric', 'selector'],
  [`${side}Value`, side, 'value'],
  [field === 'object' ? 'averageValue' : `${side}AverageValue`, side, 'averageValue'],
  [`${side}AverageUtilization`, side, 'averageUtilization'],
];

const items = (value: Json | undefined): JsonObject[] =>
  Array.isArray(value) ? value.filter(isJsonObject) : [];

const some = (list: Json[]): Json[] | undefined => (list.length === 0 ? undefined : list);

/** Drops null and undefined fields. */
const present = (fields: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => (value ?? null) !== null));

const without = <Value>(
  object: Readonly<Record<string, Value>>,
  ...names: readonly string[]
): Record<string, Value> =>
  Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));

/** Converts v2's `{metric, target|current, describedObject}` to v1's flat fields. */
function flatten(metric: JsonObject, side: Side): JsonObject {
  const field = sourceOf(metric) ?? '';
  const source = child(metric, field);
  if (source === undefined) return metric;
  const flat: JsonObject = {};
  for (const [name, part, member] of flatNames(field, side)) {
    flat[name] = (part === '' ? source : child(source, part))?.[member];
    // The value of an object metric is not optional in v1, so kube-apiserver writes "0".
    if (field === 'object' && member === 'value') flat[name] ??= '0';
  }
  return { type: metric['type'], [field]: present(flat) };
}

function unflatten(metric: JsonObject, side: Side): JsonObject {
  const field = sourceOf(metric) ?? '';
  const flat = child(metric, field);
  if (flat === undefined) return metric;
  const source: JsonObject = {};
  for (const [name, part, member] of flatNames(field, side)) {
    const value = flat[name] ?? undefined;
    const isFiller = field === 'object' && member === 'value' && value === '0';
    if (value === undefined || (isFiller && flat['averageValue'] !== undefined)) continue;
    (part === '' ? source : ensure(source, part))[member] = value;
  }
  const values = child(source, side) ?? {};
  source[side] = side === 'target' ? { type: targetType(values), ...values } : values;
  return { type: metric['type'], [field]: source };
}

function targetType(target: JsonObject): string {
  if (target['averageUtilization'] !== undefined) return 'Utilization';
  return target['averageValue'] === undefined ? 'Value' : 'AverageValue';
}

function cpuPercent(metric: JsonObject, side: Side): Json | undefined {
  const source = metric['type'] === 'Resource' ? child(metric, 'resource') : undefined;
  return source?.['name'] === 'cpu' ? child(source, side)?.['averageUtilization'] : undefined;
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
function parse(json: Json | undefined): Json | undefined {
  if (typeof json !== 'string') return undefined;
  try {
    return JSON.parse(json) as Json; // Safe because JSON.parse returns only JSON values.
  } catch {
    return undefined;
  }
}

/** Replaces all round-trip annotations with the provided ones. */
function annotated(
  { annotations = {}, ...rest }: KubeObject['metadata'],
  ours: Readonly<Record<string, string>>,
): KubeObject['metadata'] {
  const all = { ...without(annotations, ...Object.values(keys)), ...ours };
  return Object.keys(all).length === 0 ? rest : { ...rest, annotations: all };
}

/** kube-apiserver writes this annotation with Go's field names, and unset fields as null. */
function behaviorAnnotation(behavior: JsonObject | undefined): JsonObject | undefined {
  const rulesOf = (rules: JsonObject | undefined): Json =>
    rules === undefined
      ? null
      : {
          StabilizationWindowSeconds: rules['stabilizationWindowSeconds'] ?? null,
          SelectPolicy: rules['selectPolicy'] ?? null,
          Policies:
            some(
              items(rules['policies']).map(({ type = '', value = 0, periodSeconds = 0 }) => ({
                Type: type,
                Value: value,
                PeriodSeconds: periodSeconds,
              })),
            ) ?? null,
          Tolerance: rules['tolerance'] ?? null,
        };
  return (
    behavior && {
      ScaleUp: rulesOf(child(behavior, 'scaleUp')),
      ScaleDown: rulesOf(child(behavior, 'scaleDown')),
    }
  );
}

/** Converts a v2 HPA to v1. */
export function scalerToV1(stored: KubeObject): KubeObject {
  const spec = child(stored, 'spec');
  const status = child(stored, 'status');
  const metrics = items(spec?.['metrics']);
  const current = items(status?.['currentMetrics']);
  const others = metrics.filter((metric) => cpuPercent(metric, 'target') === undefined);
  const carried = {
    [keys.metrics]: some(others.map((metric) => flatten(metric, 'target'))),
    [keys.currentMetrics]: some(current.map((metric) => flatten(metric, 'current'))),
    [keys.conditions]: some(items(status?.['conditions'])),
    [keys.behavior]: behaviorAnnotation(child(spec, 'behavior')),
  };
  const ours: Record<string, string> = {};
  for (const [key, value] of Object.entries(carried))
    if (value !== undefined) ours[key] = JSON.stringify(value);
  return {
    ...without(stored, 'spec', 'status'),
    apiVersion: 'autoscaling/v1',
    kind: stored.kind,
    metadata: annotated(stored.metadata, ours),
    ...present({
      spec:
        spec &&
        present({
          ...without(spec, 'metrics', 'behavior'),
          targetCPUUtilizationPercentage: firstCpuPercent(metrics, 'target'),
        }),
      status:
        status &&
        present({
          currentReplicas: 0,
          ...without(status, 'currentMetrics', 'conditions'),
          currentCPUUtilizationPercentage: firstCpuPercent(current, 'current'),
        }),
    }),
  };
}

/** Converts a v1 HPA to v2. Without any metric, the implicit 80% CPU target becomes explicit. */
export const scalerToStored = (object: KubeObject): KubeObject => ({
  ...scalerFromV1(object),
  apiVersion: 'autoscaling/v2',
  kind: object.kind,
});

/** Converts the spec and status of any JSON object from v1 to v2. Table columns also use it. */
export function scalerFromV1(object: JsonObject): KubeObject {
  const metadata: KubeObject['metadata'] = child(object, 'metadata') ?? {};
  const carried = (key: keyof typeof keys): Json | undefined =>
    parse(metadata.annotations?.[keys[key]]);
  const spec = child(object, 'spec');
  const status = child(object, 'status');
  return {
    ...object,
    apiVersion: 'autoscaling/v1',
    kind: 'HorizontalPodAutoscaler',
    metadata: annotated(metadata, {}),
    ...present({
      spec: spec && specToV2(spec, carried),
      status: status && statusToV2(status, carried),
    }),
  };
}

type Carried = (key: keyof typeof keys) => Json | undefined;

function specToV2(spec: JsonObject, carried: Carried): JsonObject {
  const { targetCPUUtilizationPercentage: percent, ...rest } = spec;
  const others = items(carried('metrics')).map((metric) => unflatten(metric, 'target'));
  const behavior = withSmallNames(carried('behavior'));
  const kept = fitting('Spec', { metrics: others, behavior });
  const metrics = items(kept['metrics']);
  if (percent !== undefined || metrics.length === 0)
    metrics.unshift(cpuMetric('target', percent === undefined ? defaultCpuPercent : percent));
  return present({ ...rest, ...kept, metrics });
}

function statusToV2(status: JsonObject, carried: Carried): JsonObject {
  const { currentCPUUtilizationPercentage: percent, currentReplicas, ...rest } = status;
  const measured = items(carried('currentMetrics')).map((metric) => unflatten(metric, 'current'));
  const conditions = carried('conditions');
  const kept = fitting('Status', { currentMetrics: measured, conditions });
  const currentMetrics = items(kept['currentMetrics']);
  if (currentMetrics.length === 0 && percent !== undefined)
    currentMetrics.push(cpuMetric('current', percent));
  const replicas = currentReplicas === 0 ? {} : { currentReplicas };
  return present({ ...replicas, ...rest, ...kept, currentMetrics: some(currentMetrics) });
}

/** The nesting depth of the fields in `spec.behavior`. */
const behaviorDepth = 4;

/**
 * Lowercases the first letter of each key, because the annotation has Go field names (`ScaleUp`).
 */
function withSmallNames(value: Json | undefined, depth = behaviorDepth): Json | undefined {
  if (depth === 0) return value;
  if (Array.isArray(value)) return value.map((item) => withSmallNames(item, depth - 1) ?? null);
  if (!isJsonObject(value)) return value;
  const small = Object.entries(value)
    .filter(([, inner]) => inner !== null)
    .map(([name, inner]) => [
      name.charAt(0).toLowerCase() + name.slice(1),
      withSmallNames(inner, depth - 1),
    ]);
  return Object.fromEntries(small) as JsonObject; // Safe because all entries come from JSON values.
}
