// Applies one object, client-side or server-side. An object can move between the two modes, and
// between kubectl and frontdesk, and still lose the fields that are removed from its manifest.
import { goJson } from '../../apiserver/apimachinery/json/go-json.ts';
import { ServerError } from '../api-client.ts';
import type { ObjectEndpoint } from '../object-endpoint.ts';
import { createApplyPatch, toGuardedMergePatch, withoutRepeatedItems } from './apply-patch.ts';
import { parseJson, stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  type ManagedFieldsEntry,
} from '../../apiserver/apimachinery/kube-object.ts';
import { hasPath, unionOf } from '../../apiserver/patch/managed-fields/field-set.ts';
import {
  kubectlManager,
  lastAppliedAnnotation,
} from '../../apiserver/patch/managed-fields/last-applied.ts';
import { parseFieldsV1, toFieldsV1 } from '../../apiserver/patch/managed-fields/fields-v1.ts';

export type ApplyResult = 'created' | 'configured' | 'unchanged';

/** The API's limit on the total size of an object's annotations. */
const maxAnnotationBytes = 256 * 1024;

const maxPatchAttempts = 5;

const kubectlClientSideManager = 'kubectl-client-side-apply';
/** Owns the annotation after `kubectl apply --server-side`, so that no later apply removes it. */
const kubectlAnnotationManager = 'kubectl-last-applied';

/** Returns the configuration to record, and the annotations that include it. */
function recordConfiguration(manifest: KubeObject) {
  const annotations = annotationsOf(manifest);
  const configuration = { ...manifest, metadata: { ...manifest.metadata, annotations } };
  const recorded = { ...annotations, [lastAppliedAnnotation]: `${goJson(configuration)}\n` };
  const isTooLarge =
    Buffer.byteLength(Object.entries(recorded).flat().join('')) > maxAnnotationBytes;
  return { configuration, recorded, isTooLarge };
}

export const isTooLargeForClientSideApply = (manifest: KubeObject): boolean =>
  recordConfiguration(manifest).isTooLarge;

/** Does what `kubectl apply` does, with the same last-applied-configuration annotation. */
export async function applyClientSide(
  endpoint: ObjectEndpoint,
  manifest: KubeObject,
): Promise<ApplyResult> {
  const { configuration, recorded, isTooLarge } = recordConfiguration(manifest);
  if (isTooLarge) {
    // kubectl fails here, typically on a large CRD. Server-side apply needs no annotation.
    return applyServerSide(endpoint, forServerSide(configuration), {
      force: true,
      adoptsFromKubectl: true,
    });
  }
  const desired = { ...manifest, metadata: { ...manifest.metadata, annotations: recorded } };
  let live = await endpoint.get();
  if (live === undefined) {
    try {
      const metadata = { ...desired.metadata, resourceVersion: null };
      await endpoint.create(withoutNulls({ ...desired, metadata }));
      return 'created';
    } catch (error) {
      // A controller can create the object first, as with a new namespace's default ServiceAccount.
      if (error instanceof ServerError && error.code === 409) live = await endpoint.get();
      if (live === undefined) throw error;
    }
  }
  const wasServerSide = wasAppliedServerSide(live, endpoint.options.fieldManager);
  if (!wasServerSide) warnOfMissingAnnotation(endpoint, live);
  const isChanged = wasServerSide
    ? await patchAfterServerSide(endpoint, { configuration, desired, live })
    : await patchLive(endpoint, desired, live);
  return isChanged ? 'configured' : 'unchanged';
}

function warnOfMissingAnnotation(
  { options }: ObjectEndpoint,
  { kind, metadata }: KubeObject,
): void {
  const { name = '', annotations = {} } = metadata;
  if (options.warnsOfMissingAnnotation !== true || lastAppliedAnnotation in annotations) return;
  options.onWarning(
    `${kind} ${JSON.stringify(name)} is missing the ${lastAppliedAnnotation} annotation, so apply keeps the fields that the manifest omits. The missing annotation will be patched automatically.`,
  );
}

/**
 * Only managedFields record what a server-side apply set, so one more such apply removes the fields
 * that the manifest has dropped. kubectl does not send that request, so its refusal must neither
 * fail the apply nor make --force delete the object. Resolves to false if nothing has changed.
 */
