// The lessons, in the order of the course. A file's name starts with its lesson's number.
import { whatIsStored } from './1-what-is-stored.ts';
import { onePodOneKey } from './2-one-pod-one-key.ts';
import { revisionsAndConflicts } from './3-revisions-and-conflicts.ts';
import { whatApplyStores } from './4-what-apply-stores.ts';
import { whatADeletionWrites } from './5-what-a-deletion-writes.ts';
import { watchAndCompaction } from './6-watch-and-compaction.ts';
import { deploymentToPods } from './7-deployment-to-pods.ts';
import { staleCaches } from './8-stale-caches.ts';
import { replicationAndQuorum } from './9-replication-and-quorum.ts';
import { leaderElection } from './10-leader-election.ts';
import { writeLatency } from './11-write-latency.ts';
import { partitionedLeader } from './12-partitioned-leader.ts';
import { backupAndRestore } from './13-backup-and-restore.ts';
import { secretsAtRest } from './14-secrets-at-rest.ts';
import { aFullStore } from './15-a-full-store.ts';
import { encryptionAtRest } from './16-encryption-at-rest.ts';
import { isTheStoreHealthy } from './17-is-the-store-healthy.ts';
import { replaceAMember } from './18-replace-a-member.ts';
import type { Lesson } from './lesson.ts';

export const lessonsBySubject: Readonly<Record<string, readonly Lesson[]>> = {
  'Objects and revisions': [
    whatIsStored,
    onePodOneKey,
    revisionsAndConflicts,
    whatApplyStores,
    whatADeletionWrites,
  ],
  'Watches and controllers': [watchAndCompaction, deploymentToPods, staleCaches],
  Raft: [replicationAndQuorum, leaderElection, writeLatency, partitionedLeader],
  'Operating the store': [
    backupAndRestore,
    secretsAtRest,
    aFullStore,
    encryptionAtRest,
    isTheStoreHealthy,
    replaceAMember,
  ],
};

export const lessons: readonly Lesson[] = Object.values(lessonsBySubject).flat();

export const numberOf = (lesson: Lesson): number => lessons.indexOf(lesson) + 1;

export const lessonAfter = (lesson: Lesson): Lesson | undefined =>
  lessons[lessons.indexOf(lesson) + 1];

/** Returns the title in the form for file names and links, such as `what-is-stored`. */
export const slugOf = ({ title }: Lesson): string =>
  title
    .toLowerCase()
    .replace(/[^a-z]+/g, '-')
    .replace(/^-|-$/g, '');

/** Returns the URL fragment that opens a lesson in the playground. */
export const lessonFragment = (lesson: Lesson): string =>
  `#lesson=${numberOf(lesson)}-${slugOf(lesson)}`;

/** Finds the lesson that a link names. A title overrides the number, which a new lesson can shift. */
export function findLinkedLesson(name: string): Lesson | undefined {
  const slug = name.replace(/^\d+-/, '');
  return lessons.find((lesson) => slugOf(lesson) === slug) ?? lessons[Number(name) - 1];
}
