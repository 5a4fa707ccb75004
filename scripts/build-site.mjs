// Builds dist/site/manual, the manual as a website. site/README.md describes it.
import { installPackagesOf } from './install.mjs';
import { runStep } from './run-step.mjs';

await installPackagesOf('site');
const vitepress = 'site/node_modules/vitepress/bin/vitepress.js';
runStep('building the manual', [process.execPath, vitepress, 'build', 'site']);
console.log('Built dist/site/manual. site/README.md says how to view it.');
