// The LimitRanger plugin. Applies the default requests and limits of a namespace's LimitRanges to
// containers, and rejects Pods and PVCs that violate their min, max or maxLimitRequestRatio.
import { forbidden } from '../../apimachinery/api-error.js';
import { setKey } from '../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { formatQuantity, quantityMilliValue, type Quantity } from '../../apimachinery/quantity.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { fillPodLevelResources } from '../../kinds/core/pod/pod-resources.js';
import { podTotals } from '../../kinds/core/pod/effective-resources.js';
import { child, children, ensure, text } from '../../kinds/validation/field-accessors.js';
import { quantities } from '../../kinds/validation/quantities.js';
import { unchanged } from '../../storage/preconditions.js';
import { nowOrInLaterTurns } from '../../../runtime/scheduler/yield.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import type { Found, LookupAll } from '../listers.js';

const limitRanges = { group: '', version: 'v1', plural: 'limitranges' };

/** The number of container and LimitRange pairs to process before yielding to the event loop. */
const effortPerStep = 500;

export function limitRanger(lookAll: LookupAll): AdmissionPlugin {
  const withRanges = (
    request: AdmissionRequest,
    use: (limits: readonly JsonObject[], object: KubeObject) => void,
    begin: (ranges: Found) => void = () => undefined,
  ): Promise<void> | undefined => {
    const { object } = request;
    if (object === undefined || !isLimited(request)) return undefined;
    const effort = 1 + containerLists.flatMap(([list]) => children(object, 'spec', list)).length;
    const each = function* ({ entries }: Found): Steps<void> {
      for (const [index, entry] of entries.entries()) {
        if (index > 0 && (index * effort) % effortPerStep < effort) yield;
        use(limitsOf(entry.read()), object);
      }
    };
    const go = (found: Found): Promise<void> | undefined => {
      begin(found);
      return nowOrInLaterTurns(each(found)) ?? undefined;
    };
    const found = lookAll(limitRanges, request.namespace ?? '');
    return found instanceof Promise ? found.then(go) : go(found);
  };
  return {
    name: 'LimitRanger',
    mutate: (request) =>
      withRanges(request, (limits, object) => {
        if (request.resource.plural === 'pods') fillContainers(object, limits);
      }),
    validate: (request) =>
      withRanges(
        request,
        (limits) => {
          check(request, limits);
        },
        ({ unchanged: asSeen }) => {
          request.guards.push(unchanged(asSeen));
        },
      ),
  };
}

/**
 * Returns true if LimitRanges apply to the request. A Pod's resources change only through /resize,
 * and objects that are being deleted are exempt.
 */
function isLimited({ resource, operation, subresource, oldObject }: AdmissionRequest): boolean {
  if (resource.group !== '' || oldObject?.metadata.deletionTimestamp !== undefined) return false;
  if (resource.plural === 'pods')
    return operation === 'UPDATE'
      ? subresource === 'resize'
      : operation === 'CREATE' && subresource === undefined;
  const isWrite = operation === 'CREATE' || operation === 'UPDATE';
  return resource.plural === 'persistentvolumeclaims' && isWrite && subresource === undefined;
}

const limitsOf = (range: KubeObject): readonly JsonObject[] => children(range, 'spec', 'limits');

const isOf =
  (type: string) =>
  (limit: JsonObject): boolean =>
    text(limit, 'type') === type;

const annotation = 'kubernetes.io/limit-ranger';

/** Applies the default requests and limits, and records them in an annotation. */
function fillContainers(pod: KubeObject, limits: readonly JsonObject[]): void {
  const defaults = limits.filter(isOf('Container'));
  const byDefault = (list: string): JsonObject =>
    // Safe because every source is a ResourceList.
    Object.assign({}, ...defaults.map((limit) => child(limit, list) ?? {})) as JsonObject;
  const given = { requests: byDefault('defaultRequest'), limits: byDefault('default') };
  const set: string[] = [];
  for (const [list, what] of containerLists)
    for (const container of children(pod, 'spec', list))
      for (const kind of ['requests', 'limits'] as const) {
        const names = addMissing(container, kind, given[kind]);
        const whose = `${what} ${text(container, 'name')}`;
        if (names.length > 0) set.push(`${names.join(', ')} ${kind.slice(0, -1)} for ${whose}`);
      }
  if (set.length === 0) return;
  // Recompute the defaults of pod-level resources, which depend on the containers' resources.
  const spec = child(pod, 'spec');
  if (spec !== undefined) fillPodLevelResources(spec);
  const annotations = (pod.metadata.annotations ??= {});
  annotations[annotation] = `LimitRanger plugin set: ${set.join('; ')}`;
}

const containerLists = [
  ['containers', 'container'],
  ['initContainers', 'init container'],
] as const;

