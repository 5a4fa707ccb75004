// Deletes one object, for `delete`, `apply --prune` and `apply --force`.
import type { ObjectMeta } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError, type ApiClient } from '../api-client.ts';
import type { WriteOptions } from '../object-endpoint.ts';

/** The pause between two reads doubles, because a finalizer can keep an object for hours. */
const minPauseMs = 50;
const maxPauseMs = 1000;

/** The control plane removes these finalizers itself, once it has dealt with the dependents. */
const cascadeFinalizers = [
  'foregroundDeletion',
  'orphan',
  'customresourcecleanup.apiextensions.k8s.io',
];

export interface DeleteOptions extends Pick<WriteOptions, 'dryRun' | 'onWarning'> {
  readonly propagationPolicy?: string;
  readonly gracePeriodSeconds?: number | undefined;
  /** With a UID, the server responds with 409 if another object has taken the name. */
  readonly uid?: string | undefined;
}

export interface Deletion {
  /** Undefined if the server reports none. */
  readonly uid: string | undefined;
  /** The finalizers that keep the object. A dry run has none. */
  readonly finalizers: readonly string[];
}

/** The server responds with the object, or with a Status that describes it. */
interface ObjectOrStatus {
  readonly metadata?: ObjectMeta;
  readonly details?: { readonly uid?: string };
}

// Safe because every field of the type is optional.
const asResponse = (json: unknown): ObjectOrStatus => json as ObjectOrStatus;

export async function deleteObject(
  client: ApiClient,
  path: string,
  { dryRun, onWarning, uid, gracePeriodSeconds, propagationPolicy = 'Background' }: DeleteOptions,
): Promise<Deletion> {
  if (dryRun === 'client') return { uid, finalizers: [] };
  const body = JSON.stringify({
    propagationPolicy,
    gracePeriodSeconds,
    preconditions: uid === undefined ? undefined : { uid },
    dryRun: dryRun === 'server' ? ['All'] : undefined,
  });
  const response = await client.send({ method: 'DELETE', path, body });
  for (const warning of response.warnings) onWarning(warning);
  const { metadata, details } = asResponse(JSON.parse(response.body));
  const finalizers = dryRun === 'none' ? (metadata?.finalizers ?? []) : [];
  return {
    uid: metadata?.uid ?? details?.uid,
    finalizers: finalizers.filter((name) => !cascadeFinalizers.includes(name)),
  };
}

/** `label` names the object, as in `configmap/settings`. */
export function warnOfFinalizers(
  label: string,
  { finalizers }: Deletion,
  onWarning: (text: string) => void,
): void {
  if (finalizers.length === 0) return;
  const subject = finalizers.length === 1 ? 'its finalizer is' : 'its finalizers are';
  onWarning(`${label} still exists until ${subject} removed: ${finalizers.join(', ')}`);
}

/**
 * An object with the same name and another UID has replaced the deleted one. The object is read at
 * least once, even after the deadline.
 */
export async function waitUntilGone(
  client: ApiClient,
  path: string,
  { uid }: Deletion,
  deadline?: AbortSignal,
): Promise<'gone' | 'timed-out'> {
  try {
    for (let pauseMs = minPauseMs; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
      const { metadata } = asResponse(await client.json({ path }));
      if (uid !== undefined && metadata?.uid !== uid) return 'gone';
      if (deadline?.aborted === true) return 'timed-out';
      await client.pause(pauseMs);
    }
  } catch (error) {
    if (!(error instanceof ServerError && error.code === 404)) throw error;
    return 'gone';
  }
}
