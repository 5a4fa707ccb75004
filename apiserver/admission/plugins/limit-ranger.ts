// The LimitRanger plugin. Applies the default requests and limits of a namespace's LimitRanges to
// containers, and rejects Pods and PVCs that violate their min, max or maxLimitRequestRatio.
import { formatAggregate } from '../../apimachinery/api-error.ts';
import { setKey } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { formatQuantity, quantityMilliValue, type Quantity } from '../../apimachinery/quantity.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { defaultPodLevelResources } from '../../kinds/core/pod/pod-resources.ts';
import { effectivePodResources } from '../../kinds/core/pod/effective-resources.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { quantityEntries } from '../../kinds/validation/quantities.ts';
import { requireInput } from '../inputs.ts';
import { runNowOrIncrementally } from '../../../runtime/scheduler/yield.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import type { ListerSnapshot, EntryLister } from '../listers.ts';
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { admissionForbidden } from '../plugin-helpers.ts';

const limitRanges = { group: '', version: 'v1', plural: 'limitranges' };

/** The number of container and LimitRange pairs to process before yielding to the event loop. */
const workPerStep = 500;

export function limitRanger(listObjects: EntryLister): AdmissionPlugin {
  const withRanges = (
    request: AdmissionRequest,
    use: (ranges: ListerSnapshot, object: KubeObject) => MaybePromise<void>,
  ): MaybePromise<void> => {
    const { object, namespace = '' } = request;
    if (object === undefined || !isLimited(request)) return undefined;
    return andThen(listObjects(limitRanges, namespace), (ranges) => use(ranges, object));
  };
  return {
    name: 'LimitRanger',
    resources: ['pods', 'pods/resize', 'persistentvolumeclaims'],
    mutate: (request) =>
      withRanges(request, ({ entries }, object) =>
        entries.length === 0 || request.resource.plural !== 'pods'
          ? undefined
          : forEachRange(entries, object, (limits) => {
              applyContainerDefaults(object, limits);
            }),
      ),
    validate: (request) =>
      withRanges(request, ({ entries, unchanged }, object) => {
        request.preconditions.push(requireInput(unchanged));
        if (entries.length === 0) return undefined;
        return forEachRange(entries, object, (limits) => {
          enforceLimits(request, limits);
        });
      }),
  };
}

function forEachRange(
  entries: ListerSnapshot['entries'],
  object: KubeObject,
  use: (limits: readonly JsonObject[]) => void,
): MaybePromise<void> {
  const workPerRange =
    1 + containerLists.flatMap(([list]) => getObjects(object, 'spec', list)).length;
  const steps = function* (): Incremental<void> {
    for (const [index, entry] of entries.entries()) {
      // Yields each time that the work done passes a multiple of `workPerStep`.
      if (index > 0 && (index * workPerRange) % workPerStep < workPerRange) yield;
      use(limitsOf(entry.read()));
    }
  };
  return runNowOrIncrementally(steps());
}

/**
 * Returns true if LimitRanges apply to the request. A Pod's resources change only through /resize,
 * and objects that are being deleted are exempt.
 */
function isLimited({ resource, operation, subresource, oldObject }: AdmissionRequest): boolean {
  if (oldObject?.metadata.deletionTimestamp !== undefined) return false;
  return resource.plural !== 'pods' || operation === 'CREATE' || subresource === 'resize';
}

const limitsOf = (range: KubeObject): readonly JsonObject[] => getObjects(range, 'spec', 'limits');

const hasType =
  (type: string) =>
  (limit: JsonObject): boolean =>
    getString(limit, 'type') === type;

const annotation = 'kubernetes.io/limit-ranger';

/** Applies the default requests and limits, and records them in an annotation. */
function applyContainerDefaults(pod: KubeObject, limits: readonly JsonObject[]): void {
  const defaults = limits.filter(hasType('Container'));
  const mergedDefaults = (list: string): JsonObject =>
    // Safe because every source is a ResourceList.
    Object.assign({}, ...defaults.map((limit) => getObject(limit, list) ?? {})) as JsonObject;
  const defaultResources = {
    requests: mergedDefaults('defaultRequest'),
    limits: mergedDefaults('default'),
  };
  const applied: string[] = [];
  for (const [list, containerType] of containerLists)
    for (const container of getObjects(pod, 'spec', list))
      for (const kind of ['requests', 'limits'] as const) {
        const names = addMissing(container, kind, defaultResources[kind]);
        const containerLabel = `${containerType} ${getString(container, 'name')}`;
        if (names.length > 0)
          applied.push(`${names.join(', ')} ${kind.slice(0, -1)} for ${containerLabel}`);
      }
  if (applied.length === 0) return;
  // Recompute the defaults of pod-level resources, which depend on the containers' resources.
  const spec = getObject(pod, 'spec');
  if (spec !== undefined) defaultPodLevelResources(spec);
  const annotations = (pod.metadata.annotations ??= {});
  annotations[annotation] = `LimitRanger plugin set: ${applied.join('; ')}`;
}

const containerLists = [
  ['containers', 'container'],
  ['initContainers', 'init container'],
] as const;

