// `apply --force`: deletes and creates an object that the server refuses to update, for example
// because an immutable field has changed.
import type { Json, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { ServerError, type ApiClient } from '../api-client.js';
import { HttpEndpoint, type ObjectEndpoint } from '../object-endpoint.js';
import { applyClientSide, withoutNulls, type ApplyResult } from './apply-object.js';
import { deleteObject, waitUntilGone, warnOfFinalizers } from './delete-object.js';

export interface ForceContext {
  readonly client: ApiClient;
  readonly endpoint: ObjectEndpoint;
  readonly path: string;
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
    await checkCreation(context, manifest);
    await replace(context, live, manifest);
    return 'configured';
  }
}

const forCreation = (object: KubeObject): Json =>
  withoutNulls({ ...object, metadata: { ...object.metadata, resourceVersion: null } });

/**
 * Rejects if the server would refuse the new object too, so that a mistake in a manifest deletes
 * nothing. The server finds that the name is taken only after validation and admission.
 */
async function checkCreation(
  { client, endpoint, path }: ForceContext,
  manifest: KubeObject,
): Promise<void> {
  const dryRun = new HttpEndpoint(client, path, {
    ...endpoint.options,
    dryRun: 'server',
    // The real creation repeats the warnings.
    onWarning: () => undefined,
  });
  try {
    await dryRun.create(forCreation(manifest));
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    // The live object may be what holds the address, the node port or the quota.
    const mayPassAfterDeletion = /is already allocated|exceeded quota/.test(error.message);
    if (error.code !== 409 && !mayPassAfterDeletion) throw error;
  }
}

/** If the creation fails, it creates the deleted object again, as kubectl does. */
async function replace(
  { client, endpoint, path, label }: ForceContext,
  live: KubeObject,
  manifest: KubeObject,
): Promise<void> {
  const { onWarning } = endpoint.options;
  const deletion = await deleteObject(client, path, {
    ...endpoint.options,
    uid: live.metadata.uid,
  });
  warnOfFinalizers(label, deletion, onWarning);
  await waitUntilGone(client, path, deletion);
  try {
    await applyClientSide(endpoint, manifest);
  } catch (error) {
    const outcome = await endpoint.create(forCreation(live)).then(
      () => 'was created again with its previous content',
      () => 'could not be restored',
    );
    onWarning(`${label} was deleted, and ${outcome}`);
    throw error;
  }
}
