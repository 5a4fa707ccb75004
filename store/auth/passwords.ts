// Hashes and verifies passwords with bcrypt. bcryptjs yields to the event loop while it works. A
// login at cost 10 takes about 50 ms of CPU time.
import { compare, genSalt, hash } from 'bcryptjs';
import { StoreError } from '../errors.js';

export const bcryptCostDefault = 10;
const costMin = 4;
const costMax = 31;
/** bcrypt ignores any bytes beyond this length. */
const passwordBytesMax = 72;

/** @throws RangeError unless the cost is an integer from 4 to 31. */
export function checkBcryptCost(cost: number): number {
  if (!Number.isInteger(cost) || cost < costMin || cost > costMax)
    throw new RangeError(`the bcrypt cost must be ${costMin} to ${costMax}`);
  return cost;
}

/** @throws StoreError 'password-too-long'. */
export async function hashPassword(password: string, cost: number): Promise<Uint8Array> {
  if (Buffer.byteLength(password) > passwordBytesMax) throw new StoreError('password-too-long');
  return Buffer.from(await hash(password, await genSalt(cost)));
}

/**
 * Also returns false if `hashed` is not a bcrypt hash, as for a user whose password was removed.
 */
export async function isPassword(password: string, hashed: Uint8Array): Promise<boolean> {
  const text = Buffer.from(hashed).toString('latin1');
  return isBcryptHash(hashed) && (await compare(password, text));
}

export function isBcryptHash(hashed: Uint8Array): boolean {
  return /^\$2[aby]?\$\d\d\$[./A-Za-z0-9]{53}$/.test(Buffer.from(hashed).toString('latin1'));
}