/** Adds the defaults that the container lacks and returns their resource names. */
function addMissing(
  container: JsonObject,
  kind: 'requests' | 'limits',
  defaults: JsonObject,
): string[] {
  const existing = getObject(container, 'resources', kind) ?? {};
  const missing = Object.keys(defaults).filter((name) => !Object.hasOwn(existing, name));
  if (missing.length === 0) return missing;
  const list = getOrCreateObject(getOrCreateObject(container, 'resources'), kind);
  for (const name of missing) setKey(list, name, defaults[name] ?? null);
  return missing.sort();
}

function enforceLimits(request: AdmissionRequest, limits: readonly JsonObject[]): void {
  const { resource, object = {} } = request;
  const violations = new Set(
    limits.flatMap((limit) =>
      getRequirements(resource.plural, object, getString(limit, 'type')).flatMap((requirements) =>
        findViolations(requirements, limit),
      ),
    ),
  );
  if (violations.size > 0) throw admissionForbidden(request, formatAggregate([...violations]));
}

const findViolations = (requirements: Requirements, limit: JsonObject): string[] =>
  constraints.flatMap(({ list, messagePrefix, findViolation }) =>
    quantityEntries(getObject(limit, list)).flatMap(([name, bound]) => {
      const message = findViolation(requirements, name, bound);
      return message === undefined
        ? []
        : [messagePrefix(name, getString(limit, 'type'), bound) + message];
    }),
  );

type QuantityMap = ReadonlyMap<string, Quantity>;

interface Requirements {
  readonly requests: QuantityMap;
  /** Undefined for PVCs, whose limits are not checked. */
  readonly limits: QuantityMap | undefined;
}

/** Returns the requests and limits that a LimitRange item of this type constrains. */
function getRequirements(
  plural: string,
  object: JsonObject,
  type: string,
): readonly Requirements[] {
  if (plural === 'persistentvolumeclaims') {
    const requests = new Map(quantityEntries(getObject(object, 'spec', 'resources', 'requests')));
    return type === 'PersistentVolumeClaim' ? [{ requests, limits: undefined }] : [];
  }
  if (type === 'Pod')
    return [
      {
        requests: effectivePodResources(object, 'requests'),
        limits: effectivePodResources(object, 'limits'),
      },
    ];
  if (type !== 'Container') return [];
  return containerLists
    .flatMap(([list]) => getObjects(object, 'spec', list))
    .map((container) => ({
      requests: new Map(quantityEntries(getObject(container, 'resources', 'requests'))),
      limits: new Map(quantityEntries(getObject(container, 'resources', 'limits'))),
    }));
}

interface Constraint {
  readonly list: 'min' | 'max' | 'maxLimitRequestRatio';
  readonly messagePrefix: (name: string, type: string, bound: Quantity) => string;
  /**
   * Returns the rest of the message that `messagePrefix` starts, or undefined if the bound is met.
   */
  readonly findViolation: (
    requirements: Requirements,
    name: string,
    bound: Quantity,
  ) => string | undefined;
}

const usagePrefix =
  (boundName: string): Constraint['messagePrefix'] =>
  (name, type, bound) =>
    `${boundName} ${name} usage per ${type} is ${formatQuantity(bound)}`;

const constraints: readonly Constraint[] = [
  {
    list: 'min',
    messagePrefix: usagePrefix('minimum'),
    findViolation: ({ requests, limits }, name, bound) => {
      const request = requests.get(name);
      if (request === undefined) return '.  No request is specified';
      return (
        describeViolation('request', request, (milli) => milli < quantityMilliValue(bound)) ??
        describeViolation('limit', limits?.get(name), (milli) => milli < quantityMilliValue(bound))
      );
    },
  },
  {
    list: 'max',
    messagePrefix: usagePrefix('maximum'),
    findViolation: ({ requests, limits }, name, bound) => {
      const request = requests.get(name);
      const limit = limits?.get(name);
      if (limits === undefined && request === undefined) return '.  No request is specified';
      if (limits !== undefined && limit === undefined) return '.  No limit is specified';
      return (
        describeViolation('limit', limit, (milli) => milli > quantityMilliValue(bound)) ??
        describeViolation('request', request, (milli) => milli > quantityMilliValue(bound))
      );
    },
  },
  {
    list: 'maxLimitRequestRatio',
    messagePrefix: (name, type, bound) =>
      `${name} max limit to request ratio per ${type} is ${formatQuantity(bound)}`,
    findViolation: ({ requests, limits }, name, bound) => {
      // PVCs have no limits, so the ratio does not apply.
      if (limits === undefined) return undefined;
      const [request, limit] = [requests, limits].map((list) => milliValue(list.get(name)));
      if (!request) return ', but no request is specified or request is 0';
      if (!limit) return ', but no limit is specified or limit is 0';
      const ratio = limit / request;
      const exceedsRatio = ratio * 1000 > Number(quantityMilliValue(bound));
      return exceedsRatio ? `, but provided ratio is ${ratio.toFixed(6)}` : undefined;
    },
  },
];

const milliValue = (quantity: Quantity | undefined): number =>
  quantity === undefined ? 0 : Number(quantityMilliValue(quantity));

const describeViolation = (
  label: string,
  quantity: Quantity | undefined,
  isViolation: (milliValue: bigint) => boolean,
): string | undefined =>
  quantity !== undefined && isViolation(quantityMilliValue(quantity))
    ? `, but ${label} is ${formatQuantity(quantity)}`
    : undefined;
