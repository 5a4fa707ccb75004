// Reads the set-up manifests (-f and -k), such as CRDs and RBAC, which are installed in each test
// cluster before the controller starts. With --as-pod, it also chooses the container whose place
// the user's command takes. Where the test will differ from a real installation, it returns a note
// for the report, whose `assumption` is the note's type.
import { existsSync } from 'node:fs';
import { getObject } from '../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import { isCrd } from '../../cluster/server/initial-objects/apply-order.js';
import { loadSources } from '../../cluster/server/initial-objects/manifests.js';
import { quoteArgument } from '../../cluster/terminal-shell.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { findProgram, isWindows } from '../../runtime/programs.js';
import { findKustomization, renderKustomization } from '../kustomize.js';
import type { SweepNote } from './acceptance.js';
import { findUnknownKinds, standInCrd } from '../unknown-kinds.js';
import { isEmulatedKind } from './pod/certificates.js';
import { planPod, type PodPlan } from './pod/plan.js';
import { probeSandbox } from './pod/sandbox.js';
import { clientConfigsOf, serviceOf } from './webhooks.js';

export interface SetupOptions {
  readonly files: readonly string[];
  readonly kustomization: string | undefined;
  /** `true`, `DEPLOYMENT` or `NAMESPACE/DEPLOYMENT`, if the command stands in for a container. */
  readonly asPod: string | boolean | undefined;
  readonly fillVolume?: readonly string[];
  /** Whether all webhooks go to the command, although it does not stand in for a container. */
  readonly hasWebhooks: boolean;
  readonly namespace: string;
  readonly command: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

export interface Setup {
  readonly manifests: readonly SourceManifest[];
  readonly pod: PodPlan | undefined;
  readonly notes: readonly SweepNote[];
}

/** The server ignores the namespace of a cluster-scoped object. */
export const inNamespace = (object: KubeObject, namespace: string): KubeObject =>
  object.metadata.namespace ? object : { ...object, metadata: { ...object.metadata, namespace } };

/** @throws UsageError if a manifest cannot be read, or `asPod` does not lead to one Deployment. */
export async function loadSetup(options: SetupOptions): Promise<Setup> {
  const { files, kustomization, asPod = false, fillVolume, namespace, command, signal } = options;
  const rendered =
    kustomization === undefined ? [] : await renderKustomization(kustomization, signal);
  // kubebuilder keeps partial CRDs, which are kustomize patches, next to the complete ones.
  const loaded = (await loadSources(files)).filter(
    ({ object }) => !isCrd(object) || getObject(object, 'spec')?.['group'] !== undefined,
  );
  const manifests = [...rendered, ...loaded];
  const objects = manifests.map(({ object }) => inNamespace(object, namespace));
  const pod =
    asPod === false
      ? undefined
      : planPod(asPod, objects, { sandbox: await probeSandbox(), command, fillVolume });
  // A project's own manifests often use the kinds of other projects, such as a ServiceMonitor. Each
  // gets a CRD that accepts any object, and a note unless --as-pod does cert-manager's work for it.
  const isProject = kustomization !== undefined || pod !== undefined;
  const unknownKinds = isProject ? findUnknownKinds(manifests.map(({ object }) => object)) : [];
  const permissiveCrds = unknownKinds.map((it) => ({ object: standInCrd(it), source: it.kind }));
  const assumedKinds = unknownKinds.filter((it) => pod === undefined || !isEmulatedKind(it));
  const notes = [
    ...(pod?.notes ?? []),
    ...files.filter((path) => findKustomization(path) !== undefined).map(unrenderedNote),
    ...assumedKinds.map(({ kind, group }): SweepNote => ({
      assumption: 'unknown-kind',
      message: `no manifest defines ${kind}.${group}; assuming that the cluster has its CRD, and that its objects are valid`,
    })),
    ...(options.hasWebhooks && pod === undefined ? [] : uncalledWebhookNotes(objects, pod)),
  ];
  return { manifests: [...permissiveCrds, ...manifests], pod, notes };
}

const unrenderedNote = (path: string): SweepNote => ({
  assumption: 'kustomization-not-rendered',
  message: `${path} was read as plain files, without its kustomize patches; to apply them, use -k ${quoteArgument(path)}`,
});

function uncalledWebhookNotes(
  objects: readonly KubeObject[],
  pod: PodPlan | undefined,
): SweepNote[] {
  const services = new Set(objects.flatMap(clientConfigsOf).map(serviceOf));
  const reason = pod
    ? `it does not select the Pods of Deployment ${pod.deployment}`
    : 'to call them, add --as-pod or --webhooks';
  return [...services]
    .filter((service) => pod?.webhookPorts[service] === undefined)
    .map((service) => ({
      assumption: 'webhook-not-called',
      message: `the webhooks of Service ${service} do not reach the command; ${reason}`,
    }));
}

export class MissingProgramError extends UsageError {}

/** @throws MissingProgramError if the command's program cannot be run. */
export function checkProgram([program = '']: readonly string[]): void {
  // Windows also starts programs from the working directory, so there only the start can tell.
  if (isWindows || findProgram(program) !== undefined) return;
  const name = JSON.stringify(program);
  if (program.includes('/') && existsSync(program))
    throw new MissingProgramError(`${name} is not an executable file`);
  const hint = /\s/.test(program) ? '; for a shell command, use sh -c "..."' : '';
  const build = /^(?:\.\/)?bin\//.test(program) ? '; build it first, as with make build' : '';
  throw new MissingProgramError(`${name} not found${hint || build}`);
}
