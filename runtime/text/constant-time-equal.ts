import { timingSafeEqual } from 'node:crypto';

/** Compares two secrets in a time that reveals only whether their lengths differ. */
export function constantTimeEqual(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.length === right.length && timingSafeEqual(left, right);
}
