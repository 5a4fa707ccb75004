// The lessons, in the order of the course. A file's name starts with its lesson's number.
import { whatIsStored } from './1-what-is-stored.js';
import { onePodOneKey } from './2-one-pod-one-key.js';
import { revisionsAndConflicts } from './3-revisions-and-conflicts.js';
import { whatApplyStores } from './4-what-apply-stores.js';
import { whatADeletionWrites } from './5-what-a-deletion-writes.js';
import { watchAndCompaction } from './6-watch-and-compaction.js';
import { deploymentToPods } from './7-deployment-to-pods.js';
import { staleCaches } from './8-stale-caches.js';
import { replicationAndQuorum } from './9-replication-and-quorum.js';
import { leaderElection } from './10-leader-election.js';
import { writeLatency } from './11-write-latency.js';
import { partitionedLeader } from './12-partitioned-leader.js';
import { backupAndRestore } from './13-backup-and-restore.js';
import { secretsAtRest } from './14-secrets-at-rest.js';
import { aFullStore } from './15-a-full-store.js';
import { encryptionAtRest } from './16-encryption-at-rest.js';
import { isTheStoreHealthy } from './17-is-the-store-healthy.js';
import { replaceAMember } from './18-replace-a-member.js';
import type { Lesson } from './lesson.js';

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
