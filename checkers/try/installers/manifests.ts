// The steps for a project of plain or already rendered manifests. They do the work of
// `kubectl apply` and `kubectl delete` in the cluster of a `Trial`, which is one run of
// `frontdesk try`. Before an apply, stand-ins are created for what the manifests expect to exist,
// such as the CRD of a ServiceMonitor.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import { adminName } from '../../../apiserver/pki/pki.js';
import { Applier } from '../../../cluster/client/applier.js';
import { openClient } from '../../../cluster/client/http-transport.js';
import { describeManifestError, sourceOfError } from '../../../cluster/client/manifest-errors.js';
import type { ManifestSet } from '../../../cluster/client/manifests.js';
import { describeFailure } from '../../../cluster/describe-failure.js';
import { provideStandIns } from '../prerequisites/stand-ins.js';
import { checkManifests, checkSubdirectories } from '../rules/installation/inputs.js';
import { labelOf, nameOf } from '../snapshot/snapshot.js';
import { toSource } from '../trial/origins.js';
import type { Trial } from '../trial/trial.js';
import { localEndpoint } from './local-endpoint.js';
import type { Project, StepError, StepResult } from './step.js';

export const resultOf = (errors: readonly StepError[]): StepResult =>
  errors.length === 0 ? { ok: true } : { ok: false, errors };

/**
 * @param files The manifests, and the errors of the files that could not be read.
 * @param filename The path that they were read from. Undefined if a program has rendered them.
 */
export function manifestProject(files: ManifestSet, filename?: string): Project {
  const apply = async (trial: Trial): Promise<StepResult> => {
    const { settings } = trial;
    for (const error of files.errors)
      trial.addError(
        describeFailure(error).line,
        toSource({ file: error.file ?? '', line: error.line }),
      );
    const { accepted, errors } = await applyManifests(trial, files.manifests);
    const skipsSubdirectories = filename !== undefined && settings.recursive !== true;
    // These checks run later, when the cluster has settled.
    trial.inputChecks.push(async (snapshot) => [
      ...checkManifests(accepted, snapshot, settings.namespace),
      ...(skipsSubdirectories ? await checkSubdirectories(filename, snapshot) : []),
    ]);
    return files.errors.length > 0 ? { ok: false, errors } : resultOf(errors);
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

interface ApplyResult {
  readonly accepted: SourceManifest[];
  readonly errors: StepError[];
}

/** Provides the CRDs and Namespaces that the manifests expect, and then applies them in their order. */
export async function applyManifests(
  trial: Trial,
  manifests: readonly SourceManifest[],
): Promise<ApplyResult> {
  const { hasPath, namespace } = trial.settings;
  // `frontdesk try PATH` accepts `generateName`. A run of only -f needs names, as `kubectl apply`
  // does.
  const named = hasPath
    ? manifests.map((it) => ({ ...it, object: withGeneratedName(it.object) }))
    : manifests;
  for (const { object, position } of named) trial.origins.add(object, position, namespace);
  const objects = named.map(({ object }) => object);
  // The trial must know the Secrets to keep their values out of the report.
  trial.addSecrets(objects);
  await provideStandIns(trial, objects);
  return applyAll(trial, named);
}

async function applyAll(
  { cluster, settings, kubeconfigPath, versions, logsRequests }: Trial,
  manifests: readonly SourceManifest[],
): Promise<ApplyResult> {
  const client = await openClient(kubeconfigPath);
  const admin = cluster.adminClient(adminName);
  const applier = new Applier(client, {
    // A run with phases (install, upgrade and so on) reports warnings as findings instead.
    onWarning: (text) => {
      if (!settings.hasPhases) settings.log(`Warning: ${text}`);
    },
    // Calling the server in process is faster, but only requests over HTTP reach the request log.
    endpointOf: logsRequests
      ? undefined
      : (object, options) => localEndpoint(admin, object, options),
  });
  const accepted: SourceManifest[] = [];
  const errors: StepError[] = [];
  for (const manifest of manifests) {
    if (settings.signal?.aborted === true) break;
    // This also reports a kind that the chosen Kubernetes version does not serve.
    const isServed = versions.checkKind(manifest.object);
    if (!isServed) continue;
    try {
      await applier.apply(manifest.object);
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
  const message = `${sourceOfError(error, manifest)}: ${describeFailure(error).line}`;
  const { name = '', namespace = defaultNamespace } = object.metadata;
  const line = describeManifestError(error, manifest).line ?? position?.line;
  const source = toSource(position && { file: position.file, line });
  return { type: 'object', message, source, object: { kind: object.kind, namespace, name } };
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
