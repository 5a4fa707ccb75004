// Hashes and verifies passwords with bcrypt. bcryptjs yields to the event loop while it works. A
// login at cost 10 takes about 50 ms of CPU time.
import { compare, genSalt, hash } from 'bcryptjs';
import { StoreError } from '../errors.ts';

export const defaultBcryptCost = 10;
const minCost = 4;
const maxCost = 31;
/** bcrypt ignores any bytes beyond this length. */
const maxPasswordBytes = 72;

/** @throws RangeError unless the cost is an integer from 4 to 31. */
export function checkBcryptCost(cost: number): number {
  if (!Number.isInteger(cost) || cost < minCost || cost > maxCost)
    throw new RangeError(`the bcrypt cost must be ${minCost} to ${maxCost}`);
  return cost;
}

/** @throws StoreError 'password-too-long'. */
export async function hashPassword(password: string, cost: number): Promise<Uint8Array> {
  if (Buffer.byteLength(password) > maxPasswordBytes) throw new StoreError('password-too-long');
  return Buffer.from(await hash(password, await genSalt(cost)));
}

/**
 * Also returns false if `hashed` is not a bcrypt hash, as for a user whose password was removed.
 */
export async function verifyPassword(password: string, hashed: Uint8Array): Promise<boolean> {
  const encoded = Buffer.from(hashed).toString('latin1');
  return isBcryptHash(hashed) && (await compare(password, encoded));
}

export function isBcryptHash(hashed: Uint8Array): boolean {
  return /^\$2[aby]?\$\d\d\$[./A-Za-z0-9]{53}$/.test(Buffer.from(hashed).toString('latin1'));
}
