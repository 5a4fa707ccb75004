// A managedFields entry names the API version in which its manager wrote. To track a write,
// kube-apiserver converts a custom resource to each of those versions, without pruning, and needs
// the result to fit that version's schema. Otherwise an apply fails, and an update clears
// managedFields. See Updater in structured-merge-diff's merge package.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { isMarkedLarge } from '../../apimachinery/json/large-value-marker.ts';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type KubeObject,
  type ManagedFieldsEntry,
} from '../../apimachinery/kube-object.ts';
import { fairnessKey } from '../../apimachinery/user-info.ts';
import { mergeValues } from '../../patch/managed-fields/merge-values.ts';
import { formatTypeErrors, typeErrors } from '../../patch/managed-fields/type-errors.ts';
import { asMap } from '../../patch/managed-fields/typed-value.ts';
import { unclassifiedError } from '../../patch/patch-errors.ts';
import { typeOf } from '../../schema/compile-type.ts';
import type { WriteContext } from '../write-context.ts';

export interface ManagerVersion {
  readonly apiVersion: string;
  readonly type: Type;
}

/** An object before and after a write, in a manager's version. */
export interface VersionView {
  readonly type: Type;
  readonly old: KubeObject;
  readonly next: KubeObject;
}

const none: readonly ManagerVersion[] = [];

/** Returns the versions of the entries, served or not, other than that of the request. */
export function findOtherVersions(
  { deps, resource }: WriteContext,
  entries: readonly ManagedFieldsEntry[] | undefined,
): readonly ManagerVersion[] {
  if (entries === undefined || (resource.apiVersions?.size ?? 1) === 1) return none;
  return [...new Set(entries.map(({ apiVersion = '' }) => apiVersion))].flatMap((apiVersion) => {
    const { version } = parseApiVersion(apiVersion);
    if (version === resource.version || resource.apiVersions?.has(apiVersion) !== true) return [];
    const other =
      deps.resources.find(resource.group, version, resource.plural) ??
      resource.unserved?.().find((candidate) => candidate.version === version);
    return other === undefined ? [] : [{ apiVersion, type: typeOf(other.schema, deps.types) }];
  });
}

/** Without a webhook, a conversion changes only the apiVersion. */
export async function viewInVersion(
  { resource: { converter }, request, yielder }: WriteContext,
  { apiVersion, type }: ManagerVersion,
  before: KubeObject,
  after: KubeObject,
): Promise<VersionView> {
  const objects = [withoutManagedFields(before), withoutManagedFields(after)];
  const options = { fairnessKey: fairnessKey(request.user), keepsUnknown: true };
  const converted =
    (await converter?.convert(objects, apiVersion, options)) ??
    objects.map((object) => ({ ...object, apiVersion }));
  if (converted.some(isMarkedLarge)) yielder.expect(Infinity);
  await yielder.next();
  const [old = before, next = after] = converted;
  return { type, old, next };
}

/** Resolves to the object's violations of the type, or to undefined if it fits. */
export async function findMismatch(
  { deps, resource: { converter }, yielder }: WriteContext,
  type: Type,
  object: KubeObject,
): Promise<string | undefined> {
  await yielder.next();
  const errors = typeErrors(type, object, { allowsDuplicates: true });
  if (errors.length === 0) return undefined;
  // A simulated webhook is skipped, so what it would have returned is unknown.
  const isSkipped = converter && (await deps.findConversionWarning?.(converter.client));
  return isSkipped === undefined ? formatTypeErrors(errors) : undefined;
}

/** Rejects an apply if the live or the merged object does not fit a manager's version. */
export function checkApplyInOtherVersions(
  write: WriteContext,
  live: KubeObject,
  configuration: Json,
): Promise<void> | undefined {
  const versions = findOtherVersions(write, live.metadata.managedFields);
  return versions.length === 0 ? undefined : checkApply(write, versions, live, configuration);
}

async function checkApply(
  write: WriteContext,
  versions: readonly ManagerVersion[],
  live: KubeObject,
  configuration: Json,
): Promise<void> {
  const { deps, resource, yielder } = write;
  const type = typeOf(resource.schema, deps.types);
  // The apply itself reports a configuration that does not fit its own version.
  if (!isJsonObject(configuration) || typeErrors(type, configuration).length > 0) return;
  await yielder.next();
  const content = asMap(mergeValues(type, withoutManagedFields(live), configuration));
  const merged = { ...live, ...content, metadata: live.metadata };
  const views: VersionView[] = [];
  for (const version of versions) {
    const view = await viewInVersion(write, version, live, merged);
    const mismatch = await findMismatch(write, view.type, view.old);
    if (mismatch !== undefined) throw unclassifiedError(mismatch);
    views.push(view);
  }
  for (const view of views) {
    const mismatch = await findMismatch(write, view.type, view.next);
    if (mismatch !== undefined)
      throw unclassifiedError(`${failedStep(write, live, view.next.apiVersion)}: ${mismatch}`);
  }
}

/** kube-apiserver's message names the first step of the apply that needs the version. */
function failedStep(
  { manager, request }: WriteContext,
  live: KubeObject,
  apiVersion: string,
): string {
  const last = live.metadata.managedFields?.find(
    (entry) =>
      entry.manager === manager &&
      entry.operation === 'Apply' &&
      entry.subresource === request.subresource,
  );
  if (last === undefined) return 'failed to convert new object';
  return last.apiVersion === apiVersion
    ? 'failed to prune fields: failed to convert merged object to last applied version'
    : `failed to prune fields: failed add back owned items: failed to convert merged object at version ${apiVersion}`;
}
