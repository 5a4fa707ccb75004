// Time travel: `/at/1234/api/v1/pods` serves /api/v1/pods as of revision 1234. This works with
// kubectl, which prefixes every request with the path of the server URL. Reads are authorized as
// usual, and writes are rejected.
import { badRequest, methodNotAllowed } from '../../apimachinery/api-error.ts';
import type { Filter } from '../request-context.ts';
import { isReadOnlyRequest, type RequestInfo } from './request-info.ts';

const prefix = '/at/';

export interface RevisionPath {
  /** Undefined for the current state. */
  readonly revision: number | undefined;
  /** The path without the `/at/REVISION` prefix. */
  readonly path: string;
}

export function parseRevisionPrefix(path: string): RevisionPath {
  const [, digits = '', innerPath = ''] = path.startsWith(prefix)
    ? (/^\/at\/(\d+)(\/.*)?$/.exec(path) ?? [])
    : [];
  if (digits === '') return { revision: undefined, path };
  const revision = Number(digits);
  if (revision === 0 || !Number.isSafeInteger(revision))
    throw badRequest(`invalid revision ${digits}: revisions start at 1`);
  return { revision, path: innerPath === '' ? '/' : innerPath };
}

/** Reviews use POST but modify nothing. */
const reviewGroups: ReadonlySet<string> = new Set([
  'authentication.k8s.io',
  'authorization.k8s.io',
]);

const isWrite = (info: RequestInfo): boolean =>
  info.type !== 'path' && !isReadOnlyRequest(info) && !reviewGroups.has(info.group);

export function rejectWriteToBackup(info: RequestInfo): void {
  if (!isWrite(info)) return;
  const message =
    'this server is read-only: it shows a backup (to change objects, restore it with "frontdesk recover --data-dir DIR --from FILE")';
  throw methodNotAllowed(message);
}

export const rejectHistoricalWrites: Filter = ({ revision, info }) => {
  if (revision === undefined || !isWrite(info)) return;
  throw methodNotAllowed(
    `revision ${revision} is historical and read-only (run eval "$(frontdesk at now)" to return to the present; in other shells, run frontdesk at now)`,
  );
};
