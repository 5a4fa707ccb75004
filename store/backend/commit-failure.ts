import { AddressSpaceError } from './address-space.js';

/** Explains a failed commit. LMDB reports a partial write to a full disk as an I/O error. */
export function commitFailure(cause: unknown): Error {
  if (cause instanceof AddressSpaceError) return cause;
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new Error(`a commit failed: ${reason}. Is the disk full, or broken?`, { cause });
}
