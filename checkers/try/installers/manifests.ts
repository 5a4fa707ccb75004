// The steps for a project of plain or already rendered manifests. They do the work of `kubectl
// apply` and `kubectl delete`. Before an apply, stand-ins are created for what the manifests expect
// to exist, such as the CRD of a ServiceMonitor.
import { dirname, resolve } from 'node:path';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  ManifestError,
  readManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { adminName } from '../../../apiserver/pki/pki.ts';
import { Applier, type ApplierOptions } from '../../../client/apply/applier.ts';
import { openClient } from '../../../client/transport/http-transport.ts';
import { diagnosticsOf } from '../../../client/manifests/diagnosed-error.ts';
import { describeManifestError } from '../../../client/manifests/manifest-errors.ts';
import type { ManifestSet } from '../../../client/manifests/manifests.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { findManifestFiles } from '../../../runtime/files/glob.ts';
import { toSource, type Rendering } from '../../repository/model/rendering.ts';
import { toApplicable } from '../../repository/overlay/render-overlay.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { expandFilename } from '../input/sources.ts';
import { provideStandIns } from '../prerequisites/stand-ins.ts';
import { withoutUnservedApis } from '../prerequisites/unserved-apis.ts';
import type { KustomizationFile } from '../rules/moments.ts';
import { labelOf, nameOf } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { localEndpoint } from './local-endpoint.ts';
import type { Project, StepError, StepInput, StepResult } from './step.ts';

export const resultOf = (errors: readonly StepError[]): StepResult =>
  errors.length === 0 ? { ok: true } : { ok: false, errors };

/**
 * @param files The manifests, and the errors of the files that could not be read.
 * `kustomization` is set if they were rendered from one.
 * @param filename The path that they were read from. Undefined if a program has rendered them.
 */
export function manifestProject(
  files: ManifestSet & Pick<StepInput, 'kustomization'>,
  filename?: string,
): Project {
  const apply = async (trial: Trial): Promise<StepResult> => {
    const { settings } = trial;
    for (const error of files.errors)
      trial.stepLog.errors.push({
        message: describeFailure(error).line,
        source: toSource({ file: error.file ?? '', line: error.line }),
        diagnostics: diagnosticsOf(error),
      });
    const { accepted, errors } = await applyManifests(trial, files.manifests);
    const skipsSubdirectories = filename !== undefined && settings.recursive !== true;
    const skipped = skipsSubdirectories ? await readSkippedManifests(filename) : [];
    const input = {
      manifests: { accepted, skipped, defaultNamespace: settings.namespace ?? 'default' },
      kustomization: files.kustomization,
    };
    return files.errors.length > 0 ? { ok: false, errors, input } : { ...resultOf(errors), input };
  };
  const firstFile = toSource({ file: files.manifests[0]?.position?.file ?? '' });
  return {
    install: apply,
    upgrade: apply,
    upgradeSelf: apply,
    uninstall: deleteObjects,
    isRepeatable: true,
    firstFile,
  };
}

/** @param files The kustomizations of the build, for the rules that read them. */
export function renderedProject(
  { manifests, errors }: Rendering,
  files?: readonly KustomizationFile[],
  isApplied: (object: KubeObject) => boolean = () => true,
): Project {
  return manifestProject({
    manifests: toApplicable(manifests.filter(({ object }) => isApplied(object))),
    errors: errors.map(({ message }) => new ManifestError(message)),
    kustomization: files && { files, rendered: manifests.map(({ object }) => object) },
  });
}

interface ApplyResult {
  readonly accepted: SourceManifest[];
  readonly errors: StepError[];
}

type ApplyMode = Pick<ApplierOptions, 'fieldManager' | 'serverSide' | 'forceConflicts'>;

/** Applies one object. The default mode is that of `kubectl apply`. */
export type ApplyFunction = (object: KubeObject, mode?: ApplyMode) => Promise<unknown>;

type ApplyHook = (object: KubeObject, send: ApplyFunction) => Promise<unknown>;

/**
 * Provides the CRDs and Namespaces that the manifests expect, and then applies them in their order.
 * @param applyOne Lets the caller choose how each object is applied. What it throws is that object's error.
 */
