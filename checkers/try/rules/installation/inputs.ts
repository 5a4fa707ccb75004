// Finds problems with the files and the command that `frontdesk try` was given, as opposed to the
// resulting objects: an object that is defined twice or is too large, manifests in subdirectories
// that were not read, and a command that created nothing. The `snapshot` has an `Entry` for each
// object that the cluster has had.
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { equalJson } from '../../../../apiserver/apimachinery/json/json.js';
import {
  parseApiVersion,
  type KubeObject,
} from '../../../../apiserver/apimachinery/kube-object.js';
import {
  readManifests,
  type SourceManifest,
} from '../../../../apiserver/apimachinery/manifest-reader.js';
import { isTooLargeForClientSideApply } from '../../../../cluster/client/apply-object.js';
import { findManifestFiles } from '../../../../cluster/server/initial-objects/glob.js';
import { expandFilename } from '../../input/sources.js';
import { workloadKinds } from '../../snapshot/pods.js';
import { isVisibleIn, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.js';
import type { RuleProblem } from '../rule.js';

/** Returns the object that a manifest has created, unless its name was generated. */
function findCreated(manifest: KubeObject, snapshot: Snapshot, defaultNamespace: string) {
  const { apiVersion, kind, metadata } = manifest;
  // A snapshot lists a custom resource under `Kind.group`, and a built-in one under `Kind`.
  const customType = `${kind}.${parseApiVersion(apiVersion).group}`;
  const type = snapshot.list(customType).length > 0 ? customType : kind;
  // The kind may be cluster-scoped, so the lookup names no namespace.
  const sameName = snapshot.named(type, undefined, metadata.name ?? '');
  return sameName.find(({ object }) => isVisibleIn(metadata.namespace || defaultNamespace, object));
}

/** Reports duplicate and oversized objects among the manifests that the server has accepted. */
export function* checkManifests(
  manifests: readonly SourceManifest[],
  snapshot: Snapshot,
  defaultNamespace = 'default',
): Iterable<RuleProblem> {
  const manifestByEntry = new Map<Entry, SourceManifest>();
  for (const manifest of manifests) {
    const entry = findCreated(manifest.object, snapshot, defaultNamespace);
    if (entry === undefined) continue;
    const object = nameOf(entry);
    const earlier = manifestByEntry.get(entry);
    manifestByEntry.set(entry, manifest);
    if (earlier !== undefined && !equalJson(earlier.object, manifest.object)) {
      const message = `it is defined twice: ${manifest.source} replaces ${earlier.source}`;
      yield { rule: 'duplicate-object', object, message };
    }
    if (isTooLargeForClientSideApply(manifest.object)) {
      const message =
        'it is too large for `kubectl apply`, whose last-applied-configuration annotation is ' +
        'limited to 256 KiB; install it with `kubectl apply --server-side`';
      yield { rule: 'too-large-for-apply', object, message };
    }
  }
}

/** Reads the manifests that only -R (--recursive) would include. `filename` is the value of -f. */
async function readSkippedManifests(filename: string) {
  const paths = await expandFilename(filename);
  const topFiles = await findManifestFiles(paths, { recursive: false });
  const alreadyRead = new Set(topFiles.map((file) => resolve(file)));
  // A directory that cannot be read is no reason to fail, because the user did not ask for it.
  const allFiles = await findManifestFiles(paths, { recursive: true }).catch(() => []);
  const skipped: { directory: string; kind: string }[] = [];
  for (const file of allFiles.filter((it) => !alreadyRead.has(resolve(it)))) {
    const manifests = await readFile(file)
      .then((bytes) => readManifests(bytes, file))
      .catch(() => []);
    for (const { object } of manifests)
      skipped.push({ directory: dirname(file), kind: object.kind });
  }
  return skipped;
}

/** Reports the manifests in subdirectories. It is an error if all workloads are among them. */
export async function checkSubdirectories(
  filename: string,
  snapshot: Snapshot,
): Promise<RuleProblem[]> {
  const skipped = await readSkippedManifests(filename);
  if (skipped.length === 0) return [];
  const skipsWorkloads = skipped.some(({ kind }) => workloadKinds.includes(kind));
  const hasWorkloads = snapshot.entries.some(
    ({ isUserCreated, type }) => isUserCreated && workloadKinds.includes(type),
  );
  const severity = skipsWorkloads && !hasWorkloads ? 'error' : 'warning';
  const directories = [...new Set(skipped.map(({ directory }) => directory))].join(', ');
  const message = `the manifests in ${directories} were not read; add -R to include subdirectories`;
  return [{ rule: 'skipped-directory', severity, message }];
}

/**
 * Reports that the user's command created nothing. That is a warning if it sent requests, because
 * it may be meant only to read, and an error if it never used the cluster.
 */
export function nothingCreatedProblem(
  args: readonly string[],
  hasSentRequests: boolean,
): RuleProblem {
  const mayPrintManifests = /\b(template|kustomize)\b/.test(args.join(' '));
  const advice =
    !hasSentRequests && mayPrintManifests
      ? '; if it prints manifests, pipe them to `frontdesk try -f -`'
      : '';
  const outcome = hasSentRequests ? 'created no objects' : 'did not use the cluster';
  const severity = hasSentRequests ? 'warning' : 'error';
  return {
    rule: 'nothing-created',
    severity,
    message: `the command ${outcome}, so no workload was checked${advice}`,
  };
}
