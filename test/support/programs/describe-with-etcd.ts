// Registers tests that need a real etcd.
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describeNeeding } from '../needing.ts';

/** Returns which of `etcd`, `etcdctl` and `others` are missing from the PATH. */
export function missingEtcdPrograms(others: readonly string[] = []): readonly string[] {
  const dirs = (process.env['PATH'] ?? '').split(delimiter).filter((dir) => dir !== '');
  return ['etcd', 'etcdctl', ...others].filter(
    (name) => !dirs.some((dir) => isExecutable(dir, name)),
  );
}

/** `describe` for tests that need a real etcd, and perhaps other programs. */
export function describeWithEtcd(
  name: string,
  register: () => void,
  others: readonly string[] = [],
): void {
  const missing = missingEtcdPrograms(others);
  const need = `${missing.join(' and ')} on PATH (see CONTRIBUTING.md)`;
  describeNeeding(need, missing.length === 0)(name, register);
}

function isExecutable(dir: string, name: string): boolean {
  try {
    accessSync(join(dir, name), constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
