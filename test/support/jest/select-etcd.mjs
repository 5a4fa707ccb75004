// Lets the tests run another release of etcd. The names of the variables do not start with `ETCD`,
// because etcd's programs read those as flags.
import { accessSync, constants, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

const variables = { etcd: 'TEST_ETCD', etcdctl: 'TEST_ETCDCTL', etcdutl: 'TEST_ETCDUTL' };

/**
 * Puts the programs that the variables name first on PATH, so that the commands of the manual use
 * them too. Throws if one cannot be run, because the tests would then pass with another release.
 */
export function selectEtcdPrograms() {
  const selected = Object.entries(variables).filter(([, variable]) => process.env[variable]);
  if (selected.length === 0) return;
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-etcd-bin-'));
  // scripts/test.mjs may have removed the whole temporary directory first.
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  for (const [name, variable] of selected) {
    const path = resolve(process.env[variable]);
    accessSync(path, constants.X_OK);
    symlinkSync(path, join(directory, name));
  }
  process.env.PATH = `${directory}${delimiter}${process.env.PATH}`;
}