async function patchAfterServerSide(
  endpoint: ObjectEndpoint,
  { configuration, desired, live }: Record<'configuration' | 'desired' | 'live', KubeObject>,
): Promise<boolean> {
  const removeDroppedFields = async (current: KubeObject): Promise<KubeObject | ServerError> => {
    const manifest = rebasePrecondition(forServerSide(configuration), live, current);
    try {
      return (await endpoint.patch('apply', manifest, { force: true })) ?? current;
    } catch (error) {
      if (error instanceof ServerError && error.code === 422) return error;
      throw error;
    }
  };
  let applied = await removeDroppedFields(live);
  if (applied instanceof ServerError) {
    // The patch can remove the cause, such as the defaults of a Deployment's previous strategy.
    const isChanged = await patchLive(endpoint, desired, live);
    applied = await removeDroppedFields((await endpoint.get()) ?? live);
    if (applied instanceof ServerError) {
      endpoint.options.onWarning(
        `the fields of an earlier server-side apply were kept, because they cannot be removed: ${applied.message}`,
      );
      return isChanged;
    }
  }
  const isPatched = await patchLive(endpoint, rebasePrecondition(desired, live, applied), applied);
  return isPatched || contentOf(applied) !== contentOf(live);
}

/** Sends the three-way patch. Resolves to false if there is nothing to change. */
async function patchLive(
  endpoint: ObjectEndpoint,
  desired: KubeObject,
  live: KubeObject,
  attempt = 1,
): Promise<boolean> {
  const change = createApplyPatch(lastAppliedOf(live), desired, live);
  if (change === undefined) return false;
  const replacesList = stringifyJson(change.patch).includes('{"$patch":"replace"}');
  const { type, patch } = replacesList ? toGuardedMergePatch(change.patch, live) : change;
  try {
    await endpoint.patch(type, patch);
    return true;
  } catch (error) {
    const isConflict = error instanceof ServerError && error.code === 409;
    const shouldRetry = replacesList && isConflict && attempt < maxPatchAttempts;
    const current = shouldRetry ? await endpoint.get() : undefined;
    if (current === undefined) throw error;
    return patchLive(endpoint, desired, current, attempt + 1);
  }
}

export interface ServerSideOptions {
  readonly force: boolean;
  /** Also takes over the fields of a client-side `kubectl apply`. */
  readonly adoptsFromKubectl: boolean;
}

export async function applyServerSide(
  endpoint: ObjectEndpoint,
  manifest: KubeObject,
  { force, adoptsFromKubectl }: ServerSideOptions,
): Promise<ApplyResult> {
  const { fieldManager } = endpoint.options;
  let live: KubeObject | undefined;
  try {
    live = await endpoint.get();
  } catch (error) {
    // Server-side apply does not require permission to read the object.
    if (!(error instanceof ServerError) || error.code !== 403) throw error;
    await endpoint.patch('apply', manifest, { force });
    return 'configured';
  }
  if (live === undefined) {
    await endpoint.patch('apply', manifest, { force });
    return 'created';
  }
  const current = (await adoptClientSideFields(endpoint, live, adoptsFromKubectl)) ?? live;
  const updatesAnnotation =
    fieldManager !== kubectlManager &&
    entriesOf(current, fieldManager, 'Apply').some(ownsLastApplied);
  const applied = await endpoint.patch(
    'apply',
    rebasePrecondition(updatesAnnotation ? withLastApplied(manifest) : manifest, live, current),
    { force },
  );
  return applied !== undefined && contentOf(applied) === contentOf(live)
    ? 'unchanged'
    : 'configured';
}

/**
 * Adds a current annotation, from which a later client-side apply learns which fields to remove. The
 * server does this only for the manager "kubectl".
 */
function withLastApplied(manifest: KubeObject): KubeObject {
  const { recorded, isTooLarge } = recordConfiguration(manifest);
  if (isTooLarge) return manifest;
  return { ...manifest, metadata: { ...manifest.metadata, annotations: recorded } };
}

/**
 * Moves the fields of client-side applies, including their annotation, to this manager's Apply
 * entry. Resolves to undefined if no request was sent.
 */
