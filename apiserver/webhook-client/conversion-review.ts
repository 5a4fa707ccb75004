// Calls CRD conversion webhooks, sending the objects in batches.
import { goJson } from '../apimachinery/json/go-json.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { ApiError, quote } from '../apimachinery/api-error.ts';
import { formatFieldErrors } from '../apimachinery/validation/field-error.ts';
import { cloneJson, equalJson } from '../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.ts';
import { isMarkedLarge, markLargeValue } from '../apimachinery/json/large-value-marker.ts';
import { validateAnnotationNames, validateLabels } from '../apimachinery/validation/object-meta.ts';
import { getObject, getObjects, getString } from '../apimachinery/field-accessors.ts';
import type { WebhookClient } from './webhook-client.ts';
import {
  resolveWebhookEndpoint,
  SimulatedWebhookError,
  type ServiceLookup,
} from './service-resolver.ts';

export interface ConversionWebhook {
  readonly client: JsonObject;
  readonly reviewVersions: readonly string[];
}

/** Converts the objects to `apiVersion`. Throws an ApiError if that fails. */
export type WebhookConverter = (
  webhook: ConversionWebhook,
  objects: readonly KubeObject[],
  apiVersion: string,
  fairnessKey?: string,
) => Promise<readonly KubeObject[]>;

const reviewVersions = ['v1', 'v1beta1'];
const timeoutMs = 30_000;
/** The limits for one ConversionReview. A longer list takes several calls. */
const maxBatchObjects = 500;
const maxBatchChars = 1024 * 1024;

interface Batch {
  readonly objects: readonly KubeObject[];
  /** The JSON of each object. */
  readonly serialized: readonly string[];
}

function* splitIntoBatches(objects: readonly KubeObject[]): Generator<Batch> {
  let start = 0;
  while (start < objects.length) {
    const serialized: string[] = [];
    let size = 0;
    for (const object of objects.slice(start, start + maxBatchObjects)) {
      if (size >= maxBatchChars) break;
      const text = goJson(object);
      size += text.length;
      serialized.push(text);
    }
    yield { objects: objects.slice(start, start + serialized.length), serialized };
    start += serialized.length;
  }
}

export const createWebhookConverter =
  (
    client: WebhookClient,
    services: ServiceLookup,
    signal: AbortSignal,
    newUid: () => string,
  ): WebhookConverter =>
  async (webhook, objects, apiVersion, fairnessKey) => {
    const version =
      webhook.reviewVersions.find((offered) => reviewVersions.includes(offered)) ?? 'v1';
    const converted: KubeObject[] = [];
    try {
      const endpoint = await resolveWebhookEndpoint(webhook.client, timeoutMs, services);
      for (const { objects: batch, serialized } of splitIntoBatches(objects)) {
        const uid = newUid();
        const requestFields = `"uid":"${uid}","desiredAPIVersion":${JSON.stringify(apiVersion)}`;
        const review = `{"kind":"ConversionReview","apiVersion":"apiextensions.k8s.io/${version}","request":{${requestFields},"objects":[${serialized.join(',')}]}}`;
        const body = await client.call(endpoint, review, timeoutMs, signal, fairnessKey);
        const results = readConverted(body, { version, uid, apiVersion, objects: batch });
        if (isMarkedLarge(body)) results.forEach(markLargeValue);
        converted.push(...results);
      }
      return converted;
    } catch (error) {
      if (error instanceof SimulatedWebhookError)
        return objects.map((object) => ({ ...cloneJson(object), apiVersion }));
      const detail = errorMessage(error);
      const outcome = error instanceof InvalidConversionError ? 'returned' : 'failed:';
      // kube-apiserver also returns this as a 500 without a reason.
      const { apiVersion: sourceVersion = '', kind = '' } = objects[0] ?? {};
      const message = `conversion webhook for ${sourceVersion}, Kind=${kind} ${outcome} ${detail}`;
      throw new ApiError(500, '', message, { cause: error });
    }
  };

/** Returns the warning for a webhook that is skipped because it is simulated. */
export async function findConversionWarning(
  client: JsonObject,
  services: ServiceLookup,
): Promise<string | undefined> {
  const result = await resolveWebhookEndpoint(client, timeoutMs, services).catch(
    (error: unknown) => error,
  );
  return result instanceof SimulatedWebhookError
    ? `the conversion webhook was skipped, because ${result.message}: only apiVersion is converted`
    : undefined;
}

