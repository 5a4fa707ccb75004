// Applies and deletes a set of manifests.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import { adminName } from '../../../apiserver/pki/pki.js';
import { Applier } from '../../../cluster/client/applier.js';
import { sourceOfError } from '../../../cluster/client/manifest-errors.js';
import type { ManifestSet } from '../../../cluster/client/manifests.js';
import { openClient } from '../../../cluster/client/http-transport.js';
import { describeFailure } from '../../../cluster/describe-failure.js';
import { checkManifests, checkSubdirectories } from '../checks/inputs.js';
import { labelOf } from '../history.js';
import type { Trial } from '../trial.js';
import { localEndpoint } from './local-endpoint.js';
import { provideStandIns } from './stand-ins.js';
import type { Project, StepResult } from './step.js';

const resultOf = (errors: readonly string[]): StepResult =>
  errors.length === 0 ? { ok: true } : { ok: false, errors };

/** `filename` names the files, unless a program has rendered the manifests. */
export function manifestProject(files: ManifestSet, filename?: string): Project {
  const apply = async (trial: Trial): Promise<StepResult> => {
    const { settings } = trial;
    trial.errors.push(...files.errors.map((error) => describeFailure(error).line));
    await provideStandIns(
      trial,
      files.manifests.map(({ object }) => object),
    );
    const { accepted, errors } = await applyAll(trial, files.manifests);
    trial.inputChecks.push(async (history) => [
      ...checkManifests(accepted, history, settings.namespace),
      ...(filename === undefined || settings.recursive === true
        ? []
        : await checkSubdirectories(filename, history)),
    ]);
    return files.errors.length > 0 ? { ok: false, errors } : resultOf(errors);
  };
  return { install: apply, upgrade: apply, upgradeSelf: apply, uninstall, isRepeatable: true };
}

async function applyAll(
  { cluster, settings, kubeconfigPath, versions, logsRequests }: Trial,
  manifests: readonly SourceManifest[],
): Promise<{ accepted: SourceManifest[]; errors: string[] }> {
  const client = await openClient(kubeconfigPath);
  const admin = cluster.adminClient(adminName);
  const applier = new Applier(client, {
    // With phases, the server's warnings are findings.
    onWarning: (text) => {
      if (!settings.hasPhases) settings.log(`Warning: ${text}`);
    },
    endpointOf: logsRequests
      ? undefined
      : (object, options) => localEndpoint(admin, object, options),
  });
  const accepted: SourceManifest[] = [];
  const errors: string[] = [];
  for (const manifest of manifests) {
    if (settings.signal?.aborted === true) break;
    if (!versions.checkKind(manifest.object)) continue;
    try {
      await applier.apply(settings.hasPath ? withName(manifest.object) : manifest.object);
      accepted.push(manifest);
    } catch (error) {
      errors.push(`${sourceOfError(error, manifest)}: ${describeFailure(error).line}`);
    }
  }
  client.close();
  return { accepted, errors };
}

/** The API server shortens `generateName` to this length, and adds five characters. */
const maxPrefixLength = 58;

/** As with Argo CD, an object with `generateName` is created anew each time. */
function withName(object: KubeObject): KubeObject {
  const { name, generateName } = object.metadata;
  if (name !== undefined || typeof generateName !== 'string') return object;
  const generated = generateName.slice(0, maxPrefixLength) + crypto.randomUUID().slice(0, 5);
  return { ...object, metadata: { ...object.metadata, name: generated } };
}

/** Deletes the project's objects, the newest first. */
async function uninstall(trial: Trial): Promise<StepResult> {
  const client = trial.cluster.adminClient('frontdesk');
  const { installed } = await trial.observe();
  const errors: string[] = [];
  for (const { object, createdAtMs } of installed.reverse()) {
    if (createdAtMs < trial.projectStartMs) continue;
    await client.delete(object, { propagationPolicy: 'Background' }).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      if (error.code !== 404) errors.push(`${labelOf(object)} cannot be deleted: ${error.message}`);
    });
  }
  return resultOf(errors);
}
