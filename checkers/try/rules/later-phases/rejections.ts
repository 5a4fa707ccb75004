// The rules that explain why the server has rejected a write of an upgrade. For example, a chart
// that has its version in a Deployment's selector gets `the upgrade changes spec.selector, which
// cannot change`. Exactly one of them reports each write.
import type { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { getObjects } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { shorten } from '../../../../runtime/text/shorten.ts';
import { isKind } from '../../../group-kind.ts';
import { knownProjects } from '../../../live/known-projects.ts';
import type { RejectedWrite } from '../../snapshot/rejected-writes.ts';
import type { AnyObject, Entry } from '../../snapshot/snapshot.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { findChangedFields } from '../shared/changed-fields.ts';

interface ImmutableFacts {
  readonly stored: AnyObject;
}

export const immutableFieldRule: Rule<ImmutableFacts> = {
  name: 'immutable-field',
  severity: 'error',
  summary: 'An upgrade changes a field that cannot change.',
  example: "A selector or a claim template has the chart's version.",
  fix: 'Keep the old value. Rename only an object that holds no data.',
  checks: { rejectedWrite: checkImmutableField },
  assumptions: [
    {
      name: 'tool-replaces-object',
      summary: 'Argo CD or Flux deletes an immutable object first, as its annotation asks.',
      explain: ({ stored: { metadata } }) => {
        const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
        const isReplaced = knownProjects.some((it) => it.replacesObject?.(labelsAndAnnotations));
        return isReplaced && 'Argo CD or Flux deletes the object first, as its annotation asks';
      },
    },
  ],
};

export const fieldConflictRule: Rule = {
  name: 'field-conflict',
  severity: 'error',
  summary: 'An upgrade sets a field that another manager has changed.',
  example: 'Helm 4 applies `replicas`, which an autoscaler has changed.',
  fix: 'Leave the field out.',
  checks: { rejectedWrite: checkConflict },
};

export const objectRejectedRule: Rule<{ readonly isOutOfRange?: boolean }> = {
  name: 'object-rejected',
  severity: 'error',
  summary: 'The server rejects an object of the new version.',
  example: 'The new version has an invalid or forbidden object.',
  fix: "Follow the server's message.",
  checks: { rejectedWrite: checkOtherRejection },
  assumptions: [
    {
      name: 'cluster-provides',
      summary: "Its ranges include a Service's fixed cluster IP or node port.",
      explain: ({ isOutOfRange }) => isOutOfRange && "your cluster's range includes it",
    },
  ],
};

const maxDetailLength = 300;
/**
 * No status reason identifies an immutable field, so this matches kube-apiserver's words, such as
 * `field is immutable`.
 */
export const immutableText = /immutable|(may not|cannot) change|updates to .* are forbidden/;

const fieldErrorsOf = (error: ApiError) => error.details?.causes ?? [];

const formatFields = (error: ApiError): string =>
  fieldErrorsOf(error)
    .map(({ field = '' }) => field)
    .join(', ');

const findConflict = (error: ApiError) =>
  fieldErrorsOf(error).find(({ reason }) => reason === 'FieldManagerConflict');

function findImmutableField({ error, request, stored }: RejectedWrite) {
  const isInvalidUpdate = error.code === 422 && request.verb !== 'create' && stored !== undefined;
  if (!isInvalidUpdate) return undefined;
  return fieldErrorsOf(error).find(({ message }) => immutableText.test(message));
}

/** See https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts. */
function* checkConflict({ object, error }: RejectedWrite): Iterable<Problem> {
  const conflict = findConflict(error);
  if (conflict === undefined) return;
  yield {
    object,
    message: `the upgrade sets ${formatFields(error)}, which another manager has changed: ${conflict.message}`,
    advice: '; leave the field out of the manifest',
  };
}

function* checkImmutableField(write: RejectedWrite): Iterable<Problem<ImmutableFacts>> {
  const { object, error, request, stored } = write;
  const fieldError = findImmutableField(write);
  if (stored === undefined || fieldError === undefined) return;
  // A Forbidden field error says which fields may change. An Invalid one only quotes the new value.
  const [firstLine = ''] = fieldError.message.split('\n');
  const detail = fieldError.reason === 'FieldValueForbidden' ? ` (${firstLine})` : '';
  const changed = findChangedFields(request, stored);
  yield {
    object,
    message:
      changed.length > 0
        ? `the upgrade changes ${changed.join(', ')}, which cannot change`
        : `the upgrade changes ${formatFields(error)}, which cannot change${detail}`,
    advice: adviseOnImmutableField(stored),
    stored: stored.object,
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

function* checkOtherRejection(write: Moments['rejectedWrite']): Iterable<Problem> {
  const {
    object,
    error,
    request: { resource },
  } = write;
  if (findConflict(error) !== undefined || findImmutableField(write) !== undefined) return;
  // The message of an invalid patch quotes the patch, and with it the values of a Secret.
  const detail =
    resource.kind === 'Secret' ? `status ${error.code} ${formatFields(error)}` : error.message;
  const crd = write.unappliedCrds.find((it) => isKind(it, resource));
  yield {
    object,
    message: `it was rejected: ${summarize(detail)}`,
    advice: crd
      ? `; the cluster still has the old CRD ${crd.object.name}, because Helm does not upgrade crds/`
      : adviseOnStoredDefault(write),
  };
}

/** The server may quote a whole patch or expression before it gives the reason. */
const longValue = /(?<=Invalid value: )"(?:[^"\\]|\\.){120,}"/g;

const summarize = (error: string): string =>
  shorten(error.replace(longValue, '"…"').replace(/\s*\n\s*/g, ' '), maxDetailLength);

/** A server-side apply cannot remove a field that the server has filled in. */
function adviseOnStoredDefault({ error, stored }: RejectedWrite): string {
  const isStrategy = fieldErrorsOf(error).some(
    ({ field }) => field === 'spec.strategy.rollingUpdate',
  );
  if (!isStrategy || stored === undefined) return '';
  return '; the stored Deployment has rollingUpdate as a default, so keep RollingUpdate, with maxSurge: 0 and maxUnavailable: 1';
}
