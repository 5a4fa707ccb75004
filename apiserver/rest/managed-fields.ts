// Updates managedFields for writes other than apply. The main endpoint cannot set `status`, so it
// never takes ownership of it.
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import { recordUpdate, type UpdateInput } from '../patch/managed-fields/apply.ts';
import { typeOf } from '../schema/compile-type.ts';
import type { WriteContext } from './write-context.ts';
import { fieldsIgnoredByStatus } from './status-fields.ts';

export function recordWrite(
  write: WriteContext,
  live: KubeObject | undefined,
  updated: KubeObject,
): Incremental<void> {
  const { deps, request, resource, manager, now } = write;
  return recordUpdate({
    live,
    updated,
    type: typeOf(resource.schema, deps.types),
    manager,
    now: request.subresource === 'scale' ? undefined : now, // Scale writes record no time.
    apiVersions: resource.apiVersions,
    isLarge: write.yielder.isLarge,
    ...ownableFields(write),
  });
}

/** The API versions that managers may use. The managers of a Scale use the Scale's version. */
export const managerApiVersions = (write: WriteContext): UpdateInput['apiVersions'] =>
  write.request.subresource === 'scale' ? undefined : write.resource.apiVersions;

const statusOnly: readonly string[] = ['status'];
const specAndStatus: readonly string[] = ['spec', 'status'];
const specAndCertificate: readonly string[] = ['spec', 'status.certificate'];

/** Returns the fields that a write to this endpoint may own. */
export function ownableFields({
  deps,
  request: { subresource },
  resource,
}: WriteContext): Pick<UpdateInput, 'subresource' | 'ignoreFields' | 'onlyFields'> {
  if (subresource === undefined) {
    if (resource.strategy.hasImmutableSpec === true) return { ignoreFields: specAndStatus };
    return resource.subresources['status'] === undefined ? {} : { ignoreFields: statusOnly };
  }
  if (subresource === 'approval') return { subresource, ignoreFields: specAndCertificate };
  if (subresource !== 'status') return { subresource };
  return deps.types.isBuiltIn(resource.schema)
    ? { subresource, ignoreFields: fieldsIgnoredByStatus(resource.plural, deps.release) }
    : { subresource, onlyFields: statusOnly };
}