export async function applyManifests(
  trial: Trial,
  manifests: readonly SourceManifest[],
  applyOne: ApplyHook = (object, send) => send(object),
): Promise<ApplyResult> {
  const { namespace } = trial.settings;
  const named = manifests.map((it) => ({ ...it, object: withGeneratedName(it.object) }));
  for (const { object, position } of named) trial.origins.add(object, position, namespace);
  const objects = named.map(({ object }) => object);
  trial.settings.secrets.addObjects(objects);
  await provideStandIns(trial, objects);
  return applyAll(trial, withoutUnservedApis(named, trial), applyOne);
}

async function applyAll(
  { cluster, settings, kubeconfigPath, versions, logsRequests }: Trial,
  manifests: readonly SourceManifest[],
  applyOne: ApplyHook,
): Promise<ApplyResult> {
  const client = await openClient(kubeconfigPath);
  const admin = cluster.adminClient(adminName);
  const options: ApplierOptions = {
    // The rule `server-warning` reports each warning.
    onWarning: () => undefined,
    // Calling the server in process is faster, but only requests over HTTP reach the request log.
    endpointOf: logsRequests
      ? undefined
      : (object, writeOptions) => localEndpoint(admin, object, writeOptions),
  };
  // An applier remembers the CRDs that it has applied, and what discovery has answered.
  const applierByMode = new Map<string, Applier>();
  const send: ApplyFunction = (object, mode = {}) => {
    const key = JSON.stringify(mode);
    const applier = getOrCompute(
      applierByMode,
      key,
      () => new Applier(client, { ...options, ...mode }),
    );
    return applier.apply(object);
  };
  const accepted: SourceManifest[] = [];
  const errors: StepError[] = [];
  for (const manifest of manifests) {
    if (settings.signal?.aborted === true) break;
    // This also reports a kind that the chosen Kubernetes version does not serve.
    const isServed = versions.checkKind(manifest.object);
    if (!isServed) continue;
    try {
      await applyOne(manifest.object, send);
      accepted.push(manifest);
    } catch (error) {
      errors.push(toStepError(error, manifest, settings.namespace ?? 'default'));
    }
  }
  client.close();
  return { accepted, errors };
}

function toStepError(
  error: unknown,
  manifest: SourceManifest,
  defaultNamespace: string,
): StepError {
  const { object, position } = manifest;
  const { message, diagnostics, line = position?.line } = describeManifestError(error, manifest);
  const { name = '', namespace = defaultNamespace } = object.metadata;
  const source = toSource(position && { file: position.file, line });
  return {
    type: 'object',
    message,
    source,
    diagnostics,
    object: { kind: object.kind, namespace, name },
  };
}

/** The API server shortens `generateName` to this length, and adds five characters. */
const maxPrefixLength = 58;

/** Names an object that has only `generateName`, so each apply creates a new one, as in Argo CD. */
function withGeneratedName(object: KubeObject): KubeObject {
  const { name, generateName } = object.metadata;
  if (name !== undefined || typeof generateName !== 'string') return object;
  const generated = generateName.slice(0, maxPrefixLength) + crypto.randomUUID().slice(0, 5);
  return { ...object, metadata: { ...object.metadata, name: generated } };
}

/** Deletes the project's objects, the newest first. */
export async function deleteObjects(trial: Trial): Promise<StepResult> {
  const client = trial.cluster.adminClient('frontdesk');
  const { installed } = await trial.observe();
  const errors: StepError[] = [];
  for (const entry of installed.reverse()) {
    const { object, createdAtMs } = entry;
    // Older objects, such as those of -f, belong to the cluster and not to the project.
    if (createdAtMs < trial.projectStartMs) continue;
    await client.delete(object, { propagationPolicy: 'Background' }).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      const message = `${labelOf(object)} cannot be deleted: ${error.message}`;
      if (error.code !== 404) errors.push({ type: 'object', message, object: nameOf(entry) });
    });
  }
  return resultOf(errors);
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
    const manifests = fallBackOnError([], () => readManifests(readInputFile(file), file));
    for (const { object } of manifests)
      skipped.push({ directory: dirname(file), kind: object.kind });
  }
  return skipped;
}
