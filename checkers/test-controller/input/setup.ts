// Reads the set-up manifests (-f and -k), such as CRDs and RBAC, which are installed in each test
// cluster before the controller starts. With --as-pod, it also chooses the container whose place
// the user's command takes. Where the test will differ from a real installation, it returns a note
// for the report.
import { existsSync } from 'node:fs';
import { getObject } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { isCrd } from '../../../client/apply/apply-order.ts';
import { loadSources } from '../../../cluster/server/initial-objects/manifests.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { findProgram, isWindows } from '../../../runtime/process/programs.ts';
import { findKustomization, renderKustomization } from '../../repository/kustomize/program.ts';
import { findUnknownKinds, standInCrd, type UnknownKind } from '../../live/unknown-kinds.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { inNamespace } from '../model/scenario.ts';
import { clientConfigsOf, serviceOf } from '../model/webhooks.ts';
import { isEmulatedKind } from '../pod/certificates.ts';
import { planPod, type PodPlan } from '../pod/plan.ts';
import { probeSandbox } from '../pod/sandbox.ts';

export interface SetupOptions {
  readonly files: readonly string[];
  readonly kustomization: string | undefined;
  /** `true`, `DEPLOYMENT` or `NAMESPACE/DEPLOYMENT`, if the command stands in for a container. */
  readonly asPod: string | boolean | undefined;
  readonly fillVolume?: readonly string[];
  /** Whether --webhooks is set, which sends all webhook calls to the command without --as-pod. */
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

/** @throws UsageError if a manifest cannot be read, or `asPod` does not lead to one Deployment. */
export async function loadSetup(options: SetupOptions): Promise<Setup> {
  const { files, kustomization, asPod = false, fillVolume, namespace, command, signal } = options;
  const rendered =
    kustomization === undefined ? [] : await renderKustomization(kustomization, signal);
  const loaded = (await loadSources(files)).filter(({ object }) => !isPartialCrd(object));
  const manifests = [...rendered, ...loaded];
  const objects = manifests.map(({ object }) => inNamespace(object, namespace));
  const pod =
    asPod === false
      ? undefined
      : planPod(asPod, objects, { sandbox: await probeSandbox(), command, fillVolume });
  // With -k or --as-pod, the manifests are a project's whole installation. That often uses the
  // kinds of other projects, such as a ServiceMonitor. Each of those gets a CRD that accepts any
  // object.
  const isWholeInstallation = kustomization !== undefined || pod !== undefined;
  const unknownKinds = isWholeInstallation
    ? findUnknownKinds(manifests.map(({ object }) => object))
    : [];
  const permissiveCrds = unknownKinds.map((it) => ({ object: standInCrd(it), source: it.kind }));
  const callsAllWebhooks = options.hasWebhooks && pod === undefined;
  const notes = [
    ...(pod?.notes ?? []),
    ...files.filter((path) => findKustomization(path) !== undefined).map(unrenderedNote),
    ...unknownKindNotes(unknownKinds, pod),
    ...(callsAllWebhooks ? [] : uncalledWebhookNotes(objects, pod)),
  ];
  return { manifests: [...permissiveCrds, ...manifests], pod, notes };
}

/** kubebuilder keeps partial CRDs, which are kustomize patches, next to the complete ones. */
const isPartialCrd = (object: KubeObject): boolean =>
  isCrd(object) && getObject(object, 'spec')?.['group'] === undefined;

function unknownKindNotes(kinds: readonly UnknownKind[], pod: PodPlan | undefined): SweepNote[] {
  // --as-pod emulates cert-manager, so a kind such as Certificate then needs no note.
  const notEmulated = pod === undefined ? kinds : kinds.filter((it) => !isEmulatedKind(it));
  return notEmulated.map(({ kind, group }) => ({
    assumption: 'unknown-kind',
    message: `no manifest defines ${kind}.${group}; assuming that the cluster has its CRD, and that its objects are valid`,
  }));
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
export function requireProgram([program = '']: readonly string[]): void {
  // Windows also starts programs from the working directory, so a search of PATH proves nothing.
  if (isWindows || findProgram(program) !== undefined) return;
  const name = JSON.stringify(program);
  if (program.includes('/') && existsSync(program))
    throw new MissingProgramError(`${name} is not an executable file`);
  const shellHint = /\s/.test(program) ? '; for a shell command, use sh -c "..."' : '';
  const buildHint = /^(?:\.\/)?bin\//.test(program) ? '; build it first, as with make build' : '';
  throw new MissingProgramError(`${name} not found${shellHint || buildHint}`);
}