async function adoptClientSideFields(
  endpoint: ObjectEndpoint,
  live: KubeObject,
  adoptsFromKubectl: boolean,
): Promise<KubeObject | undefined> {
  const { fieldManager } = endpoint.options;
  const { managedFields = [], resourceVersion } = live.metadata;
  const actsAsKubectl = fieldManager === kubectlManager;
  const annotationEntries = entriesOf(live, kubectlAnnotationManager, 'Apply');
  const clientSide = [
    ...entriesOf(live, fieldManager, 'Update'),
    ...(adoptsFromKubectl ? entriesOf(live, kubectlClientSideManager, 'Update') : []),
    ...(adoptsFromKubectl && !actsAsKubectl ? annotationEntries : []),
  ];
  if (!clientSide.some(ownsLastApplied)) return undefined;
  const adopted = [...entriesOf(live, fieldManager, 'Apply'), ...clientSide];
  const entry = {
    ...adopted[0],
    manager: fieldManager,
    operation: 'Apply',
    fieldsV1: toFieldsV1(unionOf(adopted.map(({ fieldsV1 }) => parseFieldsV1(fieldsV1)))),
  };
  const entries: Json[] = [entry, ...managedFields.filter((other) => !adopted.includes(other))];
  if (actsAsKubectl && annotationEntries.length === 0) {
    const fieldsV1 = { 'f:metadata': { 'f:annotations': { [`f:${lastAppliedAnnotation}`]: {} } } };
    entries.push({ ...entry, manager: kubectlAnnotationManager, fieldsV1 });
  }
  return endpoint.patch('merge', { metadata: { resourceVersion, managedFields: entries } });
}

/** Moves a manifest's resourceVersion precondition past a write that this command has made. */
function rebasePrecondition(
  manifest: KubeObject,
  before: KubeObject,
  after: KubeObject,
): KubeObject {
  const { resourceVersion } = after.metadata;
  if (resourceVersion === undefined) return manifest;
  if (manifest.metadata.resourceVersion !== before.metadata.resourceVersion) return manifest;
  return { ...manifest, metadata: { ...manifest.metadata, resourceVersion } };
}

const entriesOf = (
  { metadata }: KubeObject,
  manager: string,
  operation: 'Apply' | 'Update',
): ManagedFieldsEntry[] =>
  (metadata.managedFields ?? []).filter(
    (entry) =>
      entry.manager === manager && entry.operation === operation && entry.subresource === undefined,
  );

const ownsLastApplied = ({ fieldsV1 }: ManagedFieldsEntry): boolean =>
  hasPath(parseFieldsV1(fieldsV1), ['f:metadata', 'f:annotations', `f:${lastAppliedAnnotation}`]);

/** Whether the manager's most recent apply was server-side. */
function wasAppliedServerSide(live: KubeObject, manager: string): boolean {
  const [serverSide] = entriesOf(live, manager, 'Apply');
  const clientSide = entriesOf(live, manager, 'Update').find(ownsLastApplied);
  if (serverSide === undefined) return false;
  return clientSide === undefined || (serverSide.time ?? '') > (clientSide.time ?? '');
}

/** Serializes an object without the metadata that a write changes on its own. */
const contentOf = (object: KubeObject): string =>
  goJson({
    ...object,
    metadata: { ...object.metadata, resourceVersion: null, managedFields: null },
  });

/** Removes what client-side apply tolerates in a manifest and server-side apply does not. */
function forServerSide(configuration: KubeObject): KubeObject {
  const copy = withoutRepeatedItems(configuration);
  delete copy.metadata.managedFields;
  if (Object.keys(copy.metadata.annotations ?? {}).length === 0) delete copy.metadata.annotations;
  return copy;
}

/** Returns the manifest's own annotations. As in kubectl, a null value is an empty string. */
function annotationsOf({ metadata }: JsonObject): Record<string, string> {
  const annotations = (isJsonObject(metadata) ? metadata['annotations'] : undefined) ?? {};
  if (!isJsonObject(annotations)) throw new Error('metadata.annotations must be a map');
  const entries = Object.entries(annotations).map(([key, value]): [string, string] => {
    const text = value ?? '';
    if (typeof text === 'string') return [key, text];
    throw new Error(`the value of annotation "${key}" must be a string; put it in quotes`);
  });
  return Object.fromEntries(entries.filter(([key]) => key !== lastAppliedAnnotation));
}

function lastAppliedOf({ metadata }: KubeObject): JsonObject {
  const text = metadata.annotations?.[lastAppliedAnnotation] ?? '';
  if (text === '') return {};
  try {
    const configuration = parseJson(text);
    if (!isJsonObject(configuration)) return {};
    // After an export was applied, removing its resourceVersion would make the next patch invalid.
    if (isJsonObject(configuration['metadata']))
      delete configuration['metadata']['resourceVersion'];
    return configuration;
  } catch (cause) {
    throw new Error(`the live object's annotation ${lastAppliedAnnotation} is not JSON`, { cause });
  }
}

/** A null in a manifest means "no value", also in a new object. */
export function withoutNulls(value: Json): Json {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, member]) =>
      member === null || member === undefined ? [] : [[key, withoutNulls(member)]],
    ),
  );
}
