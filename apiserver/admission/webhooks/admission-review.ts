// Encodes AdmissionReview requests and verifies the responses.
import { WebhookDenialError, quote, type StatusDetails } from '../../apimachinery/api-error.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { jsonKind, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { checkResponseKind } from '../../webhook-client/response-kind.ts';
import { parseWebhookJson } from '../../webhook-client/response.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  getOptionalString,
  getString,
  getStringMap,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { checkReviewSchema } from './admission-review-schema.ts';

const reviewKind = 'AdmissionReview';
const reviewVersions = ['v1', 'v1beta1'];
const toApiVersion = (version: string): string => `admission.k8s.io/${version}`;

export const selectReviewVersion = (accepted: readonly string[]): string =>
  accepted.find((version) => reviewVersions.includes(version)) ?? 'v1';

/** `print` is the resource's `printMember`, so that a webhook gets the bytes that Go would send. */
export const encodeReview = (
  version: string,
  request: JsonObject,
  print: (value: Json) => string = stringifyJson,
): string => print({ kind: reviewKind, apiVersion: toApiVersion(version), request });

export interface AdmissionResponse {
  readonly isAllowed: boolean;
  /** The Status that explains a denial. */
  readonly denial: JsonObject | undefined;
  /** The base64-encoded patch, or '' if there is none. */
  readonly patch: string;
  readonly warnings: readonly string[];
  readonly annotations: Readonly<Record<string, string>>;
}

export interface SentReview {
  readonly version: string;
  readonly uid: string;
  /** Only a mutating webhook may return a patch. */
  readonly isMutating: boolean;
}

/** Throws if the body is not an AdmissionReview of this version. */
export function decodeReview(body: Json, version: string): JsonObject {
  const review = checkResponseKind(body, { group: 'admission.k8s.io', version, kind: reviewKind });
  const problem = checkReviewSchema(review);
  if (problem !== undefined) throw new Error(problem);
  return review;
}

/** Throws if the response is absent or does not match the request. */
export function verifyResponse(review: JsonObject, sent: SentReview): AdmissionResponse {
  const response = getObject(review, 'response');
  if (response === undefined) throw new Error('webhook response was absent');
  // v1beta1 responses have never been subject to the remaining checks.
  const problems = sent.version === 'v1' ? listResponseErrors(review, response, sent) : [];
  for (const [applies, problem] of problems) if (applies) throw new Error(problem);
  return {
    isAllowed: getBool(response, 'allowed'),
    denial: getObject(response, 'status'),
    patch: sent.isMutating ? patchOf(response) : '',
    warnings: getStrings(response, 'warnings'),
    annotations: getStringMap(response, 'auditAnnotations'),
  };
}

/** Returns base64. Go also decodes bytes from an array of numbers, which kube-rs sends. */
function patchOf(response: JsonObject): string {
  const { patch } = response;
  return Array.isArray(patch)
    ? Buffer.from(patch.map(Number)).toString('base64')
    : getString(response, 'patch');
}

/** Lists each possible error in a v1 response, with whether it applies. */
function listResponseErrors(
  review: JsonObject,
  response: JsonObject,
  { uid, isMutating }: SentReview,
): readonly (readonly [applies: boolean, problem: string])[] {
  const expected = `${toApiVersion('v1')}, Kind=${reviewKind}`;
  const version = getString(review, 'apiVersion');
  const actual = `${version.includes('/') ? version : `/${version}`}, Kind=${getString(review, 'kind')}`;
  const responseUid = getString(response, 'uid');
  const hasPatch = patchOf(response) !== '';
  const type = getOptionalString(response, 'patchType');
  const hasType = type !== undefined;
  // A denial is honored regardless of its patch type.
  const isOtherPatch = getBool(response, 'allowed') && hasType && type !== 'JSONPatch';
  const patchErrors: [boolean, string][] = isMutating
    ? [
        [hasPatch && !hasType, 'webhook returned response.patch but not response.patchType'],
        [!hasPatch && hasType, 'webhook returned response.patchType but not response.patch'],
        [type === '', 'webhook returned invalid response.patchType of ""'],
        [isOtherPatch, `unsupported patch type ${quote(type ?? '')}`],
      ]
    : [
        [hasPatch, 'validating webhook may not return response.patch'],
        [hasType, 'validating webhook may not return response.patchType'],
      ];
  return [
    [actual !== expected, `expected webhook response of ${expected}, got ${actual}`],
    [responseUid !== uid, `expected response.uid=${quote(uid)}, got ${quote(responseUid)}`],
    ...patchErrors,
  ];
}

/**
 * Decodes the operations of a base64 patch. `requestBody` is the JSON of the AdmissionReview
 * request. Throws if the patch is invalid.
 */
export function readPatch(patch: string, requestBody: string): readonly Json[] {
  if (patch === '') return [];
  const operations = parseWebhookJson(Buffer.from(patch, 'base64').toString(), requestBody) ?? [];
  if (!Array.isArray(operations))
    throw new Error(
      `json: cannot unmarshal ${jsonKind(operations)} into Go value of type jsonpatch.Patch`,
    );
  return operations;
}

/** Builds the error that the client receives when a webhook denies its request. */
export function webhookDenialError(
  webhook: string,
  status: JsonObject | undefined,
): WebhookDenialError {
  const prefix = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const [message, reason] = [getString(status, 'message'), getString(status, 'reason')];
  const detail = message || reason;
  const code = Math.min(Math.max(minStatusCode, getInt(status, 'code')), maxStatusCode);
  const details = getObject(status, 'details');
  return new WebhookDenialError(
    code,
    reason,
    detail === '' ? `${prefix} without explanation` : `${prefix}: ${detail}`,
    details && { details: detailsOf(details) },
  );
}

const minStatusCode = 400;
/** HTTP status codes have three digits. */
const maxStatusCode = 999;

/** Copies the known StatusDetails fields. A webhook may omit any of them and add others. */
function detailsOf(source: JsonObject): StatusDetails {
  const causes = getObjects(source, 'causes').map((cause) => ({
    message: '',
    ...pickStrings(cause, ['reason', 'message', 'field']),
  }));
  const retryAfterSeconds = getInt(source, 'retryAfterSeconds');
  return {
    ...pickStrings(source, ['name', 'group', 'kind', 'uid']),
    ...(causes.length > 0 && { causes }),
    ...(retryAfterSeconds !== 0 && { retryAfterSeconds }),
  };
}

const pickStrings = (source: JsonObject, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    names
      .map((name) => [name, getString(source, name)] as const)
      .filter(([, value]) => value !== ''),
  );
