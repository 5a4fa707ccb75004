// Warns at startup about users in --token-auth-file that have no RBAC binding, and suggests a fix.
// Before RBAC was implemented, these users had full access.
import { nodeNameOfUser } from '../../../apiserver/auth/authorization/node/identity.ts';
import type { RbacAuthorizer } from '../../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import type { Config } from '../../flags/config.ts';
import { shellQuote } from '../../../runtime/shell/shell-quote.ts';
import type { ServerContext } from '../server-context.ts';

const maxListedUsers = 10;

/** Skips the check if other authorizers may grant access. Nodes need no role binding. */
export async function warnAboutUnboundUsers(
  { authorization: { modes } }: Config,
  { credentials, log }: Pick<ServerContext, 'credentials' | 'log'>,
  rbac: RbacAuthorizer,
): Promise<void> {
  if (modes.length === 0 || modes.some((mode) => mode !== 'RBAC' && mode !== 'Node')) return;
  const tokenUsers = credentials.tokens.flatMap(({ users }) => users);
  const users = await rbac.filterUnprivileged(
    tokenUsers.filter((user) => nodeNameOfUser(user) === undefined),
  );
  const names = [...new Set(users.map(({ name }) => name))];
  if (names.length === 0) return;
  const listed = names.slice(0, maxListedUsers);
  const subjects = listed.map((name) => `--user=${shellQuote(name)}`).join(' ');
  const command = `kubectl create clusterrolebinding token-users --clusterrole=edit ${subjects}`;
  if (names.length > listed.length) listed.push(`${names.length - listed.length} more`);
  log('users of --token-auth-file have no role', { users: listed.join(', '), command });
}
