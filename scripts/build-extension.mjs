// Builds dist/frontdesk.vsix, the extension for VS Code. It contains the language server, which runs
// on the editor's own Node.js.
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundledPackages, formatPackageLicenses } from './build-licenses.mjs';
import { nodeOptions, requireBanner, writeBundle } from './esbuild.mjs';
import { installPackagesOf } from './install.mjs';
import { fromRoot, readManifest, root } from './project.mjs';
import { runStep } from './run-step.mjs';

const source = 'editors/vscode';
const outdir = 'dist/vscode';

/** This is the runtime of the oldest supported VS Code. See editors/README.md. */
const editorOptions = { ...nodeOptions, target: 'node22' };

/** The server reads these at run time, by their paths in the npm package. */
const dataFiles = ['schemas', 'dist/bundle/type-checks.txt', 'dist/bundle/input-checks.txt'];

/** The server loads these with createRequire(), which a bundler does not follow. */
const lazyPackages = ['js-yaml', 're2js', '@peculiar/asn1-csr'];

/**
 * @param {string} name
 * @returns {string[]} The directories of a package and of all that it depends on.
 */
function listPackageTree(name) {
  const directory = `node_modules/${name}`;
  const { dependencies, peerDependencies } = readManifest(directory);
  const needed = Object.keys({ ...dependencies, ...peerDependencies });
  return [directory, ...needed.flatMap(listPackageTree)];
}

/**
 * @param {string} path
 * @param {string} directory Receives the file or the tree under the same path.
 */
function copy(path, directory) {
  cpSync(fromRoot(path), fromRoot(directory, path), {
    recursive: true,
    filter: (file) => !/\.(?:map|[cm]?ts|md)$/.test(file),
  });
}

// vsce has native parts for signing and for credentials, which packing does not need.
await installPackagesOf(source, ['--ignore-scripts']);
const compiler = 'node_modules/typescript/bin/tsc';
runStep("checking the extension's types", [process.execPath, compiler, '--project', source]);
rmSync(fromRoot(outdir), { recursive: true, force: true });

const client = writeBundle({
  ...editorOptions,
  entryPoints: [join(source, 'extension.ts')],
  outfile: join(outdir, 'extension.cjs'),
  external: ['vscode'],
  sourcemap: false,
});
const server = writeBundle({
  ...editorOptions,
  stdin: {
    contents: `
      import { lsp } from './cli/lsp/lsp.ts';
      import { ignoreDebugSignal } from './runtime/process/ignore-debug-signal.ts';
      ignoreDebugSignal();
      await lsp(process.argv.slice(2));`,
    resolveDir: root,
  },
  outfile: join(outdir, 'server/lsp.mjs'),
  format: 'esm',
  external: lazyPackages,
  banner: { js: requireBanner },
  sourcemap: false,
});
const packages = [...new Set(lazyPackages.flatMap(listPackageTree))];
for (const path of [...dataFiles, ...packages]) copy(path, join(outdir, 'server'));
for (const path of ['LICENSE', 'NOTICE']) copy(path, outdir);
cpSync(fromRoot(source, 'README.md'), fromRoot(outdir, 'README.md'));
writeFileSync(
  fromRoot(outdir, 'THIRD_PARTY_LICENSES'),
  formatPackageLicenses([...bundledPackages([client, server]), ...packages]).join('\n'),
);
const manifest = { ...readManifest(source), version: readManifest('.').version };
writeFileSync(fromRoot(outdir, 'package.json'), JSON.stringify(manifest, null, 2));

// vsce packs its working directory.
execFileSync(
  process.execPath,
  [
    fromRoot(source, 'node_modules/@vscode/vsce/vsce'),
    'package',
    '--no-dependencies',
    '--allow-missing-repository',
    `--out=${fromRoot('dist/frontdesk.vsix')}`,
  ],
  { cwd: fromRoot(outdir), stdio: 'pipe' },
);
console.log('Built dist/frontdesk.vsix');
