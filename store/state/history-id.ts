// A history ID tells apart clusters that were created with the same flags. These have the same
// cluster ID and member IDs, and reuse log indexes and terms, so Raft cannot tell them apart.
//
// The format is `REVISION.RANDOM`. A bootstrap or a restore stores only `REVISION.`, the revision
// at which the log starts. The members then agree on the rest: see consensus/assign-history-id.ts.
//
// A history can also fork. If a member loses its disk, and starts again among members that never
// saw it run, it votes a second time, and one term can have two leaders with different logs. Each
// side then records another first start of that member. So a member announces the first starts that
// it knows, as `ID MEMBER=START MEMBER=START`.
import { Buffer } from 'node:buffer';
import type { BackendWrite } from '../backend/backend.ts';
import type { MemberInfo } from '../member-api.ts';

/** The key in the `cluster` bucket. Backups omit it, because a restore starts a new history. */
export const historyIdKey = Buffer.from('historyId');

export const partialHistoryId = (startRevision: number): string => `${startRevision}.`;

export const hasStartedEmpty = (id: string | undefined): boolean =>
  id?.startsWith(partialHistoryId(1)) === true;

export const isCompleteHistoryId = (id: string | undefined): boolean => id?.endsWith('.') === false;

export const randomId = (random: () => number): string =>
  Array.from({ length: 16 }, () => Math.floor(random() * 16).toString(16)).join('');

export const completeHistoryId = (partialId: string, random: () => number): string =>
  partialId + randomId(random);

export function formatAnnouncement(historyId: string, members: readonly MemberInfo[]): string {
  const starts = members.flatMap(({ id, firstStartId }) =>
    firstStartId === undefined ? [] : [`${id.toString(16)}=${firstStartId}`],
  );
  return [historyId, ...starts].join(' ');
}

function parseAnnouncement(text: string): { id: string; starts: ReadonlyMap<string, string> } {
  const [id = '', ...starts] = text.split(' ');
  const entries = starts.map((entry): [string, string] => {
    const [member = '', start = ''] = entry.split('=');
    return [member, start];
  });
  return { id, starts: new Map(entries) };
}

/**
 * Compares two announcements. Only what both sides know can conflict: a member may lag, and its
 * data may have been stored without an ID or without first starts.
 */
export function historiesConflict(one: string | undefined, other: string | undefined): boolean {
  if (one === undefined || other === undefined || one === other) return false;
  const a = parseAnnouncement(one);
  const b = parseAnnouncement(other);
  if (!a.id.startsWith(b.id) && !b.id.startsWith(a.id)) return true;
  return [...a.starts].some(([member, start]) => (b.starts.get(member) ?? start) !== start);
}

/** Unlike the absence of a conflict, this needs the same ID on both sides. */
export function isSameHistory(one: string | undefined, other: string | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  return (
    parseAnnouncement(one).id === parseAnnouncement(other).id && !historiesConflict(one, other)
  );
}

export const historyIdWrite = (id: string): BackendWrite => ({
  bucket: 'cluster',
  key: historyIdKey,
  value: Buffer.from(id),
});
