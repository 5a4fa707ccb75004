// Reads the annotations with which Helm marks hooks and the objects of a release.
// https://helm.sh/docs/topics/charts_hooks/
import { isHelmRequest, isReleaseRecord, type Entry, type Snapshot } from './snapshot.ts';

const listIn = ({ object }: Entry, annotation: string): string[] =>
  object.metadata.annotations?.[annotation]?.toLowerCase().match(/[^\s,]+/g) ?? [];

/** Returns the events of a hook, such as `pre-install`. Any other object has none. */
export const hookEventsOf = (entry: Entry | undefined): string[] =>
  entry?.isHook === true ? listIn(entry, 'helm.sh/hook') : [];

/** Whether Helm has deleted a hook because its `helm.sh/hook-delete-policy` asks for that. */
export const isDeletedByHookPolicy = (entry: Entry | undefined): boolean =>
  entry?.isHook === true &&
  entry.isGone &&
  listIn(entry, 'helm.sh/hook-delete-policy').includes('hook-succeeded');

/** Returns the release that owns an object. Hooks and the CRDs of `crds/` belong to none. */
export const releaseOf = ({ object, writes }: Entry): string | undefined =>
  writes.some(({ request }) => isHelmRequest(request))
    ? object.metadata.annotations?.['meta.helm.sh/release-name']
    : undefined;

/** Whether Helm leaves the object in place when it leaves the release. */
export const isKeptByHelm = (entry: Entry): boolean =>
  listIn(entry, 'helm.sh/resource-policy').includes('keep');

/** Returns the number of a release's newest revision, or 0 if it has none. */
export function latestRevisionOf(release: string, snapshot: Snapshot): number {
  const revisions = snapshot
    .list('Secret')
    .filter(({ object }) => isReleaseRecord(object) && object.metadata.labels?.['name'] === release)
    .map(({ object }) => Number(object.metadata.labels?.['version']));
  return Math.max(0, ...revisions);
}
