// Connects the auth API in store/auth to this member's Raft log and state machine.
import { randomInt } from 'node:crypto';
import { MemberAuth } from '../auth/admin.ts';
import { defaultBcryptCost, checkBcryptCost } from '../auth/passwords.ts';
import { parseTokenOption } from '../auth/token-option.ts';
import type { AuthAdmin } from '../member-api.ts';
import type { BaseMemberDeps } from './member-deps.ts';

/** @throws Error if an auth option or a key file is invalid. */
export function openAuth(deps: BaseMemberDeps): AuthAdmin {
  const { machine, replica, proposer, clock, options } = deps;
  return new MemberAuth({
    auth: () => machine.auth,
    propose: (command) => proposer.write(command, 'auth'),
    confirmRead: () => replica.confirmRead(),
    appliedIndex: () => machine.appliedIndex,
    tokens: parseTokenOption(options.authToken),
    bcryptCost: checkBcryptCost(options.bcryptCost ?? defaultBcryptCost),
    clock,
    randomBelow: (bound) => randomInt(bound),
  });
}
