// Recognizes the errors with which common controller frameworks fail to start outside a Pod, and
// names the fix. With --as-pod, `pod` is defined, and the controller runs in a sandbox that looks
// like its Pod if the system allows that.
import { existsSync } from 'node:fs';
import type { PodPlan } from '../pod/plan.ts';
import { condenseLine, cutOffLine, findLastError, quoteLine } from './evidence.ts';
import { findCrdPath } from './find-crd-path.ts';

/** The fixes for a command that runs without a sandbox. */
const knownErrors = [
  {
    pattern: /address already in use|EADDRINUSE/i,
    fix: 'A port is in use. Replace each port in the command with {port}.',
  },
  {
    pattern: /unable to find leader election namespace|serviceaccount\/namespace: no such file/i,
    fix: "The controller reads its Pod's namespace file. Turn leader election off, or name a namespace with the controller's own flag.",
  },
  {
    pattern:
      /in-cluster config|KUBERNETES_SERVICE_HOST|serviceaccount\/token|Service host\/port is not set/i,
    fix: 'The controller expects to run in a Pod. If it has a flag for a kubeconfig, give it {kubeconfig}.',
  },
  {
    pattern: /tls\.(?:crt|key)'?: no such file|no such file.*tls\.(?:crt|key)/i,
    fix: 'The controller serves webhooks, and has no certificate. Add their manifests and --webhooks, and give it {cert-dir} if it has a flag for that.',
  },
];

const missingKindPattern = /no matches for kind|if kind is a CRD, it should be installed/;
/** Node.js and Python report a misspelled script, or a missing package, in these words. */
const missingCodePattern = /Cannot find (?:module|package)|No module named|can't open file/;
const missingFilePattern = /no such file|ENOENT|FileNotFound/i;
const missingObjectPattern = /\b(?:namespace|secret|configmap)s? "[\w.-]+" not found/i;
const offlinePattern =
  /network is unreachable|ENETUNREACH|no such host|EAI_AGAIN|dial (?:tcp|udp)/i;

const offlineHint =
  'The sandbox reaches only the API server. Build the controller before the sweep, and turn off its other connections.';
const asPodHint =
  "Or add --as-pod and the controller's own manifests, as in -k config/default --as-pod.";
const kubeconfigHint =
  'It must use the file that $KUBECONFIG names. {kubeconfig} in the command is the same path.';

export interface SetupProblem {
  readonly hints: readonly string[];
  /** The line of the log that the hints answer. It makes the rest of the log unnecessary. */
  readonly line?: string | undefined;
}

interface SetupContext {
  readonly pod: PodPlan | undefined;
  readonly hasConnected: boolean;
  /** The files of the manifests and samples. */
  readonly files: readonly string[];
}

/** Returns advice for a controller that has exited or has not connected. */
export function findSetupProblem(
  log: readonly string[],
  { pod, hasConnected, files }: SetupContext,
): SetupProblem {
  const findLine = (pattern: RegExp): string | undefined =>
    log.map(condenseLine).findLast((line) => pattern.test(line)) ??
    log.findLast((line) => pattern.test(line));
  const missingKind = findLine(missingKindPattern);
  if (missingKind !== undefined)
    return { hints: [adviseOnMissingKind(files)], line: cutOffLine(missingKind) };
  // `pod.hints` name the volumes that stay empty because another container of the Pod does not run.
  const missingFile = findLine(missingFilePattern);
  if (pod !== undefined && pod.hints.length > 0 && missingFile !== undefined)
    return { hints: pod.hints, line: cutOffLine(missingFile) };
  if (!hasConnected && findLine(missingCodePattern) !== undefined)
    return {
      hints: ['The program could not load its code. Check its path, and install its packages.'],
    };
  const lastError = quoteLine(findLastError(log) ?? '');
  const [missingObject] = missingObjectPattern.exec(lastError) ?? [];
  if (missingObject !== undefined) {
    const hint = `The controller reports ${missingObject}. Add its manifest with -f.`;
    return { hints: pod ? [hint] : [hint, asPodHint], line: lastError };
  }
  if (pod?.sandbox.isAvailable === true)
    return { hints: findLine(offlinePattern) === undefined ? [] : [offlineHint] };
  const fixes = knownErrors.filter(({ pattern }) => findLine(pattern)).map(({ fix }) => fix);
  if (fixes.length === 0) return { hints: hasConnected ? [] : [kubeconfigHint] };
  const sandboxHint = pod
    ? `In a sandbox it would work unchanged, but ${pod.sandbox.reason}.`
    : asPodHint;
  return { hints: [...fixes, sandboxHint] };
}

function adviseOnMissingKind(files: readonly string[]): string {
  const path = findCrdPath(files);
  const advice = path === undefined ? '' : `, as in -f ${path}`;
  return `The controller watches a kind that the cluster lacks. Add its CRD with -f${advice}.`;
}

/** Returns the command for a kubebuilder or Operator SDK project in the working directory. */
export function suggestProjectCommand(): string | undefined {
  if (!existsSync('PROJECT') || !existsSync('config/default/kustomization.yaml')) return undefined;
  return 'frontdesk test-controller -k config/default --as-pod --sample config/samples -- ./bin/manager';
}
