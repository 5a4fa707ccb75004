// Checks the limit on virtual memory (`ulimit -v`) before LMDB maps its file.
import { readFileSync } from 'node:fs';

export class AddressSpaceError extends Error {}

const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;

/**
 * Throws if the process's address space limit leaves no room to map `bytes` more. LMDB crashes with
 * SIGSEGV when a mapping fails, so the check has to come first. Only Linux reports the limit.
 */
export function requireAddressSpace(path: string, bytes: number): void {
  const limit = readNumber('/proc/self/limits', /^Max address space\s+(\d+)/m);
  if (limit === undefined) return;
  const used = 1024 * (readNumber('/proc/self/status', /^VmSize:\s+(\d+) kB/m) ?? 0);
  if (used + bytes <= limit) return;
  throw new AddressSpaceError(
    `cannot map ${mebibytes(bytes)} for ${path}: the process uses ${mebibytes(used)} of its ` +
      `${mebibytes(limit)} of address space; raise the limit (ulimit -v, or LimitAS in systemd)`,
  );
}

function readNumber(path: string, pattern: RegExp): number | undefined {
  try {
    const digits = pattern.exec(readFileSync(path, 'latin1'))?.[1];
    return digits === undefined ? undefined : Number(digits);
  } catch {
    return undefined;
  }
}
