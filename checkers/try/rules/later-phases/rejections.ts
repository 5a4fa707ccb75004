// The rules `immutable-field`, `field-conflict` and `object-rejected` of `frontdesk try`, which
// explain why the server has rejected a write of an upgrade. For example, a chart that has its
// version in a Deployment's selector gets `the upgrade changes spec.selector, which cannot change`.
// The `snapshot` holds the user's requests, and an `Entry` for each stored object.
import type { ApiError } from '../../../../apiserver/apimachinery/api-error.js';
import { getObjects } from '../../../../apiserver/apimachinery/field-accessors.js';
import { apiVersionOf } from '../../../../apiserver/apimachinery/kube-object.js';
import type { RecordedRequest } from '../../../recorder.js';
import { shorten } from '../../report/redact.js';
import { isRead, typeOf, type Entry, type Snapshot } from '../../snapshot/snapshot.js';
import type { RuleProblem } from '../rule.js';
import { findChangedFields } from '../shared/changed-fields.js';

const maxDetailLength = 300;
/**
 * No status reason identifies an immutable field, so this matches kube-apiserver's words, such as
 * `field is immutable`.
 */
const immutableText = /immutable|(may not|cannot) change|updates to .* are forbidden/;

type Explanation = Pick<RuleProblem, 'rule' | 'message' | 'advice' | 'cause'>;

export interface Rejection extends RuleProblem {
  /** The whole message of the server's error, which a tool such as Helm quotes when it fails. */
  readonly serverMessage: string;
}

/** The path of a create request has no name, but its error does. */
const targetNameOf = ({ name, error }: RecordedRequest): string =>
  name ?? error?.details?.name ?? '';

/** Returns the last create, update or patch of each object since `sinceMs`. */
function lastWrites(snapshot: Snapshot, sinceMs: number): RecordedRequest[] {
  const byObject = new Map<string, RecordedRequest>();
  for (const request of snapshot.requests) {
    if (request.startedAtMs < sinceMs || isRead(request) || request.verb === 'delete') continue;
    const key = [typeOf(request.resource), request.namespace, targetNameOf(request)];
    byObject.set(JSON.stringify(key), request);
  }
  return [...byObject.values()];
}

/** Reports the writes that the server has rejected since `sinceMs`, and never accepted later. */
export function checkRejections(snapshot: Snapshot, sinceMs: number): Rejection[] {
  return lastWrites(snapshot, sinceMs).flatMap((request) => {
    const { resource, namespace, error } = request;
    // Tools try to create what may exist. If that is a failure, the tool's own error reports it.
    if (error === undefined || error.reason === 'AlreadyExists') return [];
    const name = targetNameOf(request);
    const apiVersion = apiVersionOf(resource.group, resource.version);
    const stored = snapshot.latest(typeOf(resource), namespace, name);
    const explanation =
      explainConflict(error) ??
      explainImmutableField(error, request, stored) ??
      explainOtherRejection(error, request);
    const object = { apiVersion, kind: resource.kind, namespace, name };
    return { severity: 'error', object, ...explanation, serverMessage: error.message };
  });
}

const fieldErrorsOf = (error: ApiError) => error.details?.causes ?? [];

const formatFields = (error: ApiError): string =>
  fieldErrorsOf(error)
    .map(({ field = '' }) => field)
    .join(', ');

/** See https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts. */
function explainConflict(error: ApiError): Explanation | undefined {
  const conflict = fieldErrorsOf(error).find(({ reason }) => reason === 'FieldManagerConflict');
  if (conflict === undefined) return undefined;
  return {
    rule: 'field-conflict',
    message: `the upgrade sets ${formatFields(error)}, which another manager has changed: ${conflict.message}`,
    advice: '; leave the field out of the manifest',
  };
}

function explainImmutableField(
  error: ApiError,
  request: RecordedRequest,
  stored: Entry | undefined,
): Explanation | undefined {
  const fieldError = fieldErrorsOf(error).find(({ message }) => immutableText.test(message));
  const isInvalidUpdate = error.code === 422 && request.verb !== 'create';
  if (!isInvalidUpdate || stored === undefined || fieldError === undefined) return undefined;
  // A Forbidden field error says which fields may change. An Invalid one only quotes the new value.
  const [firstLine = ''] = fieldError.message.split('\n');
  const detail = fieldError.reason === 'FieldValueForbidden' ? ` (${firstLine})` : '';
  const changed = findChangedFields(request, stored);
  return {
    rule: 'immutable-field',
    message:
      changed.length > 0
        ? `the upgrade changes ${changed.join(', ')}, which cannot change`
        : `the upgrade changes ${formatFields(error)}, which cannot change${detail}`,
    advice: adviseOnImmutableField(stored),
    cause: { type: 'immutable-field', object: stored.object },
  };
}

/** Advises a new name only for an object that holds no data, because renaming replaces the object. */
function adviseOnImmutableField({ type, object, resource }: Entry): string {
  if (type === 'PersistentVolumeClaim')
    return '; keep the stored value, or leave the field out if the cluster has filled it in';
  if (getObjects(object, 'spec', 'volumeClaimTemplates').length > 0)
    return '; keep the stored value, or first run `kubectl delete --cascade=orphan` on the StatefulSet, which keeps its Pods and claims as they are';
  const mayHoldData =
    resource?.isCustom === true ||
    ['CustomResourceDefinition', 'PersistentVolume', 'Secret'].includes(type);
  const advice = '; keep versions and other changing values out of it';
  return mayHoldData ? advice : `${advice}, or give the object a new name`;
}

function explainOtherRejection(error: ApiError, { resource }: RecordedRequest): Explanation {
  // The message of an invalid patch quotes the patch, and with it the values of a Secret.
  const detail =
    resource.kind === 'Secret' ? `status ${error.code} ${formatFields(error)}` : error.message;
  return {
    rule: 'object-rejected',
    message: `it was rejected: ${shorten(detail, maxDetailLength)}`,
  };
}
