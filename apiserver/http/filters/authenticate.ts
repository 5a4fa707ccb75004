// The authentication filter. Identifies the user or rejects the request with 401. Requests without
// credentials become system:anonymous where the configuration allows it.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import { ApiError, unauthorized } from '../../apimachinery/api-error.ts';
import type { Authenticator } from '../../auth/authentication/authenticator.ts';
import type { Identity } from '../../auth/authentication/x509.ts';
import { isPublicPath } from '../../auth/authorization/authorizer.ts';
import { anonymous, type UserInfo } from '../../apimachinery/user-info.ts';
import { warningHeader } from '../response/util.ts';
import type { RequestContext, Filter } from '../request-context.ts';

/** A set allows anonymous requests for exactly those paths. */
export type AnonymousMode = 'public-paths' | 'all' | 'none' | ReadonlySet<string>;

/** Returns the user of a join token, which is valid for one route and so is no ordinary token. */
export type IdentifyJoiner = (context: RequestContext) => UserInfo | undefined;

export const authenticate =
  (authenticator: Authenticator, mode: AnonymousMode, identifyJoiner?: IdentifyJoiner): Filter =>
  (context) => {
    const joiner = identifyJoiner?.(context);
    const found = joiner
      ? ({ type: 'user', user: joiner } as const)
      : identify(authenticator, context);
    return andThen(found, (identity) => {
      applyIdentity(context, identity, mode);
    });
  };

/**
 * Go's x/net/websocket must send some Origin, and its users give an arbitrary one. A page cannot set
 * the User-Agent of a WebSocket, so client-go's format shows that the client is not a browser.
 */
const clientGoAgent = /^\S+ \(\w+\/\w+\) kubernetes\//;

/**
 * Prevents cross-site WebSocket hijacking. A browser lets any page open a WebSocket with the user's
 * client certificate, or with the cookie that a front proxy checks, but a page must know a token to
 * send it. An http:// origin is not trusted, because a network attacker could forge it. A proxy
 * that adds a bearer token must check the Origin itself.
 */
function identify(
  authenticator: Authenticator,
  { request, response }: RequestContext,
): Identity | Promise<Identity> {
  const { socket } = request;
  const { origin, host = '' } = request.headers;
  if (response.upgrade === undefined || origin === undefined || origin === `https://${host}`)
    return authenticator.identify(socket, request);
  if (clientGoAgent.test(request.headers['user-agent'] ?? ''))
    return authenticator.identify(socket, request);
  const identity = authenticator.identifyByToken(socket, request);
  if (identity !== undefined) return identity;
  const message = `an upgrade request from the Origin ${JSON.stringify(origin)} needs a bearer token`;
  throw new ApiError(403, 'Forbidden', message);
}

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
