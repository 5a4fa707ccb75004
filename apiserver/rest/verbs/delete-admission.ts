// Runs admission for the deletion of one object, with the options that the server has completed.
import { isNamespaces } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { WritePrecondition } from '../../storage/index.ts';
import { admissionRequestOf } from '../admission-request.ts';
import { toAdmissionDeleteOptions, type DeleteOptions } from '../delete-options.ts';
import { isCrd } from '../propagation-policy.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { RestRequest } from '../rest-request.ts';

interface Deletion {
  readonly old: KubeObject;
  readonly options: DeleteOptions;
  /** Admission appends to them. */
  readonly preconditions: WritePrecondition[];
}

export async function admitDeletion(
  deps: RestDeps,
  request: RestRequest,
  deletion: Deletion,
): Promise<void> {
  const { old, options, preconditions } = deletion;
  const admission = admissionRequestOf(request, {
    operation: 'DELETE',
    namespace: old.metadata.namespace,
    oldObject: old,
    isDryRun: options.isDryRun,
    options: () => toAdmissionDeleteOptions(effectiveOptions(request, deletion)),
    preconditions,
  });
  await deps.admission.mutate(admission);
  await deps.admission.validate(admission);
}

/** Follows `rest.BeforeDelete`. In a deletecollection, admission sees the options as they were sent. */
function effectiveOptions(
  { verb, resource }: RestRequest,
  { old, options }: Deletion,
): DeleteOptions {
  if (verb === 'deletecollection') return options;
  // kube-apiserver adds a UID precondition for these resources.
  if (isNamespaces(resource) || isCrd(resource)) return { ...options, uid: old.metadata.uid };
  const { graceSeconds } = resource.strategy;
  if (graceSeconds === undefined || old.metadata.deletionTimestamp !== undefined) return options;
  return { ...options, gracePeriodSeconds: graceSeconds(old, options.gracePeriodSeconds) };
}
