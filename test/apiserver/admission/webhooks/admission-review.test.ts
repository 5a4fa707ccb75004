// Tests the validation of AdmissionReview responses.
import {
  verifyResponse,
  decodeReview,
  readPatch,
  webhookDenialError,
} from '../../../../apiserver/admission/webhooks/admission-review.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';

const review = (response: JsonObject, more: JsonObject = {}): JsonObject => ({
  apiVersion: 'admission.k8s.io/v1',
  kind: 'AdmissionReview',
  response: { uid: 'a', allowed: true, ...response },
  ...more,
});
const validating = { version: 'v1', uid: 'a', isMutating: false };
const mutating = { ...validating, isMutating: true };
const expected = 'expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got';
const patch = 'W10=';

describe('an AdmissionReview response is invalid', () => {
  it.each<[string, JsonObject, string]>([
    ['without a response', { kind: 'AdmissionReview' }, 'webhook response was absent'],
    ['with the UID of another request', review({ uid: 'b' }), 'expected response.uid="a", got "b"'],
    [
      'without apiVersion and kind',
      review({}, { apiVersion: undefined, kind: undefined }),
      `${expected} /, Kind=`,
    ],
    ['without kind', review({}, { kind: undefined }), `${expected} admission.k8s.io/v1, Kind=`],
  ])('%s', (_what, body, message) => {
    expect(() => verifyResponse(body, validating)).toThrow(message);
    expect(() => verifyResponse(body, mutating)).toThrow(message);
  });

  it.each<[JsonObject, string]>([
    [{ patch }, 'validating webhook may not return response.patch'],
    [{ patchType: 'JSONPatch' }, 'validating webhook may not return response.patchType'],
    [{ patchType: '' }, 'validating webhook may not return response.patchType'],
  ])('from a validating webhook with %j', (response, message) => {
    expect(() => verifyResponse(review(response), validating)).toThrow(message);
  });

  it.each<[JsonObject, string]>([
    [{ patch }, 'webhook returned response.patch but not response.patchType'],
    [{ patchType: 'JSONPatch' }, 'webhook returned response.patchType but not response.patch'],
    [{ patchType: '' }, 'webhook returned response.patchType but not response.patch'],
    [{ patch, patchType: '' }, 'webhook returned invalid response.patchType of ""'],
    [{ patch, patchType: 'Merge' }, 'unsupported patch type "Merge"'],
  ])('from a mutating webhook with %j', (response, message) => {
    expect(() => verifyResponse(review(response), mutating)).toThrow(message);
  });
});

it('honors a denial even if its patch is invalid', () => {
  const denial = review({ allowed: false, patch, patchType: 'Merge' });
  expect(verifyResponse(denial, mutating).isAllowed).toBe(false);
});

it('requires the response to use the AdmissionReview version of the request', () => {
  const [newer, older] = ['admission.k8s.io/v1', 'admission.k8s.io/v1beta1'];
  const problemOf =
    (apiVersion: string, kind: string, version: string): (() => unknown) =>
    () =>
      decodeReview(review({}, { apiVersion, kind }), version);
  expect(problemOf(older, 'AdmissionReview', 'v1')).toThrow(
    'converting (v1beta1.AdmissionReview) to (v1.AdmissionReview): unknown conversion',
  );
  expect(problemOf(newer, 'AdmissionReview', 'v1beta1')).toThrow('unknown conversion');
  expect(problemOf(newer, 'Other', 'v1')).toThrow(
    'no kind "Other" is registered for version "admission.k8s.io/v1"',
  );
  expect(problemOf(newer, 'AdmissionReview', 'v1')).not.toThrow();
  expect(problemOf('', '', 'v1beta1')).not.toThrow();
});

it('requires only the response field in v1beta1', () => {
  const old = { ...mutating, version: 'v1beta1' };
  expect(verifyResponse({ response: { allowed: true, patch } }, old)).toEqual({
    isAllowed: true,
    denial: undefined,
    patch,
    warnings: [],
    annotations: {},
  });
  expect(() => verifyResponse({}, old)).toThrow('webhook response was absent');
});

it('ignores a patch from a v1beta1 validating webhook', () => {
  const old = { ...validating, version: 'v1beta1' };
  expect(verifyResponse(review({ patch }), old).patch).toBe('');
});

it.each([
  [{ uid: 1 }, 'AdmissionResponse.response.uid of type types.UID'],
  [{ patch: 1 }, 'AdmissionResponse.response.patch of type []uint8'],
  [{ patchType: 1 }, 'AdmissionResponse.response.patchType of type v1.PatchType'],
  [{ warnings: 1 }, 'AdmissionResponse.response.warnings of type []string'],
  [
    { auditAnnotations: 1 },
    'AdmissionResponse.response.auditAnnotations of type map[string]string',
  ],
  [{ auditAnnotations: { a: 1 } }, 'AdmissionResponse.response.auditAnnotations of type string'],
  [{ status: 1 }, 'AdmissionResponse.response.status of type v1.Status'],
  [{ status: { reason: 1 } }, 'Status.response.status.reason of type v1.StatusReason'],
  [{ status: { code: '1' } }, 'Status.response.status.code of type int32'],
  [
    { status: { details: { uid: 1 } } },
    'StatusDetails.response.status.details.uid of type types.UID',
  ],
  [
    { status: { details: { retryAfterSeconds: '1' } } },
    'StatusDetails.response.status.details.retryAfterSeconds of type int32',
  ],
  [
    { status: { details: { causes: [{ reason: 1 }] } } },
    'StatusCause.response.status.details.causes.reason of type v1.CauseType',
  ],
  [1, 'AdmissionReview.response of type v1.AdmissionResponse'],
])('the response %j cannot be decoded into its Go type', (response, field) => {
  expect(() => decodeReview(review({}, { response }), 'v1')).toThrow(
    `into Go struct field ${field}`,
  );
});

it.each([
  {},
  { name: 'a', group: 'b', kind: 'c', uid: 'd' },
  { causes: [{ reason: 'a', message: 'b', field: 'c' }], retryAfterSeconds: 1 },
])('a denial keeps the details %j, and has a code of at least 400', (details) => {
  const body = decodeReview(
    review({ status: { code: 200, reason: 'Late', details: { ...details, other: 1 } } }),
    'v1',
  );
  const error = webhookDenialError('a', verifyResponse(body, validating).denial);
  expect([error.code, error.message, error.details]).toEqual([
    400,
    'admission webhook "a" denied the request: Late',
    details,
  ]);
});

it.each(['', 'null', '[]'])('the patch %j has no operations', (text) => {
  expect(readPatch(btoa(text), '{}')).toEqual([]);
});
