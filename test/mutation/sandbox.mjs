import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fromRoot, root, sourceDirectories } from '../../scripts/project.mjs';
import { connectSwitches } from './instrument.mjs';

/** @typedef {{ path: string, switchCount: number }} Sandbox */

const copiedNames = [...sourceDirectories, 'index.ts', 'dist', 'test', 'scripts', 'package.json'];

/**
 * Copies the source with the mutants in it, so that the clone can be edited during a run. The copy
 * is deleted when the process exits.
 *
 * @param {import('./instrument.mjs').SourceFile[]} files
 * @param {Set<number>} ids
 * @param {number} switchCount
 * @returns {Sandbox}
 */
export function createSandbox(files, ids, switchCount) {
  // The tests' data directories are in the copy, and an fsync on tmpfs takes no time.
  const parent = process.env.TMPDIR ?? (existsSync('/dev/shm') ? '/dev/shm' : tmpdir());
  const sandbox = mkdtempSync(join(parent, 'mutation-'));
  process.on('exit', () => rmSync(sandbox, { recursive: true, force: true, maxRetries: 5 }));

  const filter = (path) => !path.endsWith('.js.map');
  for (const name of readdirSync(root)) {
    const copy = join(sandbox, name);
    if (copiedNames.includes(name)) cpSync(fromRoot(name), copy, { recursive: true, filter });
    else if (name !== '.git') symlinkSync(fromRoot(name), copy);
  }
  for (const { name, content } of files) {
    const copy = join(sandbox, name);
    // A write through a link would change the clone.
    assert(
      realpathSync(copy) !== realpathSync(fromRoot(name)),
      `${name} is not in the package's source`,
    );
    writeFileSync(copy, connectSwitches(content, ids));
  }
  return { path: sandbox, switchCount };
}
