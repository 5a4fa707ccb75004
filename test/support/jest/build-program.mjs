// Like build-bundle.mjs, but without the type declarations, which the smoke test does not need.
import { execFileSync } from 'node:child_process';
import { fromRoot } from '../../../scripts/project.mjs';

export default function buildProgram() {
  execFileSync(process.execPath, [fromRoot('scripts/prepare.mjs'), '--no-types'], {
    stdio: 'inherit',
  });
}
