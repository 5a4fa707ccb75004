// The impersonation filter. Applies the Impersonate-User, -Group, -Uid and -Extra-* headers if the
// authenticated user is authorized to impersonate the target.
import type { IncomingHttpHeaders } from 'node:http';
import { badRequest } from '../../apimachinery/api-error.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { extraFromHeaders, decodeHeaderValues } from '../../auth/authentication/request-header.ts';
import { authorizeImpersonation } from '../../auth/authorization/impersonation.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { authorizationAttributes } from './authorize.ts';

const headerPrefix = 'impersonate-';
const userHeader = 'impersonate-user';
const groupHeader = 'impersonate-group';
const uidHeader = 'impersonate-uid';
const extraPrefix = 'impersonate-extra-';

/** `allowConstrained` enables constrained impersonation, which is granted per action. */
export const impersonate =
  (authorizer: Authorizer, allowConstrained: boolean): Filter =>
  (context) =>
    mentionsImpersonation(context.request.headers)
      ? applyImpersonation(authorizer, allowConstrained, context)
      : undefined;

/**
 * A fast check. Few requests impersonate, and parsing the headers costs more than all other filters
 * together.
 */
function mentionsImpersonation(headers: IncomingHttpHeaders): boolean {
  for (const name in headers) if (name.startsWith(headerPrefix)) return true;
  return false;
}

async function applyImpersonation(
  authorizer: Authorizer,
  allowConstrained: boolean,
  context: RequestContext,
): Promise<void> {
  const target = readTarget(context.request.headersDistinct);
  if (target === undefined) return;
  const impersonator = context.user;
  context.user = await authorizeImpersonation(
    authorizer,
    authorizationAttributes(context),
    target,
    allowConstrained,
  );
  context.impersonator = impersonator;
}

/**
 * `distinct` has repeated headers separately, in the order sent. For user and UID, the first value
 * wins.
 */
function readTarget(distinct: NodeJS.Dict<string[]>): UserInfo | undefined {
  const [name = ''] = decodeHeaderValues(distinct[userHeader]);
  const groups = decodeHeaderValues(distinct[groupHeader]);
  const [uid = ''] = decodeHeaderValues(distinct[uidHeader]);
  const extra = extraFromHeaders(distinct, [extraPrefix]);
  if (name !== '') return { name, uid, groups, extra };
  if (groups.length > 0 || uid !== '' || Object.keys(extra).length > 0) {
    const formatted = `&user.DefaultInfo{Name:"", UID:${JSON.stringify(uid)}, Groups:${goStrings(groups)}, Extra:${goExtra(extra)}}`;
    throw badRequest(`requested ${formatted} without impersonating a user name`);
  }
  return undefined;
}

/** Formats a string slice like Go's %#v. */
const goStrings = (values: readonly string[]): string =>
  values.length === 0
    ? '[]string(nil)'
    : `[]string{${values.map((value) => JSON.stringify(value)).join(', ')}}`;

function goExtra(extra: UserInfo['extra']): string {
  const entries = Object.entries(extra).sort(([a], [b]) => (a < b ? -1 : 1));
  const formatted = entries.map(([key, values]) => `${JSON.stringify(key)}:${goStrings(values)}`);
  return entries.length === 0
    ? 'map[string][]string(nil)'
    : `map[string][]string{${formatted.join(', ')}}`;
}
