// Warns at startup about users in --token-auth-file that have no RBAC binding, and suggests a fix.
// Before RBAC was implemented, these users had full access.
import { nodeOf } from '../../auth/authorization/node/identity.js';
import type { Rbac } from '../../auth/authorization/rbac/rbac-authorizer.js';
import type { Config } from '../../flags/config.js';
import { shellWord } from '../../apimachinery/shell-quote.js';
import type { Ground } from '../server-context.js';

const shownMax = 10;

/** Skips the check if other authorizers may grant access. Nodes need no role binding. */
export async function tellPowerless(
  { authorization: { modes } }: Config,
  { credentials, log }: Pick<Ground, 'credentials' | 'log'>,
  rbac: Rbac,
): Promise<void> {
  if (modes.length === 0 || modes.some((mode) => mode !== 'RBAC' && mode !== 'Node')) return;
  const known = credentials.tokens.flatMap(({ users }) => users);
  const users = await rbac.powerless(known.filter((user) => nodeOf(user) === undefined));
  const names = [...new Set(users.map(({ name }) => name))];
  if (names.length === 0) return;
  const first = names.slice(0, shownMax);
  const subjects = first.map((name) => `--user=${shellWord(name)}`).join(' ');
  const command = `kubectl create clusterrolebinding token-users --clusterrole=edit ${subjects}`;
  if (names.length > first.length) first.push(`${names.length - first.length} more`);
  log('users of --token-auth-file have no role', { users: first.join(', '), command });
}
