// Runs every check on every object that the user created, including those that are gone.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { nameOf, type History } from '../history.js';
import type { Problem } from '../rules.js';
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
  checkWebhooks,
];

export async function checkObjects(history: History, client: LocalClient): Promise<Problem[]> {
  const problems: Problem[] = [];
  for (const entry of history.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const subject = new Subject(history, entry);
    const found = [
      ...checks.flatMap((check) => [...check(subject)]),
      ...(await checkAdmission(subject, client)),
    ];
    problems.push(...found.map((problem) => ({ object: nameOf(entry), ...problem })));
  }
  // An Event such as `storageclass "fast" not found` only repeats a missing reference.
  const isRepeated = ({ object, message }: Problem): boolean =>
    problems.some(
      ({ target, object: other }) =>
        target !== undefined &&
        other?.namespace === object?.namespace &&
        message.includes(`"${target.name}" not found`),
    );
  return [...problems, ...[...checkEvents(history)].filter((problem) => !isRepeated(problem))];
}