/** Adds the defaults that the container lacks and returns their resource names. */
function addMissing(
  container: JsonObject,
  kind: 'requests' | 'limits',
  amounts: JsonObject,
): string[] {
  const asked = child(container, 'resources', kind) ?? {};
  const missing = Object.keys(amounts).filter((name) => !Object.hasOwn(asked, name));
  if (missing.length === 0) return missing;
  const list = ensure(ensure(container, 'resources'), kind);
  for (const name of missing) setKey(list, name, amounts[name] ?? null);
  return missing.sort();
}

function check(request: AdmissionRequest, limits: readonly JsonObject[]): void {
  const { resource, object = {} } = request;
  const broken = new Set(
    limits.flatMap((limit) =>
      askedOf(resource.plural, object, text(limit, 'type')).flatMap((asked) =>
        problemsOf(asked, limit),
      ),
    ),
  );
  if (broken.size === 0) return;
  const [first = '', ...others] = broken;
  const why = others.length === 0 ? first : `[${[...broken].join(', ')}]`;
  throw forbidden(resource, shownName(request), why);
}

const problemsOf = (asked: Asked, limit: JsonObject): string[] =>
  rules.flatMap(({ list, words, problem }) =>
    quantities(child(limit, list)).flatMap(([name, bound]) => {
      const why = problem(asked, name, bound);
      return why === undefined ? [] : [words(name, text(limit, 'type'), bound) + why];
    }),
  );

type Amounts = ReadonlyMap<string, Quantity>;

interface Asked {
  readonly requests: Amounts;
  /** Undefined for PVCs, whose limits are not checked. */
  readonly limits: Amounts | undefined;
}

/** Returns the requests and limits that a LimitRange item of this type constrains. */
function askedOf(plural: string, object: JsonObject, type: string): readonly Asked[] {
  if (plural === 'persistentvolumeclaims') {
    const requests = new Map(quantities(child(object, 'spec', 'resources', 'requests')));
    return type === 'PersistentVolumeClaim' ? [{ requests, limits: undefined }] : [];
  }
  if (type === 'Pod')
    return [{ requests: podTotals(object, 'requests'), limits: podTotals(object, 'limits') }];
  if (type !== 'Container') return [];
  return containerLists
    .flatMap(([list]) => children(object, 'spec', list))
    .map((container) => ({
      requests: new Map(quantities(child(container, 'resources', 'requests'))),
      limits: new Map(quantities(child(container, 'resources', 'limits'))),
    }));
}

interface Rule {
  readonly list: 'min' | 'max' | 'maxLimitRequestRatio';
  readonly words: (name: string, type: string, bound: Quantity) => string;
  /**
   * Returns the rest of the message that `messagePrefix` starts, or undefined if the bound is met.
   */
  readonly problem: (asked: Asked, name: string, bound: Quantity) => string | undefined;
}

const usage =
  (end: string): Rule['words'] =>
  (name, type, bound) =>
    `${end} ${name} usage per ${type} is ${formatQuantity(bound)}`;

const rules: readonly Rule[] = [
  {
    list: 'min',
    words: usage('minimum'),
    problem: ({ requests, limits }, name, bound) => {
      const request = requests.get(name);
      if (request === undefined) return '.  No request is specified';
      return (
        beyond('request', request, (it) => it < quantityMilliValue(bound)) ??
        beyond('limit', limits?.get(name), (it) => it < quantityMilliValue(bound))
      );
    },
  },
  {
    list: 'max',
    words: usage('maximum'),
    problem: ({ requests, limits }, name, bound) => {
      const request = requests.get(name);
      const limit = limits?.get(name);
      if (limits === undefined && request === undefined) return '.  No request is specified';
      if (limits !== undefined && limit === undefined) return '.  No limit is specified';
      return (
        beyond('limit', limit, (it) => it > quantityMilliValue(bound)) ??
        beyond('request', request, (it) => it > quantityMilliValue(bound))
      );
    },
  },
  {
    list: 'maxLimitRequestRatio',
    words: (name, type, bound) =>
      `${name} max limit to request ratio per ${type} is ${formatQuantity(bound)}`,
    problem: ({ requests, limits }, name, bound) => {
      // PVCs have no limits, so the ratio does not apply.
      if (limits === undefined) return undefined;
      const [request, limit] = [requests, limits].map((list) => thousandths(list.get(name)));
      if (!request) return ', but no request is specified or request is 0';
      if (!limit) return ', but no limit is specified or limit is 0';
      const ratio = limit / request;
      const isTooWide = ratio * 1000 > Number(quantityMilliValue(bound));
      return isTooWide ? `, but provided ratio is ${ratio.toFixed(6)}` : undefined;
    },
  },
];

const thousandths = (quantity: Quantity | undefined): number =>
  quantity === undefined ? 0 : Number(quantityMilliValue(quantity));

const beyond = (
  what: string,
  amount: Quantity | undefined,
  isBeyond: (thousandths: bigint) => boolean,
): string | undefined =>
  amount !== undefined && isBeyond(quantityMilliValue(amount))
    ? `, but ${what} is ${formatQuantity(amount)}`
    : undefined;
