// Calls CRD conversion webhooks, sending the objects in batches.
import { ApiError, quote } from '../apimachinery/api-error.js';
import { linesOf } from '../apimachinery/validation/field-error.js';
import { equalJson, stringifyJson } from '../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.js';
import { isFromLongAnswer, noteLongAnswer } from '../apimachinery/json/large-value-marker.js';
import { validateAnnotationNames, validateLabels } from '../apimachinery/validation/object-meta.js';
import { child, children, text } from '../kinds/validation/field-accessors.js';
import type { WebhookClient } from './webhook-client.js';
import { placeOf, type ServiceLookup } from './service-resolver.js';

export interface ConversionWebhook {
  readonly client: JsonObject;
  readonly reviewVersions: readonly string[];
}

/** Converts the objects to `apiVersion`. Throws an ApiError if that fails. */
export type ConvertByWebhook = (
  webhook: ConversionWebhook,
  objects: readonly KubeObject[],
  apiVersion: string,
  whom?: string,
) => Promise<readonly KubeObject[]>;

const reviewKinds = ['v1', 'v1beta1'];
const timeoutMs = 30_000;
/** The limits for one ConversionReview. A longer list takes several calls. */
const objectsMax = 500;
const charactersMax = 1024 * 1024;

interface Batch {
  readonly objects: readonly KubeObject[];
  /** The JSON of each object. */
  readonly texts: readonly string[];
}

function* batchesOf(objects: readonly KubeObject[]): Generator<Batch> {
  let from = 0;
  while (from < objects.length) {
    const texts: string[] = [];
    let size = 0;
    for (const object of objects.slice(from, from + objectsMax)) {
      if (size >= charactersMax) break;
      const text = stringifyJson(object);
      size += text.length;
      texts.push(text);
    }
    yield { objects: objects.slice(from, from + texts.length), texts };
    from += texts.length;
  }
}

export const convertBy =
  (
    client: WebhookClient,
    services: ServiceLookup,
    signal: AbortSignal,
    newUid: () => string,
  ): ConvertByWebhook =>
  async (webhook, objects, apiVersion, whom) => {
    const version = webhook.reviewVersions.find((each) => reviewKinds.includes(each)) ?? 'v1';
    const converted: KubeObject[] = [];
    try {
      const place = await placeOf(webhook.client, timeoutMs, services);
      for (const { objects: some, texts } of batchesOf(objects)) {
        const uid = newUid();
        const asked = `"uid":"${uid}","desiredAPIVersion":${JSON.stringify(apiVersion)}`;
        const review = `{"kind":"ConversionReview","apiVersion":"apiextensions.k8s.io/${version}","request":{${asked},"objects":[${texts.join(',')}]}}`;
        const answer = await client.call(place, review, timeoutMs, signal, whom);
        const made = readConverted(answer, { version, uid, apiVersion, objects: some });
        if (isFromLongAnswer(answer)) made.forEach(noteLongAnswer);
        converted.push(...made);
      }
      return converted;
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      const what = error instanceof Misfit ? 'returned' : 'failed:';
      // kube-apiserver also returns this as a 500 without a reason.
      const { apiVersion: from = '', kind = '' } = objects[0] ?? {};
      throw new ApiError(500, '', `conversion webhook for ${from}, Kind=${kind} ${what} ${why}`, {
        cause: error,
      });
    }
  };

/** The webhook returned objects that do not match the request. */
class Misfit extends Error {}

interface Asked {
  readonly version: string;
  readonly uid: string;
  readonly apiVersion: string;
  readonly objects: readonly KubeObject[];
}

function readConverted(answer: Json, asked: Asked): readonly KubeObject[] {
  const { apiVersion, objects } = asked;
  const response = responseOf(answer, asked);
  const result = child(response, 'result');
  const status = text(result, 'status');
  if (status !== 'Success')
    throw new Error(
      text(result, 'message') || `response.result.status was '${status}', not 'Success'`,
    );
  const converted = children(response, 'convertedObjects');
  if (converted.length !== objects.length)
    throw new Misfit(`${converted.length} objects, expected ${objects.length}`);
  return objects.map((object, index) => settled(converted[index] ?? {}, object, apiVersion));
}

/** For v1beta1, neither the kind nor the UID is checked. */
function responseOf(answer: Json, { version, uid }: Asked): JsonObject {
  const review = isJsonObject(answer) ? answer : {};
  const isV1 = version === 'v1';
  const expected = 'apiextensions.k8s.io/v1, Kind=ConversionReview';
  const given = `${text(review, 'apiVersion') || '/'}, Kind=${text(review, 'kind')}`;
  if (isV1 && given !== expected)
    throw new Error(`expected webhook response of ${expected}, got ${given}`);
  const response = child(review, 'response');
  if (response === undefined) throw new Error('no response provided');
  const answered = text(response, 'uid');
  if (isV1 && answered !== uid)
    throw new Error(`expected response.uid=${quote(uid)}, got ${quote(answered)}`);
  return response;
}

/**
 * Validates a converted object and restores its metadata. A webhook may change only labels and
 * annotations.
 */
function settled(object: JsonObject, before: KubeObject, apiVersion: string): KubeObject {
  const { kind, metadata } = before;
  const given = text(object, 'apiVersion');
  if (given !== apiVersion)
    throw new Misfit(
      `invalid object at index 0: invalid groupVersion (expected ${apiVersion}, received ${given})`,
    );
  const meta = child(object, 'metadata');
  const sameness = [
    ['kind', kind, text(object, 'kind')],
    ['name', metadata.name, text(meta, 'name')],
    ['namespace', metadata.namespace, text(meta, 'namespace')],
    ['UID', metadata.uid, text(meta, 'uid')],
  ] as const;
  for (const [what, expected = '', found] of sameness)
    if (found !== expected)
      throw new Misfit(`invalid object: must have the same ${what}: ${expected} != ${found}`);
  const kept = { ...metadata };
  for (const name of ['labels', 'annotations'] as const) {
    const value = meta?.[name] ?? undefined;
    if (value === undefined) Reflect.deleteProperty(kept, name);
    else if (!equalJson(value, metadata[name])) kept[name] = textsOf(value, name);
  }
  return { ...object, apiVersion, kind, metadata: kept };
}

/** Validates changed labels or annotations, because the read path does not validate them later. */
function textsOf(value: Json, name: 'labels' | 'annotations'): Record<string, string> {
  if (!isJsonObject(value))
    throw new Misfit(
      `invalid metadata: invalid metadata.${name} of type ${goKind(value)} in converted object`,
    );
  for (const [key, each] of Object.entries(value))
    if (typeof each !== 'string')
      throw new Misfit(
        `invalid metadata: metadata.${name}[${key}] must be a string, but is ${goKind(each)} in converted object`,
      );
  const texts = value as Record<string, string>; // Safe because every value was checked above.
  const errors =
    name === 'labels'
      ? validateLabels(texts, 'metadata.labels')
      : validateAnnotationNames(texts, 'metadata.annotation');
  if (errors.length > 0) throw new Misfit(`invalid metadata: ${linesOf(errors)}`);
  return texts;
}

/** Returns the Go type that a JSON value decodes to. */
function goKind(value: Json | undefined): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return '[]interface {}';
  if (typeof value === 'object') return 'map[string]interface {}';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}
