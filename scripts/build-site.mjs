// Builds dist/site: the manual as a website, and the playground. site/README.md describes it.
import { installPackagesOf } from './install.mjs';
import { runStep } from './run-step.mjs';

runStep('preparing', [process.execPath, 'scripts/prepare.mjs', '--assets-only', '--playground']);
await installPackagesOf('site');
const vitepress = 'site/node_modules/vitepress/bin/vitepress.js';
runStep('building the manual', [process.execPath, vitepress, 'build', 'site']);
runStep('building the playground', [process.execPath, 'scripts/build-playground.mjs']);
console.log('Built dist/site. site/README.md says how to view it.');