/** The webhook returned objects that do not match the request. */
class InvalidConversionError extends Error {}

interface ConversionRequest {
  readonly version: string;
  readonly uid: string;
  readonly apiVersion: string;
  readonly objects: readonly KubeObject[];
}

function readConverted(body: Json, request: ConversionRequest): readonly KubeObject[] {
  const { apiVersion, objects } = request;
  const response = verifyResponse(body, request);
  const result = getObject(response, 'result');
  const status = getString(result, 'status');
  if (status !== 'Success')
    throw new Error(
      getString(result, 'message') || `response.result.status was '${status}', not 'Success'`,
    );
  const converted = getObjects(response, 'convertedObjects');
  if (converted.length !== objects.length)
    throw new InvalidConversionError(`${converted.length} objects, expected ${objects.length}`);
  return objects.map((object, index) =>
    restoreMetadata(converted[index] ?? {}, object, apiVersion),
  );
}

/** For v1beta1, neither the kind nor the UID is checked. */
function verifyResponse(body: Json, { version, uid }: ConversionRequest): JsonObject {
  const review = isJsonObject(body) ? body : {};
  const isV1 = version === 'v1';
  const expected = 'apiextensions.k8s.io/v1, Kind=ConversionReview';
  const actual = `${getString(review, 'apiVersion') || '/'}, Kind=${getString(review, 'kind')}`;
  if (isV1 && actual !== expected)
    throw new Error(`expected webhook response of ${expected}, got ${actual}`);
  const response = getObject(review, 'response');
  if (response === undefined) throw new Error('no response provided');
  const responseUid = getString(response, 'uid');
  if (isV1 && responseUid !== uid)
    throw new Error(`expected response.uid=${quote(uid)}, got ${quote(responseUid)}`);
  return response;
}

/**
 * Validates a converted object and restores its metadata. A webhook may change only labels and
 * annotations.
 */
function restoreMetadata(object: JsonObject, original: KubeObject, apiVersion: string): KubeObject {
  const { kind, metadata } = original;
  const actual = getString(object, 'apiVersion');
  if (actual !== apiVersion)
    throw new InvalidConversionError(
      `invalid object at index 0: invalid groupVersion (expected ${apiVersion}, received ${actual})`,
    );
  const meta = getObject(object, 'metadata');
  const immutableFields = [
    ['kind', kind, getString(object, 'kind')],
    ['name', metadata.name, getString(meta, 'name')],
    ['namespace', metadata.namespace, getString(meta, 'namespace')],
    ['UID', metadata.uid, getString(meta, 'uid')],
  ] as const;
  for (const [field, expected = '', received] of immutableFields)
    if (received !== expected)
      throw new InvalidConversionError(
        `invalid object: must have the same ${field}: ${expected} != ${received}`,
      );
  const restored = { ...metadata };
  for (const name of ['labels', 'annotations'] as const) {
    const value = meta?.[name] ?? undefined;
    if (value === undefined) Reflect.deleteProperty(restored, name);
    else if (!equalJson(value, metadata[name])) restored[name] = validateStringMap(value, name);
  }
  return { ...object, apiVersion, kind, metadata: restored };
}

/** Validates changed labels or annotations, because the read path does not validate them later. */
function validateStringMap(value: Json, name: 'labels' | 'annotations'): Record<string, string> {
  if (!isJsonObject(value))
    throw new InvalidConversionError(
      `invalid metadata: invalid metadata.${name} of type ${goTypeName(value)} in converted object`,
    );
  for (const [key, item] of Object.entries(value))
    if (typeof item !== 'string')
      throw new InvalidConversionError(
        `invalid metadata: metadata.${name}[${key}] must be a string, but is ${goTypeName(item)} in converted object`,
      );
  const entries = value as Record<string, string>; // Safe because every value was checked above.
  const errors =
    name === 'labels'
      ? validateLabels(entries, 'metadata.labels')
      : validateAnnotationNames(entries, 'metadata.annotation');
  if (errors.length > 0)
    throw new InvalidConversionError(`invalid metadata: ${formatFieldErrors(errors)}`);
  return entries;
}

/** Returns the Go type that a JSON value decodes to. */
function goTypeName(value: Json | undefined): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return '[]interface {}';
  if (typeof value === 'object') return 'map[string]interface {}';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}
