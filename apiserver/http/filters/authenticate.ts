// The authentication filter. Identifies the user or rejects the request with 401. Requests without
// credentials become system:anonymous where the configuration allows it.
import { unauthorized } from '../../apimachinery/api-error.js';
import type { Authenticator, Identity } from '../../auth/authentication/authenticator.js';
import { isPublicPath } from '../../auth/authorization/authorizer.js';
import { anonymous } from '../../apimachinery/user-info.js';
import { warningHeader } from '../response/warning.js';
import type { Call, Stage } from '../request-context.js';

/** A set allows anonymous requests for exactly those paths. */
export type AnonymousMode = 'public-paths' | 'all' | 'none' | ReadonlySet<string>;

export const authenticate =
  (authenticator: Authenticator, mode: AnonymousMode): Stage =>
  (call) => {
    const identity = authenticator.identify(call.socket, call.request);
    if (!(identity instanceof Promise)) {
      admit(call, identity, mode);
      return;
    }
    return identity.then((found) => {
      admit(call, found, mode);
    });
  };

function admit(call: Call, identity: Identity, mode: AnonymousMode): void {
  if (identity.type === 'user') {
    call.user = identity.user;
    call.tokenNotes = identity.notes;
    for (const text of identity.notes?.warnings ?? []) warn(call, text);
    return;
  }
  if (hasLostToken(call)) warn(call, lostToken);
  if (identity.type === 'refused' || !isLetIn(call, mode)) throw unauthorized();
  call.user = anonymous;
}

function warn({ warnings }: Call, text: string): void {
  const header = warningHeader(text, warnings);
  if (header !== undefined) warnings.push(header);
}

/** As in kube-apiserver, a token after two spaces is ignored. */
const hasLostToken = ({ request: { headers } }: Call): boolean =>
  /^\s*bearer  /i.test(headers.authorization ?? '');
const lostToken =
  'the provided Authorization header contains extra space before the bearer token, and is ignored';

function isLetIn({ info }: Call, mode: AnonymousMode): boolean {
  if (typeof mode === 'object') return mode.has(info.path);
  return (
    mode === 'all' || (mode === 'public-paths' && info.type === 'path' && isPublicPath(info.path))
  );
}
