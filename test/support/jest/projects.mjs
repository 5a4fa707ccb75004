// Assigns each test file to a Jest project. The first rule that applies decides:
//
//   long          The file is named *.long.test.ts.
//   smoke         The file is test/e2e/smoke.test.ts.
//   e2e           The file is in test/e2e/, can start a process, or is a slow integration test.
//   integration   The file can start a server or open a socket.
//   unit          All other files.
//
// A file's direct and indirect imports show whether it can start a server or a process.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fromRoot } from '../../../scripts/project.mjs';

const processModules = /^node:child_process$|^playwright-core$/;
const serverModules =
  /^node:(net|tls|https?|http2)$|^@grpc\/|^checkers\/(index|live\/checked-cluster)\.ts$|^cluster\/(index|testing\/index|server\/server)\.ts$|^store\/start-store\.ts$/;

/**
 * The tests with servers in these directories would take `npm test` beyond three minutes. Most of
 * them wait for rollouts, elections or timeouts, or run many commands.
 */
const slowDirectories = [
  'test/apiserver/auth/authentication/oidc/',
  'test/apiserver/releases/',
  'test/checkers/try/',
  'test/checkers/validate/charts/',
  'test/checkers/validate/deployed/',
  'test/cli/',
  'test/cluster/test-controls/',
  'test/console/',
  'test/controllers/',
  'test/simulation/',
  'test/store/member/',
];

/** Returns the test files of each project, relative to the repository root. */
export function groupTestFiles() {
  const projects = { unit: [], integration: [], smoke: [], e2e: [], long: [] };
  for (const name of readdirSync(fromRoot('test'), { recursive: true })) {
    const file = `test/${name.replaceAll('\\', '/')}`;
    if (file.endsWith('.test.ts')) projects[projectOf(file)].push(file);
  }
  return projects;
}

function projectOf(file) {
  if (file.endsWith('.long.test.ts')) return 'long';
  if (file === 'test/e2e/smoke.test.ts') return 'smoke';
  if (file.startsWith('test/e2e/')) return 'e2e';
  const modules = new Set([file]);
  for (const module of modules) {
    if (module.startsWith('test/')) for (const imported of importsOf(module)) modules.add(imported);
  }
  const imports = (pattern) => [...modules].some((module) => pattern.test(module));
  if (imports(processModules)) return 'e2e';
  if (!imports(serverModules)) return 'unit';
  return slowDirectories.some((directory) => file.startsWith(directory)) ? 'e2e' : 'integration';
}

const importsByFile = new Map();

/** Returns package names and repository paths. Type imports are left out. */
function importsOf(file) {
  if (!importsByFile.has(file)) {
    const text = existsSync(fromRoot(file)) ? readFileSync(fromRoot(file), 'utf8') : '';
    const modules = [
      ...text.matchAll(/^(?:import|export) (?!type )[\w\s,*{}]+ from '(.+)';$/gm),
    ].map(([, name]) =>
      name.startsWith('.') ? posix.join(file, '..', name.replace(/\.js$/, '.ts')) : name,
    );
    importsByFile.set(file, modules);
  }
  return importsByFile.get(file);
}
