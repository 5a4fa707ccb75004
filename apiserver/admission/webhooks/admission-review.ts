// Encodes AdmissionReview requests and verifies the responses.
import { ApiError, quote, type StatusDetails } from '../../apimachinery/api-error.js';
import { stringifyJson } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { answerOfKind } from '../../webhook-client/response-kind.js';
import { parseForeign } from '../../webhook-client/response.js';
import {
  child,
  children,
  flag,
  integer,
  optionalText,
  text,
  textMap,
  texts,
} from '../../kinds/validation/field-accessors.js';
import { answerProblem } from './admission-review-schema.js';

const reviewKind = 'AdmissionReview';
const reviewVersions = ['v1', 'v1beta1'];
const versionNamed = (version: string): string => `admission.k8s.io/${version}`;

export const reviewVersion = (accepted: readonly string[]): string =>
  accepted.find((version) => reviewVersions.includes(version)) ?? 'v1';

export const reviewText = (version: string, request: JsonObject): string =>
  stringifyJson({ kind: reviewKind, apiVersion: versionNamed(version), request });

export interface Verdict {
  readonly isAllowed: boolean;
  readonly refusal: JsonObject | undefined;
  /** The base64-encoded patch, or '' if there is none. */
  readonly patch: string;
  readonly warnings: readonly string[];
  readonly annotations: Readonly<Record<string, string>>;
}

export interface Asked {
  readonly version: string;
  readonly uid: string;
  /** Only a mutating webhook may return a patch. */
  readonly isMutating: boolean;
}

/** Throws if the body is not an AdmissionReview of this version. */
export function reviewOf(answer: Json, version: string): JsonObject {
  const review = answerOfKind(answer, { group: 'admission.k8s.io', version, kind: reviewKind });
  const problem = answerProblem(review);
  if (problem !== undefined) throw new Error(problem);
  return review;
}

/** Throws if the response is absent or does not match the request. */
export function readVerdict(review: JsonObject, asked: Asked): Verdict {
  const response = child(review, 'response');
  if (response === undefined) throw new Error('webhook response was absent');
  // v1beta1 responses have never been subject to the remaining checks.
  const problems = asked.version === 'v1' ? problemsOf(review, response, asked) : [];
  for (const [isSo, problem] of problems) if (isSo) throw new Error(problem);
  return {
    isAllowed: flag(response, 'allowed'),
    refusal: child(response, 'status'),
    patch: asked.isMutating ? patchOf(response) : '',
    warnings: texts(response, 'warnings'),
    annotations: textMap(response, 'auditAnnotations'),
  };
}

/** Returns base64. Go also decodes bytes from an array of numbers, which kube-rs sends. */
function patchOf(response: JsonObject): string {
  const { patch } = response;
  return Array.isArray(patch)
    ? Buffer.from(patch.map(Number)).toString('base64')
    : text(response, 'patch');
}

/** Lists each possible error in a v1 response, with whether it applies. */
function problemsOf(
  review: JsonObject,
  response: JsonObject,
  { uid, isMutating }: Asked,
): readonly (readonly [isSo: boolean, problem: string])[] {
  const wanted = `${versionNamed('v1')}, Kind=${reviewKind}`;
  const version = text(review, 'apiVersion');
  const given = `${version.includes('/') ? version : `/${version}`}, Kind=${text(review, 'kind')}`;
  const answered = text(response, 'uid');
  const hasPatch = patchOf(response) !== '';
  const type = optionalText(response, 'patchType');
  const hasType = type !== undefined;
  // A denial is honored regardless of its patch type.
  const isOtherPatch = flag(response, 'allowed') && hasType && type !== 'JSONPatch';
  const ofPatch: [boolean, string][] = isMutating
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
    [given !== wanted, `expected webhook response of ${wanted}, got ${given}`],
    [answered !== uid, `expected response.uid=${quote(uid)}, got ${quote(answered)}`],
    ...ofPatch,
  ];
}

/**
 * Decodes the operations of a base64 patch. `requestBody` is the JSON of the AdmissionReview
 * request. Throws if the patch is invalid.
 */
export function readPatch(patch: string, asked: string): readonly Json[] {
  if (patch === '') return [];
  const operations = parseForeign(Buffer.from(patch, 'base64').toString(), asked) ?? [];
  if (!Array.isArray(operations))
    throw new Error(
      `json: cannot unmarshal ${typeof operations} into Go value of type jsonpatch.Patch`,
    );
  return operations;
}

/** Builds the error that the client receives when a webhook denies its request. */
export function denial(webhook: string, status: JsonObject | undefined): ApiError {
  const refusal = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const [message, reason] = [text(status, 'message'), text(status, 'reason')];
  const why = message || reason;
  const code = Math.min(Math.max(lowestCode, integer(status, 'code')), highestCode);
  const details = child(status, 'details');
  return new ApiError(
    code,
    reason,
    why === '' ? `${refusal} without explanation` : `${refusal}: ${why}`,
    details && { details: detailsOf(details) },
  );
}

const lowestCode = 400;
/** HTTP status codes have three digits. */
const highestCode = 999;

/** Copies the known StatusDetails fields. A webhook may omit any of them and add others. */
function detailsOf(given: JsonObject): StatusDetails {
  const causes = children(given, 'causes').map((cause) => ({
    message: '',
    ...textsIn(cause, ['reason', 'message', 'field']),
  }));
  const retryAfterSeconds = integer(given, 'retryAfterSeconds');
  return {
    ...textsIn(given, ['name', 'group', 'kind', 'uid']),
    ...(causes.length > 0 && { causes }),
    ...(retryAfterSeconds !== 0 && { retryAfterSeconds }),
  };
}

const textsIn = (given: JsonObject, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    names.map((name) => [name, text(given, name)] as const).filter(([, value]) => value !== ''),
  );
