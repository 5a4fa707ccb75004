// The EventRateLimit plugin. Limits the rate of Event writes per server, namespace, user, or source
// and object. Excess requests get 429, and the event recorder drops or delays them.
import { getObjects, getInt, getString } from '../../../apimachinery/field-accessors.ts';
import { ApiError, formatAggregate } from '../../../apimachinery/api-error.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import { matchObject } from '../../plugin-helpers.ts';
import { checkConfigurationKind } from './configuration.ts';
import { TokenBuckets } from './token-bucket.ts';

const keyFunctions: Readonly<Record<string, (request: AdmissionRequest) => string>> = {
  Server: () => '',
  Namespace: ({ namespace = '' }) => namespace,
  User: ({ user }) => user.name,
  SourceAndObject: ({ object }) =>
    ['component', 'host'].map((field) => getString(object, 'source', field)).join('') +
    ['kind', 'namespace', 'name', 'uid', 'apiVersion']
      .map((field) => getString(object, 'involvedObject', field))
      .join(''),
};

const defaultCacheSize = 4096;
const maxCacheSize = 1_000_000;

export function eventRateLimit(
  clock: Clock,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  checkConfigurationKind(
    configuration,
    ['eventratelimit.admission.k8s.io/v1alpha1'],
    'Configuration',
  );
  const limits = getObjects(configuration, 'limits').map(parseLimit);
  if (limits.length === 0) throw new Error('limits: Invalid value: null: must not be empty');
  return {
    name: 'EventRateLimit',
    validate: (request) => {
      if (request.isDryRun || !matchObject(request, '', 'events', ['CREATE', 'UPDATE'])) return;
      const nowMs = clock.monotonic();
      const reached = limits.flatMap(({ type, keyOf, buckets }) => {
        const key = keyOf(request);
        return buckets.take(key, nowMs) ? [] : [`limit reached on type ${type} for key ${key}`];
      });
      if (reached.length === 0) return;
      throw new ApiError(429, 'TooManyRequests', `Too many requests: ${formatAggregate(reached)}`);
    },
  };
}

function parseLimit(limit: JsonObject, index: number) {
  const type = getString(limit, 'type');
  const keyOf = ownValue(keyFunctions, type);
  const [perSecond, burst, cacheSize] = ['qps', 'burst', 'cacheSize'].map((field) =>
    getInt(limit, field),
  ) as [number, number, number]; // Safe because three field names are mapped.
  const path = `limits[${index}]`;
  if (keyOf === undefined)
    throw new Error(`${path}.type: expected one of ${Object.keys(keyFunctions).join(', ')}`);
  if (burst <= 0) throw new Error(`${path}.burst: must be positive`);
  if (perSecond <= 0) throw new Error(`${path}.qps: must be positive`);
  if (cacheSize < 0 || cacheSize > maxCacheSize)
    throw new Error(`${path}.cacheSize: must be from 0 to ${maxCacheSize}`);
  const buckets = new TokenBuckets({ perSecond, burst, maxKeys: cacheSize || defaultCacheSize });
  return { type, keyOf, buckets };
}
