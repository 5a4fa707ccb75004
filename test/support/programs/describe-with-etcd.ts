// Registers tests that need a real etcd. Without one, they fail in CI, which installs it. Elsewhere
// they are skipped, and plain-summary.mjs prints installation advice.
import { describe, it } from '@jest/globals';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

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
  if (missing.length === 0) {
    describe(name, register);
  } else if (process.env['CI'] === 'true') {
    describe(name, () => {
      it('needs a real etcd', () => {
        throw new Error(`there is no ${missing.join(' and no ')} in the PATH`);
      });
    });
  } else {
    describe.skip(`NOT RUN, needs a real etcd: ${name}`, register);
  }
}

function isExecutable(dir: string, name: string): boolean {
  try {
    accessSync(join(dir, name), constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
