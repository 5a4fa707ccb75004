// Runs the gate's tests that the changes since a commit can affect:
//
//   node scripts/test-affected.mjs [COMMIT] [JEST_FLAG ...]
//
// The default commit is HEAD. The tests beside the changed files are the most likely to fail, so
// they run first, and the others only if they pass.
import { spawnSync } from 'node:child_process';
import { findAffectedTests } from './affected-tests.mjs';
import { fromRoot, root } from './project.mjs';

const args = process.argv.slice(2);
const [commit = 'HEAD', ...jestFlags] =
  args[0]?.startsWith('-') === true ? ['HEAD', ...args] : args;

if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status !== 0) {
  console.error(`${commit} is not a commit of this repository.`);
  process.exit(2);
}

/**
 * Exits if a test fails.
 *
 * @param {string} heading
 * @param {readonly string[]} files
 */
function runTests(heading, files) {
  const patterns = files.filter((file) => !file.includes('.full.')).map((file) => `/${file}$`);
  if (patterns.length === 0) return;
  console.error(`--- ${heading}`);
  const command = [fromRoot('scripts/test.mjs'), ...patterns, ...jestFlags];
  const { status } = spawnSync(process.execPath, command, { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const { nearby, others } = findAffectedTests(root, commit);
if (nearby.length + others.length === 0) console.error(`No file has changed since ${commit}.`);
runTests('The tests beside the changed files', nearby);
runTests('The other tests that load a changed file', others);
