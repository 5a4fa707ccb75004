// Connects the auth API in store/auth to this member's Raft log and state machine.
import { randomInt } from 'node:crypto';
import { MemberAuth } from '../auth/admin.js';
import { bcryptCostDefault, checkBcryptCost } from '../auth/passwords.js';
import { parseTokenOption } from '../auth/token-option.js';
import type { AuthAdmin } from '../member-api.js';
import type { SharedParts } from './member-deps.js';

/** @throws Error if an auth option or a key file is invalid. */
export function openAuth(parts: SharedParts): AuthAdmin {
  const { machine, replica, writer, clock, options } = parts;
  return new MemberAuth({
    auth: () => machine.auth,
    propose: (command) => writer.write(command, 'auth'),
    confirmRead: () => replica.confirmRead(),
    appliedIndex: () => machine.appliedIndex,
    tokens: parseTokenOption(options.authToken),
    bcryptCost: checkBcryptCost(options.bcryptCost ?? bcryptCostDefault),
    clock,
    randomBelow: (bound) => randomInt(bound),
  });
}
