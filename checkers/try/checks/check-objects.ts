// Runs every check on every object that the user created, including those that are gone.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import type { Resource } from '../../../apiserver/kinds/resource.js';
import { nameOf, type History } from '../history.js';
import type { Check, TryProblem } from '../problem.js';
import { checkCustomReferences } from './custom-references.js';
import {
  checkRoleRules,
  checkServerWarnings,
  checkVariables,
  checkWebhookUrls,
} from './ineffective.js';
import {
  checkAdmission,
  checkContainers,
  checkHandlers,
  checkMultiAttach,
  checkSubPaths,
  checkSysctls,
} from './pod-spec.js';
import { checkServicePorts } from './ports.js';
import { checkReferences, checkScaleTarget } from './references.js';
import { checkNodeSelector, checkPodSelectors } from './selectors.js';
import { checkCrd, checkEvents } from './statuses.js';
import { Subject } from './subject.js';
import {
  checkDataSources,
  checkNamespaceSelectors,
  checkSubdomain,
  checkTopologyKeys,
} from './typos.js';
import { checkWebhooks } from './webhooks.js';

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
  checkSysctls,
  checkMultiAttach,
  checkCustomReferences,
  checkServicePorts,
  checkVariables,
];

/** Admission rejects a Pod that names a missing object of these kinds. */
const admissionKinds = ['ServiceAccount', 'PriorityClass', 'RuntimeClass'];

export interface CheckContext {
  /** For dry runs. */
  readonly client: LocalClient;
  readonly resources: readonly Resource[];
  /** The times at which the run itself had waited for the cluster. */
  readonly waitTimesMs: readonly number[];
  readonly skipsWebhooks: boolean;
  /** The start of the phase. An older object is left out if it is gone, or if `onlyHooks` is set. */
  readonly sinceMs: number;
  readonly onlyHooks?: boolean;
}

export async function checkObjects(history: History, context: CheckContext): Promise<TryProblem[]> {
  const { client, resources, waitTimesMs, sinceMs, onlyHooks = false } = context;
  const problems: TryProblem[] = [];
  for (const entry of history.entries) {
    const isNew = entry.createdAtMs > sinceMs;
    const isIncluded = onlyHooks ? entry.isHook && isNew : isNew || !entry.isGone;
    if (!entry.isUserCreated || !isIncluded) continue;
    const subject = new Subject(history, entry);
    const found = [
      ...checks.flatMap((check) => [...check(subject)]),
      ...checkWebhooks(subject, waitTimesMs),
      ...checkRoleRules(subject, resources),
      ...checkServerWarnings(subject, sinceMs),
      ...(context.skipsWebhooks ? checkWebhookUrls(subject) : []),
    ];
    if (!found.some(({ target }) => admissionKinds.includes(target?.kind ?? '')))
      found.push(...(await checkAdmission(subject, client)));
    problems.push(...found.map((problem) => ({ object: nameOf(entry), ...problem })));
  }
  return onlyHooks ? problems : [...problems, ...checkEvents(history)];
}
