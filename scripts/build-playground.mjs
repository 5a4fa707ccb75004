// Builds dist/site/index.html, the whole playground in one file. Set PAGE_PLAIN to skip
// minification when debugging the page.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { build, stop } from 'esbuild';
import { nodeStandIns } from './node-stand-ins.mjs';
import { bundledPackages, formatPackageLicenses } from './build-licenses.mjs';
import { fromRoot, root } from './project.mjs';

const output = 'dist/site/index.html';

/** `node scripts/build-site.mjs` builds the manual first, so that the page can link to it. */
const hasManual = existsSync(fromRoot('dist/site/manual'));

/** The data files that the server and the client read. */
const packageFiles = [
  'package.json',
  'schemas/kubernetes-types.json',
  'schemas/protobuf.json',
  'schemas/resources.json',
  'manifests/bootstrap/rbac.json',
  'dist/bundle/field-texts.json',
  'dist/bundle/type-checks.txt',
  'dist/bundle/input-checks.txt',
];

/** @param {string} path */
const read = (path) => readFileSync(fromRoot(path), 'utf8');

/**
 * @param {string} entryPoint
 * @param {'esm' | 'iife'} format A page that is opened from disk cannot start a module worker.
 */
async function bundle(entryPoint, format) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [entryPoint],
    outdir: 'dist/site',
    bundle: true,
    write: false,
    metafile: true,
    format,
    target: 'es2022',
    minify: process.env['PAGE_PLAIN'] === undefined,
    legalComments: 'none',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    define: { global: 'globalThis', 'import.meta.url': '""', HAS_MANUAL: String(hasManual) },
    inject: ['playground/node/globals.ts'],
    plugins: [nodeStandIns],
    logLevel: 'warning',
  });
  return { text: outputFiles.map(({ text }) => text).join(''), metafile };
}

/** Inside a script element, these would end it or change how its end is found. JSON has this escape too. */
const escapeScript = (/** @type {string} */ code) => code.replace(/<(?=!--|\/script)/gi, '\\u003c');

const escapeText = (/** @type {string} */ text) =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

async function buildPage() {
  const [worker, page, style] = await Promise.all([
    bundle('playground/cluster/worker-main.ts', 'iife'),
    bundle('playground/page/main.ts', 'esm'),
    bundle('playground/page/playground.css', 'esm'),
  ]);
  const assets = JSON.stringify({
    workerScript: worker.text,
    packageFiles: Object.fromEntries(packageFiles.map((path) => [path, read(path)])),
  });
  const script = escapeScript(page.text);
  const licenses = formatPackageLicenses(bundledPackages([worker.metafile, page.metafile]));
  /** @type {Record<string, string>} */
  const parts = {
    scriptHash: createHash('sha256').update(script).digest('base64'),
    style: `<style>${style.text}</style>`,
    assets: `<script id="assets" type="application/json">${escapeScript(assets)}</script>`,
    script: `<script type="module">${script}</script>`,
    licenses: escapeText([read('NOTICE'), read('LICENSE'), ...licenses].join('\n')),
  };
  return read('playground/page/index.html').replace(
    /<!-- (\w+) -->|\{(\w+)\}/g,
    (marker, /** @type {string | undefined} */ element, /** @type {string} */ value) =>
      parts[element ?? value] ?? marker,
  );
}

try {
  const html = await buildPage();
  mkdirSync(fromRoot('dist/site'), { recursive: true });
  // A failed build must not leave half a page. The workers of a test run can build at the same time.
  const temporaryFile = fromRoot(`${output}.${process.pid}.new`);
  writeFileSync(temporaryFile, html);
  renameSync(temporaryFile, fromRoot(output));
  console.log(`${output}: ${(gzipSync(html).length / 1e6).toFixed(2)} MB gzipped`);
} catch (error) {
  // esbuild has already printed its errors.
  if (!(error instanceof Error && 'errors' in error)) throw error;
  process.exitCode = 1;
} finally {
  await stop();
}
