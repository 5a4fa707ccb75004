// Runs the checks of `frontdesk try` that look at one object at a time, on each object that the
// user's manifests or command have created. The `snapshot` also has the objects that are gone, such
// as Helm hooks. Each check gets a `Subject`, which is the object together with a way to look up
// others, and yields problems such as `secret "db" not found (volume config)`.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import type { Resource } from '../../../apiserver/kinds/resource.js';
import { defaultMinor } from '../../../apiserver/releases/release.js';
import { nameOf, type Entry, type Snapshot } from '../snapshot/snapshot.js';
import { Subject } from '../snapshot/subject.js';
import { checkContainers, checkHandlers, checkSysctls } from './installation/containers.js';
import { checkCustomReferences } from './installation/custom-reference.js';
import { checkScaleTarget } from './installation/missing-scale-target.js';
import { checkNodeSelector } from './installation/no-matching-node.js';
import { checkCronJobPod } from './installation/pod-rejected.js';
import { checkNetworkPolicies } from './installation/policy-blocks-service.js';
import { checkRoleRules } from './installation/rule-grants-nothing.js';
import { checkServerWarnings } from './installation/server-warning.js';
import { checkServicePorts } from './installation/service-ports.js';
import { checkCrd } from './installation/statuses.js';
import { checkVariables } from './installation/variable-not-expanded.js';
import { checkMultiAttach, checkSubPaths } from './installation/volume-multi-attach.js';
import { checkEvents } from './installation/warning-event.js';
import { checkWebhooks, checkWebhookUrls } from './installation/webhooks.js';
import type { Check, RuleProblem } from './rule.js';
import {
  checkDataSources,
  checkNamespaceSelectors,
  checkSubdomain,
  checkTopologyKeys,
} from './shared/absence.js';
import { readIgnoreAnnotation } from './shared/ignore-annotation.js';
import { checkPodSelectors } from './shared/pod-selectors.js';
import { checkReferences } from './shared/references.js';

const checkIgnoreAnnotation: Check = ({ object }) => readIgnoreAnnotation(object).problems;

/** The checks that need nothing but their subject. Findings are listed in this order. */
const checks: readonly Check[] = [
  checkCrd,
  checkReferences,
  checkScaleTarget,
  checkPodSelectors,
  checkNodeSelector,
  checkTopologyKeys,
  checkNamespaceSelectors,
  checkSubdomain,
  checkDataSources,
  checkContainers,
  checkHandlers,
  checkSubPaths,
  checkMultiAttach,
  checkCustomReferences,
  checkServicePorts,
  checkNetworkPolicies,
  checkVariables,
  checkIgnoreAnnotation,
];

/** Admission rejects a Pod that names a missing object of these kinds. */
const admissionKinds = ['ServiceAccount', 'PriorityClass', 'RuntimeClass'];

export interface CheckContext {
  /** For dry runs. */
  readonly client: LocalClient;
  /** The resources that the cluster serves. */
  readonly resources: readonly Resource[];
  /**
   * The times at which `try` had just waited for the cluster to settle, and so for its webhooks.
   */
  readonly settledTimesMs: readonly number[];
  /** Whether the cluster calls no webhooks. Each one with a URL is then reported as not called. */
  readonly skipsWebhooks: boolean;
  /**
   * The start of the current phase, such as the installation or the upgrade. An object that was
   * created before that is checked only if it still exists.
   */
  readonly sinceMs: number;
  /** Checks only the Helm hooks that were created since `sinceMs`. */
  readonly onlyHooks?: boolean;
  /** The minor Kubernetes version that the server behaves as, such as 36. */
  readonly newestMinor?: number;
}

export async function checkObjects(
  snapshot: Snapshot,
  context: CheckContext,
): Promise<RuleProblem[]> {
  const problems: RuleProblem[] = [];
  for (const entry of snapshot.entries) {
    if (!shouldCheck(entry, context)) continue;
    const found = await checkSubject(new Subject(snapshot, entry), context);
    // A problem is reported under the checked object, unless it names another one.
    problems.push(...found.map((problem) => ({ object: nameOf(entry), ...problem })));
  }
  return context.onlyHooks === true ? problems : [...problems, ...checkEvents(snapshot)];
}

function shouldCheck(entry: Entry, { sinceMs, onlyHooks = false }: CheckContext): boolean {
  if (!entry.isUserCreated) return false;
  const isNew = entry.createdAtMs > sinceMs;
  if (onlyHooks) return entry.isHook && isNew;
  return isNew || !entry.isGone;
}

async function checkSubject(subject: Subject, context: CheckContext): Promise<RuleProblem[]> {
  const problems = [
    ...checks.flatMap((check) => [...check(subject)]),
    ...checkSysctls(subject, context.newestMinor ?? defaultMinor),
    ...checkWebhooks(subject, context.settledTimesMs),
    ...checkRoleRules(subject, context.resources),
    ...checkServerWarnings(subject, context.sinceMs),
    ...(context.skipsWebhooks ? checkWebhookUrls(subject) : []),
  ];
  // `checkCronJobPod` creates a CronJob's Pod as a dry run. If its ServiceAccount is missing, for
  // example, that would only report the same mistake again.
  const failsAdmission = problems.some(({ target }) => admissionKinds.includes(target?.kind ?? ''));
  if (!failsAdmission) problems.push(...(await checkCronJobPod(subject, context.client)));
  return problems;
}
