// `/at/1234/api/v1/pods` is /api/v1/pods as the store was at revision 1234: kubectl takes a server's URL with a path, and puts
// it before everything it asks for. Who may read now may read then; nobody changes the past.
import { ApiError, badRequest } from '../../apimachinery/api-error.js';
import type { Stage } from '../request-context.js';
import { isReading, type RequestInfo } from './request-info.js';

const prefix = '/at/';

export interface Moment {
  /** Undefined: now. */
  readonly revision: number | undefined;
  /** Without the prefix. */
  readonly path: string;
}

export function momentOf(path: string): Moment {
  const [, digits = '', rest = ''] = path.startsWith(prefix)
    ? (/^\/at\/(\d+)(\/.*)?$/.exec(path) ?? [])
    : [];
  if (digits === '') return { revision: undefined, path };
  const revision = Number(digits);
  if (revision === 0 || !Number.isSafeInteger(revision))
    throw badRequest(`there is no revision ${digits}: they begin with 1`);
  return { revision, path: rest === '' ? '/' : rest };
}

/** Questions that are asked by POST. */
const reviewGroups: ReadonlySet<string> = new Set([
  'authentication.k8s.io',
  'authorization.k8s.io',
]);

const isWrite = (info: RequestInfo): boolean =>
  info.type !== 'path' && !isReading(info) && !reviewGroups.has(info.group);

export function rejectWriteToBackup(info: RequestInfo): void {
  if (!isWrite(info)) return;
  const message =
    'this server is read-only: it shows a backup (to change objects, restore it with "frontdesk snapshot restore")';
  throw new ApiError(405, 'MethodNotAllowed', message, { details: {} });
}

export const keepPast: Stage = ({ revision, info }) => {
  if (revision === undefined || !isWrite(info)) return;
  throw new ApiError(
    405,
    'MethodNotAllowed',
    `this is the past, revision ${revision}: it can be read, not changed (eval "$(frontdesk at now)" leads back)`,
    { details: {} },
  );
};
