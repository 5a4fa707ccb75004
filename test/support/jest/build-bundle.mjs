// The global setup of the projects that start the program. Jest calls it only if a test of such a
// project is selected, so other tests do not wait for the bundler.
import { execFileSync } from 'node:child_process';
import { fromRoot } from '../../../scripts/project.mjs';

export default function buildBundle() {
  execFileSync(process.execPath, [fromRoot('scripts/prepare.mjs')], { stdio: 'inherit' });
}
