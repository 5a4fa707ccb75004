// `apply --force`: deletes and creates an object that the server refuses to update, for example
// because an immutable field has changed.
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError, type ApiClient } from '../api-client.ts';
import { isCrd, isNamespace } from './apply-order.ts';
import { applyClientSide, withoutNulls, type ApplyResult } from './apply-object.ts';
import { checkReplacement, isOverQuota, type ReplacementContext } from './check-replacement.ts';
import { deleteObject, waitUntilGone, warnOfFinalizers } from './delete-object.ts';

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
    if (!(error instanceof ServerError && refusals.includes(error.code))) throw error;
    const live = await context.endpoint.get();
    if (live === undefined) throw error;
    await checkReplacement(context, live, forCreation(manifest));
    await rejectLossOfData(context, live, error);
    await replace(context, live, manifest);
    return 'configured';
  }
}

/** kubectl deletes these too, although the manifest cannot bring back what goes with them. */
async function rejectLossOfData(
  { client, label }: ForceContext,
  live: KubeObject,
  refusal: ServerError,
): Promise<void> {
  const loss = await describeLoss(client, live);
  if (loss === undefined) return;
  const { namespace } = live.metadata;
  const target = namespace === undefined ? label : `${label} -n ${namespace}`;
  throw new Error(
    `${refusal.message}; --force does not replace ${label}, because that ${loss}; to accept that, run \`frontdesk delete ${target}\` first`,
    { cause: refusal },
  );
}

async function describeLoss(client: ApiClient, live: KubeObject): Promise<string | undefined> {
  if (isNamespace(live)) return 'deletes all objects in it';
  if (isCrd(live)) return (await hasObjects(client, live)) ? 'deletes all its objects' : undefined;
  if (deletesItsClaims(live)) return "deletes its claims, and can delete their volumes' data";
  const isBound =
    (live.kind === 'PersistentVolumeClaim' && getString(live, 'spec', 'volumeName') !== '') ||
    (live.kind === 'PersistentVolume' && getString(live, 'spec', 'claimRef', 'uid') !== '');
  return live.apiVersion === 'v1' && isBound ? "can delete the volume's data" : undefined;
}

const deletesItsClaims = (live: KubeObject): boolean =>
  live.kind === 'StatefulSet' &&
  getString(live, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenDeleted') === 'Delete' &&
  getObjects(live, 'spec', 'volumeClaimTemplates').length > 0;

/** Without a served version, the objects cannot be listed, and may exist. */
async function hasObjects(client: ApiClient, crd: KubeObject): Promise<boolean> {
  const version = getObjects(crd, 'spec', 'versions').find(({ served }) => served === true);
  if (version === undefined) return true;
  const groupVersion = `${getString(crd, 'spec', 'group')}/${getString(version, 'name')}`;
  const path = `/apis/${groupVersion}/${getString(crd, 'spec', 'names', 'plural')}?limit=1`;
  // Safe because the server responds with a list.
  const { items } = (await client.json({ path })) as { items: unknown[] };
  return items.length > 0;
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
