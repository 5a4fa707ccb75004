// The state and the stages that the create and update pipelines share.
import type { AdmissionRequest } from '../admission/chain.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import type { AllocationContext } from '../kinds/resource.ts';
import { andThen, type MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { crdPreconditions } from './crd-precondition.ts';
import type { WriteContext } from './write-context.ts';
import { throwIfInvalid } from './validate.ts';
import { rewordMessage, rewordErrors } from '../releases/wording.ts';

/** One attempt to write an object. The stages modify `object` and append to `errors`. */
export interface WriteAttempt {
  readonly write: WriteContext;
  readonly object: KubeObject;
  /** The stored object. Undefined for a create. */
  readonly old: KubeObject | undefined;
  readonly admission: AdmissionRequest;
  /** The errors against the schema and the metadata rules. They are also in `errors`. */
  structuralErrors: readonly FieldError[];
  errors: readonly FieldError[];
}

/** Adds the caller's and the CRD's preconditions. Admission and allocation append to them. */
export function addPreconditions({ write, old, admission }: WriteAttempt): MaybePromise<void> {
  const { deps, request, resource } = write;
  if (request.preconditions === undefined && resource.definition === undefined) return undefined;
  return andThen(request.preconditions?.(old) ?? [], (preconditions) => {
    admission.preconditions.push(...preconditions, ...crdPreconditions(deps, resource));
  });
}

export function rejectIfInvalid({ write, object, errors }: WriteAttempt): void {
  if (errors.length > 0)
    throwIfInvalid(write.resource, object, rewordErrors(write.deps.release, errors));
}

/** Emits the kind's warnings, even if the request is later rejected. */
export function emitWarnings({ write, object, old }: WriteAttempt): void {
  const { release } = write.deps;
  for (const text of write.resource.strategy.warnings?.(object, old, release) ?? [])
    write.request.warn(rewordMessage(release, text));
}

/** Allocates cluster IPs and node ports. As in kube-apiserver, its errors precede all others. */
export function allocate(attempt: WriteAttempt): Promise<void> | undefined {
  const { write, object, old } = attempt;
  const { resource } = write;
  return resource.strategy.allocate?.(object, old, allocationContext(attempt)).then((errors) => {
    throwIfInvalid(resource, object, errors);
  });
}

function allocationContext({ write, admission }: WriteAttempt): AllocationContext {
  const { deps, storage } = write;
  return {
    random: deps.random,
    release: deps.release,
    preconditions: admission.preconditions,
    listAllocated: (keyPrefix) => storage.listAllocated(keyPrefix),
    stored: async (group, plural) => {
      const resource = deps.resources.find(group, 'v1', plural);
      return resource === undefined ? [] : (await deps.storage.for(resource).snapshot()).entries;
    },
  };
}
