// `apply --force`: deletes and creates an object that the server refuses to update, for example
// because an immutable field has changed.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { ServerError } from '../api-client.js';
import { applyClientSide, withoutNulls, type ApplyResult } from './apply-object.js';
import { checkReplacement, isOverQuota, type ReplacementContext } from './check-replacement.js';
import { deleteObject, waitUntilGone, warnOfFinalizers } from './delete-object.js';

const quotaRetryIntervalMs = 250;
const maxQuotaRetries = 40;

export interface ForceContext extends ReplacementContext {
  /** Names the object, as in `job.batch/migrate`. */
  readonly label: string;
}

/**
 * Applies client-side. A 422 leads to a deletion. So does a 409, but only for the manifest's own
 * resourceVersion: any other conflict means that another client is writing the object.
 */
export async function applyWithForce(
  context: ForceContext,
  manifest: KubeObject,
): Promise<ApplyResult> {
  try {
    return await applyClientSide(context.endpoint, manifest);
  } catch (error) {
    const refusals = manifest.metadata.resourceVersion === undefined ? [422] : [409, 422];
    const isRefused = error instanceof ServerError && refusals.includes(error.code);
    const live = isRefused ? await context.endpoint.get() : undefined;
    if (live === undefined) throw error;
    await checkReplacement(context, live, forCreation(manifest));
    await replace(context, live, manifest);
    return 'configured';
  }
}

// Safe because the copy keeps its apiVersion, kind and metadata.
const forCreation = (object: KubeObject): KubeObject =>
  withoutNulls({
    ...object,
    metadata: { ...object.metadata, resourceVersion: null },
  }) as KubeObject;

/** In Kubernetes, a controller lowers a quota's usage some time after the deletion. */
async function createAfterDeletion(
  { client, endpoint }: ForceContext,
  manifest: KubeObject,
): Promise<ApplyResult> {
  for (let retries = 0; ; retries++) {
    try {
      return await applyClientSide(endpoint, manifest);
    } catch (error) {
      if (!isOverQuota(error) || retries === maxQuotaRetries) throw error;
      await client.pause(quotaRetryIntervalMs);
    }
  }
}

/** If the creation fails, it creates the deleted object again, as kubectl does. */
async function replace(
  context: ForceContext,
  live: KubeObject,
  manifest: KubeObject,
): Promise<void> {
  const { client, endpoint, path, label } = context;
  const { onWarning } = endpoint.options;
  const deletion = await deleteObject(client, path, {
    ...endpoint.options,
    uid: live.metadata.uid,
  });
  warnOfFinalizers(label, deletion, onWarning);
  if (deletion.finalizers.length > 0)
    onWarning(
      `--force has deleted ${label}, and creates it again only if this command keeps running`,
    );
  await waitUntilGone(client, path, deletion);
  try {
    await createAfterDeletion(context, manifest);
  } catch (error) {
    const outcome = await endpoint.create(forCreation(live)).then(
      () => 'was created again with its previous content',
      () => 'could not be restored',
    );
    onWarning(`${label} was deleted, and ${outcome}`);
    throw error;
  }
}
