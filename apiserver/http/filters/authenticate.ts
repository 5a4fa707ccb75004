// The authentication filter. Identifies the user or rejects the request with 401. Requests without
// credentials become system:anonymous where the configuration allows it.
import { unauthorized } from '../../apimachinery/api-error.js';
import type { Authenticator, Identity } from '../../auth/authentication/authenticator.js';
import { isPublicPath } from '../../auth/authorization/authorizer.js';
import { anonymous } from '../../apimachinery/user-info.js';
import { warningHeader } from '../response/util.js';
import type { RequestContext, Filter } from '../request-context.js';

/** A set allows anonymous requests for exactly those paths. */
export type AnonymousMode = 'public-paths' | 'all' | 'none' | ReadonlySet<string>;

export const authenticate =
  (authenticator: Authenticator, mode: AnonymousMode): Filter =>
  (context) => {
    const identity = authenticator.identify(context.socket, context.request);
    if (!(identity instanceof Promise)) {
      applyIdentity(context, identity, mode);
      return;
    }
    return identity.then((resolved) => {
      applyIdentity(context, resolved, mode);
    });
  };

function applyIdentity(context: RequestContext, identity: Identity, mode: AnonymousMode): void {
  if (identity.type === 'user') {
    context.user = identity.user;
    context.authenticationAudit = identity.notes;
    for (const message of identity.notes?.warnings ?? []) warn(context, message);
    return;
  }
  if (hasSpaceBeforeToken(context)) warn(context, extraSpaceWarning);
  if (identity.type === 'refused' || !allowsAnonymous(context, mode)) throw unauthorized();
  context.user = anonymous;
}

function warn({ warnings }: RequestContext, message: string): void {
  const header = warningHeader(message, warnings);
  if (header !== undefined) warnings.push(header);
}

/** As in kube-apiserver, a token after two spaces is ignored. */
const hasSpaceBeforeToken = ({ request: { headers } }: RequestContext): boolean =>
  /^\s*bearer  /i.test(headers.authorization ?? '');
const extraSpaceWarning =
  'the provided Authorization header contains extra space before the bearer token, and is ignored';

function allowsAnonymous({ info }: RequestContext, mode: AnonymousMode): boolean {
  if (typeof mode === 'object') return mode.has(info.path);
  return (
    mode === 'all' || (mode === 'public-paths' && info.type === 'path' && isPublicPath(info.path))
  );
}
