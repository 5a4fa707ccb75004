// Builds the console's web page: its scripts, one style sheet and one HTML document, and the script of
// report files. Set PAGE_PLAIN to skip minification when debugging the page.
import { copyFileSync } from 'node:fs';
import { writeBundle } from './esbuild.mjs';
import { fromRoot } from './project.mjs';

const source = 'console/ui';
const outdir = 'dist/bundle/frontdesk/console';

/** @type {import('esbuild').BuildOptions} */
const browserOptions = {
  outdir,
  minify: process.env['PAGE_PLAIN'] === undefined,
  format: 'esm',
  target: 'es2022',
  jsx: 'automatic',
  jsxImportSource: 'preact',
};

export function buildConsole() {
  const page = writeBundle({
    ...browserOptions,
    entryPoints: [
      { in: `${source}/main.tsx`, out: 'page' },
      { in: `${source}/page.css`, out: 'page' },
    ],
    // The Raft lab becomes lab-dialog.js, and what it shares with the page becomes chunk.js.
    // console/app.ts serves them by these names.
    splitting: true,
    chunkNames: '[name]',
    alias: { 'node:assert/strict': `./${source}/lab/browser-assert.ts` },
  });
  // A report is one file, so its script cannot share a chunk.
  const report = writeBundle({
    ...browserOptions,
    entryPoints: [{ in: `${source}/report/main.tsx`, out: 'report' }],
  });
  copyFileSync(fromRoot(source, 'index.html'), fromRoot(outdir, 'index.html'));
  return [page, report];
}
