// Builds the console's web page: one script, one style sheet and one HTML document, and the script of
// report files. Set PAGE_PLAIN to skip minification when debugging the page.
import { copyFileSync } from 'node:fs';
import { writeBundle } from './esbuild.mjs';
import { fromRoot } from './project.mjs';

const source = 'console/ui';
const outdir = 'dist/bundle/frontdesk/console';

export function buildConsole() {
  const metafile = writeBundle({
    entryPoints: [
      { in: `${source}/main.tsx`, out: 'page' },
      { in: `${source}/report/main.tsx`, out: 'report' },
      { in: `${source}/page.css`, out: 'page' },
    ],
    outdir,
    minify: process.env['PAGE_PLAIN'] === undefined,
    format: 'esm',
    target: 'es2022',
    jsx: 'automatic',
    jsxImportSource: 'preact',
  });
  copyFileSync(fromRoot(source, 'index.html'), fromRoot(outdir, 'index.html'));
  return metafile;
}
