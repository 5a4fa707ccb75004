// Checks the manifests of the steps, and says what to do about one that the cluster rejects.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { apiVersionOf, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isCrd, isNamespace } from '../../../client/apply/apply-order.ts';
import { closestTo } from '../../../runtime/text/suggest.ts';
import { groupKindOf } from '../../group-kind.ts';
import { InconclusiveError, SampleError } from '../model/errors.ts';
import { inNamespace, type Step } from '../model/scenario.ts';
import { applyObject, isDecodingError, RejectedManifestError } from '../run/actions.ts';
import { excerptFaultLog, isErrorLine } from '../run/evidence.ts';
import { findCrdPath } from '../run/find-crd-path.ts';
import type { Run } from '../run/run.ts';
import { manifestFilesOf, type Settings } from '../run/settings.ts';
import { adviseOnNotFound } from './missing-objects.ts';

/**
 * Applies the manifests as a dry run, before the controller starts, and describes the first that is
 * rejected. Only its step can fail, because the controller may yet install a CRD or serve a webhook.
 */
export async function predictRejection(run: Run): Promise<string[]> {
  const { settings, environment } = run;
  for (const [index, step] of settings.scenario.steps.entries()) {
    const { action } = step;
    const manifests = 'manifests' in action ? action.manifests : [];
    const mayChangeSchemas = action.type === 'run' || manifests.some(({ object }) => isCrd(object));
    if (mayChangeSchemas) break;
    if (action.type !== 'apply') continue;
    for (const manifest of manifests) {
      const object = inNamespace(manifest.object, settings.namespace);
      try {
        await applyObject(environment.client, object, { dryRun: true });
      } catch (error) {
        if (!(error instanceof ApiError)) continue;
        // A later step may update an object, so its manifest need not be valid by itself.
        const isInvalid = isDecodingError(error) || (error.code === 422 && index === 1);
        if (!isInvalid && isServed(object, run)) continue;
        const { message, details } = explainRejection(
          new RejectedManifestError(manifest, error),
          step,
          run,
        );
        return [
          `Step ${step.number} will fail, unless the controller's own CRDs or webhooks prevent it: ${message}`,
          ...details,
        ];
      }
    }
  }
  return [];
}

/** Adds the namespaces that the step needs, and that nothing has created, to `sampleNamespaces`. */
export async function recordMissingNamespaces(run: Run, { action }: Step): Promise<void> {
  if (action.type !== 'apply') return;
  const objects = action.manifests.map(({ object }) => object);
  const { items } = await run.environment.client.list({ apiVersion: 'v1', kind: 'Namespace' });
  const known = [...items, ...objects.filter(isNamespace)].map(({ metadata }) => metadata.name);
  for (const { metadata } of objects)
    if (metadata.namespace && !known.includes(metadata.namespace))
      run.settings.sampleNamespaces.add(metadata.namespace);
}

/** Adds advice to the error. Only a SampleError leaves out the controller's requests and log. */
export function explainRejection(
  { message, object, apiError }: RejectedManifestError,
  step: Step,
  run: Run,
): InconclusiveError {
  const blameSample = (advice: string) => new SampleError(message, advice);
  const keepEvidence = (advice: string) => new InconclusiveError(message, [`Try: ${advice}`]);
  if (!isServed(object, run))
    return hasRejectedCrd(run)
      ? keepEvidence("Correct the controller's rejected request for a CRD, or add the CRD with -f.")
      : blameSample(adviseOnUnservedKind(object, run));
  if (/failed calling webhook|conversion webhook/.test(apiError.message))
    return new SampleError(message, adviseOnWebhook(run.settings), excerptWebhookLog(run));
  if (apiError.code === 404 && step.action.type === 'patch')
    return keepEvidence('Create the object in an earlier step, or add a wait step for it.');
  if (apiError.code >= 500 && !isDecodingError(apiError)) return new InconclusiveError(message);
  return blameSample(
    adviseOnNotFound(apiError.message) ??
      `Correct ${object.kind} ${object.metadata.name ?? ''}, or test with another sample.`,
  );
}

const hasRejectedCrd = (run: Run): boolean =>
  run
    .requests()
    .some(
      ({ kind, code }) => kind === 'CustomResourceDefinition' && (code === 403 || code === 422),
    );

const excerptWebhookLog = ({ controller }: Run): string[] =>
  excerptFaultLog(
    controller.log.filter((line) => isErrorLine(line) || /webhook|certificate/i.test(line)),
    [],
  );

const listServedVersions = ({ kind }: KubeObject, { environment }: Run): string[] =>
  environment.cluster
    .resources()
    .filter((resource) => resource.kind === kind)
    .map(({ group, version }) => apiVersionOf(group, version));

const isServed = (object: KubeObject, run: Run): boolean =>
  listServedVersions(object, run).includes(object.apiVersion);

function adviseOnUnservedKind(object: KubeObject, run: Run): string {
  const { group, kind } = groupKindOf(object);
  const kindsOfGroup = run.environment.cluster
    .resources()
    .filter((resource) => resource.group === group)
    .map((resource) => resource.kind);
  const path = findCrdPath(manifestFilesOf(run.settings), { group, kind });
  if (path !== undefined && !kindsOfGroup.includes(kind)) return `Add its CRD with -f ${path}.`;
  const versions = listServedVersions(object, run);
  if (versions.length > 0)
    return `Change its apiVersion to ${versions.join(' or ')}, or add a CRD for ${object.apiVersion} with -f.`;
  const similarKind = closestTo(kind, kindsOfGroup);
  if (similarKind !== undefined)
    return `Change its kind to ${similarKind}, or add its CRD with -f.`;
  return `Add its CRD with -f, or leave the ${kind} out of the samples.`;
}

function adviseOnWebhook({ pod, scenario }: Settings): string {
  if (pod !== undefined)
    return `Check that the command serves this webhook at the target port of its Service. If Deployment ${pod.deployment} does not serve it, leave its configuration out.`;
  return scenario.webhooks === undefined
    ? "Add --as-pod or --webhooks, so that the webhook's calls reach the command, or leave its configuration out."
    : "Check that the controller's webhook server is enabled, and give it {port:webhook} and {cert-dir} in the command.";
}
