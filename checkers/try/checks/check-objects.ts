// Runs every check on every object that the user created, including those that are gone.
import { nameOf, type History } from '../history.js';
import type { Problem } from '../problem.js';
import type { Trial } from '../trial.js';
import {
  checkAdmission,
  checkContainers,
  checkHandlers,
  checkMultiAttach,
  checkSubPaths,
  checkSysctls,
} from './pod-spec.js';
import { checkReferences, checkScaleTarget } from './references.js';
import { checkNodeSelector, checkPodSelectors } from './selectors.js';
import { checkCrd, checkEvents } from './statuses.js';
import { Subject, type Check } from './subject.js';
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
];

/** Admission rejects a Pod that names a missing object of these kinds. */
const admissionKinds = ['ServiceAccount', 'PriorityClass', 'RuntimeClass'];

export async function checkObjects(
  history: History,
  { client, waitTimesMs }: Pick<Trial, 'client' | 'waitTimesMs'>,
): Promise<Problem[]> {
  const problems: Problem[] = [];
  for (const entry of history.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const subject = new Subject(history, entry);
    const found = checks.flatMap((check) => [...check(subject)]);
    found.push(...checkWebhooks(subject, waitTimesMs));
    if (!found.some(({ target }) => admissionKinds.includes(target?.kind ?? '')))
      found.push(...(await checkAdmission(subject, client)));
    problems.push(...found.map((problem) => ({ object: nameOf(entry), ...problem })));
  }
  return [...problems, ...checkEvents(history)];
}
