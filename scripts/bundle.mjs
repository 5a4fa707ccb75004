// Builds dist/bundle, the program and library that the package ships. Loading a few bundled files
// takes less than half the startup time of loading the modules one by one.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { buildCommonJs } from './build-cjs.mjs';
import { buildClient } from './build-client.mjs';
import { buildConsole } from './build-console.mjs';
import { buildFieldDescriptions, descriptionPackages } from './build-field-descriptions.mjs';
import { buildLicenses } from './build-licenses.mjs';
import { buildValidators } from './build-validators.mjs';
import { nodeOptions, requireBanner, writeBundle } from './esbuild.mjs';
import { entryPoints, fromRoot } from './project.mjs';

// A package must contain only the files of this build. Other builds delete nothing, because a
// running server may still read the files.
if (process.argv.includes('--clean')) {
  rmSync(fromRoot('dist/bundle'), { recursive: true, force: true });
}

// A worker is started for each large YAML body. It shares no chunk with the program, so that it
// loads as little as possible.
const yamlWorker = writeBundle({
  ...nodeOptions,
  entryPoints: { 'yaml-thread': 'apiserver/rest/yaml-worker.ts' },
  outdir: 'dist/bundle',
  format: 'esm',
});

// The first programs in a controller's sandbox and in a run's Pod network. The standalone executable
// can only require() them.
writeBundle({
  ...nodeOptions,
  entryPoints: {
    'sandbox-main': 'checkers/test-controller/pod/sandbox-main.ts',
    'network-main': 'checkers/test-controller/programs/network-main.ts',
  },
  outdir: 'dist/bundle',
  outExtension: { '.js': '.cjs' },
  format: 'cjs',
});

const consoleBundles = buildConsole();
buildFieldDescriptions();
writeFileSync(fromRoot('dist/bundle/commit.txt'), describeCommit());
await buildValidators();

// The unbundled source reads the files above, and needs nothing else from dist/bundle.
if (!process.argv.includes('--assets-only')) {
  const esModules = writeBundle({
    ...nodeOptions,
    // build-cjs.mjs explains this entry point.
    entryPoints: { 'store-module': entryPoints.store },
    outdir: 'dist/bundle/frontdesk',
    splitting: true,
    format: 'esm',
    banner: { js: requireBanner },
  });

  // The README adds this directory to PATH.
  mkdirSync(fromRoot('dist/bin'), { recursive: true });
  const launcher = '#!/bin/sh\nexec node "${0%/*}/../bundle/commonjs/main.js" "$@"\n';
  writeFileSync(fromRoot('dist/bin/frontdesk'), launcher, { mode: 0o755 });
  const batchFile = '@node "%~dp0..\\bundle\\commonjs\\main.js" %*\r\n';
  writeFileSync(fromRoot('dist/bin/frontdesk.cmd'), batchFile);

  buildLicenses(
    [esModules, yamlWorker, ...buildCommonJs(), ...buildClient(), ...consoleBundles],
    descriptionPackages,
  );
}

/** Names the commit for `frontdesk version`. A copy inside another repository has none. */
function describeCommit() {
  if (!existsSync(fromRoot('.git'))) return 'unknown';
  const args = ['describe', '--always', '--dirty', '--abbrev=8', '--exclude=*'];
  const { status, stdout } = spawnSync('git', args, { cwd: fromRoot(), encoding: 'utf8' });
  return status === 0 ? stdout.trim() : 'unknown';
}
