// Declares a sign that a step is stuck, and the helpers that the functions which find signs share.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { writeVerbs } from '../../../cluster/test-controls/match.ts';
import { isKind } from '../../group-kind.ts';
import type { StepObservation } from '../compare/checkpoint.ts';
import { formatKey, type ObjectKey } from '../model/object-key.ts';
import type { Scenario, Step } from '../model/scenario.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { leaseKind } from '../normalize/leader-lock.ts';
import { describeRequest } from '../run/evidence.ts';

export interface Sign {
  /**
   * - `blocked`: the controller lacks something, so it does not reach the rest of its code.
   * - `pending-pod`: a Pod does not start or become ready, for a known reason.
   * - `possible-cause`: something is missing or fails, but the controller may not depend on it.
   * - `symptom`: something is wrong, but the sign does not say why.
   */
  readonly type: 'blocked' | 'pending-pod' | 'possible-cause' | 'symptom';
  /** Whether faults would test nothing, so that the sweep ends unless the note is accepted. */
  readonly endsSweep?: boolean;
  /** The cause in plain words, for the line with the verdict. */
  readonly reason: string;
  /** The observation, such as a line of the log. */
  readonly evidence: string;
  /** Replaces `evidence` in the report's note, whose words users' --accept patterns match. */
  readonly evidenceInNote?: string;
  /** The flag or the edit to try, as a sentence. */
  readonly advice: string;
}

export const isCause = ({ type }: Sign): boolean => type === 'blocked' || type === 'pending-pod';

/** The end of one step of a run without a fault. */
export interface StepEnd extends StepObservation {
  readonly step: Step;
  readonly scenario: Pick<Scenario, 'steps' | 'optionalPermissions'>;
  /** Whether the step has wait conditions, and they hold. */
  readonly hasMetWait: boolean;
  /** Output whose errors do not count, because a wait shows whether they stop the controller. */
  readonly harmlessLog: readonly string[];
}

/** Leader election retries so slowly that a step may see only one attempt. */
const isDeniedLeaderLock = (request: RequestRecord): boolean =>
  request.code === 403 && isKind(request, leaseKind);

/** Returns the last of each read that was sent more than once, and always ended with the code. */
export function findRepeatedReads({ requests }: StepEnd, code: number): StepEnd['requests'] {
  const reads = requests.filter(({ verb }) => !writeVerbs.includes(verb));
  return [...Map.groupBy(reads, describeRequest).values()]
    .filter(
      (same) =>
        (same.length > 1 || same.some(isDeniedLeaderLock)) &&
        same.every((record) => record.code === code),
    )
    .flatMap((same) => same.slice(-1));
}

export const isLive = ({ exists, latest }: ObjectHistory): boolean =>
  exists && latest.metadata.deletionTimestamp === undefined;

export const listLive = ({ histories }: Snapshot, kind: string, group = ''): ObjectHistory[] =>
  histories.filter((it) => isLive(it) && isKind(it, { group, kind }));

export const literalKeyOf = ({ kindName, latest: { metadata } }: ObjectHistory): ObjectKey => {
  const { namespace, name = '' } = metadata;
  return formatKey(kindName, namespace, name);
};

export const wordsOf = (text: string): string[] => text.match(/[\w.-]+/g) ?? [];
