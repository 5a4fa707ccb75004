// The impersonation filter. Applies the Impersonate-User, -Group, -Uid and -Extra-* headers if the
// authenticated user is authorized to impersonate the target.
import type { IncomingHttpHeaders } from 'node:http';
import { badRequest } from '../../apimachinery/api-error.js';
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { extraIn, headerTexts } from '../../auth/authentication/request-header.js';
import { actAs } from '../../auth/authorization/impersonation.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { Call, Stage } from '../request-context.js';
import { attributesOf } from './authorize.js';

const headerPrefix = 'impersonate-';
const userHeader = 'impersonate-user';
const groupHeader = 'impersonate-group';
const uidHeader = 'impersonate-uid';
const extraPrefix = 'impersonate-extra-';

/** `allowConstrained` enables constrained impersonation, which is granted per action. */
export const impersonate =
  (authorizer: Authorizer, byAction: boolean): Stage =>
  (call) =>
    mentionsImpersonation(call.request.headers)
      ? changeUser(authorizer, byAction, call)
      : undefined;

/**
 * A fast check. Few requests impersonate, and parsing the headers costs more than all other filters
 * together.
 */
function mentionsImpersonation(headers: IncomingHttpHeaders): boolean {
  for (const name in headers) if (name.startsWith(headerPrefix)) return true;
  return false;
}

async function changeUser(authorizer: Authorizer, byAction: boolean, call: Call): Promise<void> {
  const target = readTarget(call.request.headersDistinct);
  if (target === undefined) return;
  const sender = call.user;
  call.user = await actAs(authorizer, attributesOf(call), target, byAction);
  call.impersonator = sender;
}

/**
 * `distinct` has repeated headers separately, in the order sent. For user and UID, the first value
 * wins.
 */
function readTarget(distinct: NodeJS.Dict<string[]>): UserInfo | undefined {
  const [name = ''] = headerTexts(distinct[userHeader]);
  const groups = headerTexts(distinct[groupHeader]);
  const [uid = ''] = headerTexts(distinct[uidHeader]);
  const extra = extraIn(distinct, [extraPrefix]);
  if (name !== '') return { name, uid, groups, extra };
  if (groups.length > 0 || uid !== '' || Object.keys(extra).length > 0) {
    const shown = `&user.DefaultInfo{Name:"", UID:${JSON.stringify(uid)}, Groups:${goTexts(groups)}, Extra:${goExtra(extra)}}`;
    throw badRequest(`requested ${shown} without impersonating a user name`);
  }
  return undefined;
}

/** Formats a string slice like Go's %#v. */
const goTexts = (values: readonly string[]): string =>
  values.length === 0
    ? '[]string(nil)'
    : `[]string{${values.map((value) => JSON.stringify(value)).join(', ')}}`;

function goExtra(extra: UserInfo['extra']): string {
  const entries = Object.entries(extra).sort(([a], [b]) => (a < b ? -1 : 1));
  const shown = entries.map(([key, values]) => `${JSON.stringify(key)}:${goTexts(values)}`);
  return entries.length === 0
    ? 'map[string][]string(nil)'
    : `map[string][]string{${shown.join(', ')}}`;
}
