// The rules about the files and the command that `try` was given, as opposed to the resulting
// objects.
import { equalJson } from '../../../../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type KubeObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../../apiserver/apimachinery/manifest-reader.ts';
import { isTooLargeForClientSideApply } from '../../../../client/apply/apply-object.ts';
import { workloadKinds } from '../../snapshot/pods.ts';
import { isVisibleIn, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const duplicateObjectRule: Rule = {
  name: 'duplicate-object',
  severity: 'warning',
  summary: 'An object is defined twice, with different content.',
  example: 'Two files define one object differently.',
  fix: 'Rename or remove one.',
  checks: { manifests: checkDuplicates },
};

export const tooLargeForApplyRule: Rule = {
  name: 'too-large-for-apply',
  severity: 'warning',
  summary:
    'An object is too large for client-side apply. It is a note, and an error if Argo CD would apply it that way.',
  example: 'A CRD exceeds the 256 KiB of `kubectl apply`.',
  fix: 'Use `kubectl apply --server-side`.',
  checks: { manifests: checkSizes },
  assumptions: [
    {
      name: 'applied-server-side',
      summary: 'You install a large object with `kubectl apply --server-side` or `kubectl create`.',
      explain: ({ severity }) => severity !== 'error' && 'you do so',
    },
  ],
};

export const skippedDirectoryRule: Rule = {
  name: 'skipped-directory',
  severity: 'warning',
  summary: 'The manifests in a subdirectory were not read.',
  example:
    '`apps/` has manifests. It is an error if all workloads are there, and otherwise a note.',
  fix: 'Add `-R`.',
  checks: { manifests: checkSubdirectories },
  assumptions: [
    {
      name: 'subdirectory-is-separate',
      summary: 'The manifests in a subdirectory are not installed with the project.',
      explain: ({ severity }) => severity !== 'error' && 'they are not part of the project',
    },
  ],
};

export const nothingCreatedRule: Rule = {
  name: 'nothing-created',
  severity: 'error',
  summary: 'The command has installed nothing.',
  example: 'The command is `helm template`. It is a warning if the command only reads.',
  fix: 'Install, or pipe the output to `-f -`.',
  checks: { command: checkCommandsWork },
};

/** installers/gitops/ reports it. */
export const missingPathRule: Rule = {
  name: 'missing-path',
  severity: 'warning',
  summary: 'The path of a Flux or Argo CD object is not in the repository.',
  example: 'A Flux or Argo CD object has the path `apps/prdo`.',
  fix: 'Correct the path.',
};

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

function* checkDuplicates({
  accepted,
  snapshot,
  defaultNamespace,
}: Moments['manifests']): Iterable<Problem> {
  const manifestByEntry = new Map<Entry, SourceManifest>();
  for (const manifest of accepted) {
    const entry = findCreated(manifest.object, snapshot, defaultNamespace);
    if (entry === undefined) continue;
    const earlier = manifestByEntry.get(entry);
    manifestByEntry.set(entry, manifest);
    if (earlier === undefined || equalJson(earlier.object, manifest.object)) continue;
    const message = `it is defined twice: ${manifest.source} replaces ${earlier.source}`;
    yield { object: nameOf(entry), message };
  }
}

function* checkSizes({
  accepted,
  snapshot,
  defaultNamespace,
}: Moments['manifests']): Iterable<Problem> {
  for (const { object } of accepted) {
    const entry = findCreated(object, snapshot, defaultNamespace);
    if (entry === undefined || !isTooLargeForClientSideApply(object)) continue;
    const message =
      'it is too large for `kubectl apply`, whose last-applied-configuration annotation is ' +
      'limited to 256 KiB; install it with `kubectl apply --server-side`';
    yield { object: nameOf(entry), message };
  }
}

function* checkSubdirectories({ skipped, snapshot }: Moments['manifests']): Iterable<Problem> {
  if (skipped.length === 0) return;
  const skipsWorkloads = skipped.some(({ kind }) => workloadKinds.includes(kind));
  const hasWorkloads = snapshot.entries.some(
    ({ isUserCreated, type }) => isUserCreated && workloadKinds.includes(type),
  );
  const directories = [...new Set(skipped.map(({ directory }) => directory))].join(', ');
  yield {
    severity: skipsWorkloads && !hasWorkloads ? 'error' : 'warning',
    message: `the manifests in ${directories} were not read; add -R to include subdirectories`,
  };
}

function* checkCommandsWork(command: Moments['command']): Iterable<Problem> {
  const { args, startMs, isUpgrade, hasManifests, snapshot } = command;
  const hasSentRequests = snapshot.requests.some(({ startedAtMs }) => startedAtMs > startMs);
  const hasCreated = snapshot.entries.some((it) => it.isUserCreated && it.createdAtMs > startMs);
  // A command that accompanies the manifests of -f need not create objects. It may only read them.
  const hasInstalled = hasCreated || hasManifests;
  // An upgrade may find all of its objects in place, so any request counts as work.
  if (isUpgrade ? hasSentRequests : hasInstalled) return;
  if (hasSentRequests) {
    // The command may be meant only to read.
    yield {
      severity: 'warning',
      message: 'the command created no objects, so no workload was checked',
    };
    return;
  }
  const mayPrintManifests = /\b(template|kustomize)\b/.test(args.join(' '));
  const advice = mayPrintManifests
    ? '; if it prints manifests, pipe them to `frontdesk try -f -`'
    : '';
  yield { message: `the command did not use the cluster, so no workload was checked${advice}` };
}
