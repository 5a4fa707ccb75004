// The EventRateLimit plugin. Limits the rate of Event writes per server, namespace, user, or source
// and object. Excess requests get 429, and the event recorder drops or delays them.
import { children, integer, text } from '../../../kinds/validation/field-accessors.js';
import { ApiError } from '../../../apimachinery/api-error.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { Clock } from '../../../../store/index.js';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.js';
import { objectOf } from '../../new-object.js';
import { expectConfiguration } from './configuration.js';
import { TokenBuckets } from './token-bucket.js';

const keys: Readonly<Record<string, (request: AdmissionRequest) => string>> = {
  Server: () => '',
  Namespace: ({ namespace = '' }) => namespace,
  User: ({ user }) => user.name,
  SourceAndObject: ({ object }) =>
    ['component', 'host'].map((field) => text(object, 'source', field)).join('') +
    ['kind', 'namespace', 'name', 'uid', 'apiVersion']
      .map((field) => text(object, 'involvedObject', field))
      .join(''),
};

const keysUsual = 4096;
const keysMax = 1_000_000;

export function eventRateLimit(
  clock: Clock,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  expectConfiguration(configuration, ['eventratelimit.admission.k8s.io/v1alpha1'], 'Configuration');
  const limits = children(configuration, 'limits').map(limitOf);
  if (limits.length === 0) throw new Error('limits: Invalid value: null: must not be empty');
  return {
    name: 'EventRateLimit',
    validate: (request) => {
      if (request.isDryRun || !objectOf(request, '', 'events', ['CREATE', 'UPDATE'])) return;
      const nowMs = clock.monotonic();
      const reached = limits.flatMap(({ type, keyOf, buckets }) => {
        const key = keyOf(request);
        return buckets.take(key, nowMs) ? [] : [`limit reached on type ${type} for key ${key}`];
      });
      if (reached.length === 0) return;
      const why = reached.length === 1 ? reached.join() : `[${reached.join(', ')}]`;
      throw new ApiError(429, 'TooManyRequests', `Too many requests: ${why}`);
    },
  };
}

function limitOf(limit: JsonObject, index: number) {
  const type = text(limit, 'type');
  const keyOf = Object.hasOwn(keys, type) ? keys[type] : undefined;
  const [perSecond, burst, cacheSize] = ['qps', 'burst', 'cacheSize'].map((field) =>
    integer(limit, field),
  ) as [number, number, number]; // Safe because three field names are mapped.
  const at = `limits[${index}]`;
  if (keyOf === undefined)
    throw new Error(`${at}.type: expected one of ${Object.keys(keys).join(', ')}`);
  if (burst <= 0) throw new Error(`${at}.burst: must be positive`);
  if (perSecond <= 0) throw new Error(`${at}.qps: must be positive`);
  if (cacheSize < 0 || cacheSize > keysMax)
    throw new Error(`${at}.cacheSize: must be from 0 to ${keysMax}`);
  const buckets = new TokenBuckets({ perSecond, burst, keysMax: cacheSize || keysUsual });
  return { type, keyOf, buckets };
}
