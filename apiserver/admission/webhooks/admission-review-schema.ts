// The schema of an AdmissionReview response. The server does not store this kind, so the generated
// schemas lack it. A response that does not match is a failed call, reported with the decoder's
// error message.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { Field, LeafKind, Type } from '../../apimachinery/compiled-type.ts';
import { findDecodeError } from '../../schema/decode-error.ts';

const emptyType = { scalar: undefined, map: undefined, list: undefined } as const;
const leaf = (kind: LeafKind, goType: string = kind): Type => ({
  ...emptyType,
  goType,
  leaf: kind,
});

const mapOf = (goType: string, fields: Readonly<Record<string, Type>>, valueType?: Type): Type => ({
  ...emptyType,
  goType,
  leaf: undefined,
  map: {
    isStruct: valueType === undefined,
    fields: new Map(Object.entries(fields).map(([name, type]) => [name, fieldOf(name, type)])),
    keepsUnknown: false,
    isAtomic: false,
    valueType,
    zeros: [],
    defaults: new Map(),
    withDefaultsBelow: new Map(),
  },
});

const fieldOf = (name: string, type: Type): Field => ({
  type,
  element: `f:${name}`,
  zero: undefined,
  isRequired: false,
  isNullable: false,
  patchStrategy: '',
  patchMergeKey: '',
});

const listOf = (item: Type): Type => ({
  ...emptyType,
  goType: `[]${item.goType}`,
  leaf: undefined,
  list: { item, kind: 'atomic', keys: [], sortedKeys: [] },
});

const string = leaf('string');

const cause = mapOf('v1.StatusCause', {
  reason: leaf('string', 'v1.CauseType'),
  message: string,
  field: string,
});

const details = mapOf('v1.StatusDetails', {
  name: string,
  group: string,
  kind: string,
  uid: leaf('string', 'types.UID'),
  causes: listOf(cause),
  retryAfterSeconds: leaf('int32'),
});

const status = mapOf('v1.Status', {
  status: string,
  message: string,
  reason: leaf('string', 'v1.StatusReason'),
  details,
  code: leaf('int32'),
});

const response = mapOf('v1.AdmissionResponse', {
  uid: leaf('string', 'types.UID'),
  allowed: leaf('bool'),
  status,
  patch: leaf('bytes', '[]uint8'),
  patchType: leaf('string', 'v1.PatchType'),
  auditAnnotations: mapOf('map[string]string', {}, string),
  warnings: listOf(string),
});

const review = mapOf('v1.AdmissionReview', { kind: string, apiVersion: string, response });

/** Returns the decoding error, or undefined if the review matches the schema. */
export const checkReviewSchema = (body: JsonObject): string | undefined =>
  findDecodeError(body, review);
