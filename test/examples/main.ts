// Implements `node test/examples/main.ts`. Copies each project in docs/examples, installs the packed
// frontdesk and the project's dependencies, and runs its tests. An example whose toolchain is
// missing is skipped, but fails in CI. `node test/examples/main.ts jest go` runs only the named examples.
//
// The examples in other languages get the standalone executable or the wheel, and no Node.js.
import { exec } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../', import.meta.url));
const defaultStepTimeoutMs = 180_000;

interface Example {
  readonly folder: string;
  /** The required toolchain besides Node.js, and a command that fails if it is missing. */
  readonly needs?: { readonly name: string; readonly probe: string };
  /** The directory that contains `folder`. Default: docs/examples. */
  readonly parent?: string;
  /** Shell commands. `$FRONTDESK` is the path of the package tarball, and `$WHEEL` of the wheel. */
  readonly steps: readonly string[];
  /** A longer timeout for examples that compile for minutes when the Go build cache is cold. */
  readonly stepMaxMs?: number;
}

const install = 'npm install --no-audit --no-fund "$FRONTDESK"';
const npm = [install, 'npm test'];
const python = { name: 'Python with venv', probe: 'python3 -c "import ensurepip, venv"' };
const pipInstall = (requirements: string): string =>
  `python3 -m venv .venv && .venv/bin/pip install --quiet --no-compile "$WHEEL" -r ${requirements}`;
const go = { name: 'Go', probe: 'go version' };

const examples: readonly Example[] = [
  // The slowest comes first, so that the run does not end with one busy worker.
  {
    folder: 'python',
    parent: '.',
    needs: python,
    steps: [
      pipInstall('tests/requirements.txt'),
      '.venv/bin/ruff check && .venv/bin/ruff format --check && .venv/bin/mypy',
      '.venv/bin/pytest',
      // The plugin is loaded by every pytest in the environment, so it must work with an old one.
      `.venv/bin/pip install --quiet pytest==7.3.2 && .venv/bin/pytest -p no:xdist -p no:anyio tests/test_cluster.py -k reset`,
    ],
    stepMaxMs: 600_000,
  },
  { folder: 'node-test', steps: npm },
  { folder: 'jest', steps: npm },
  { folder: 'operator', steps: npm },
  { folder: 'webhooks', needs: { name: 'openssl', probe: 'openssl version' }, steps: npm },
  { folder: 'pytest', needs: python, steps: [pipInstall('requirements.txt'), '.venv/bin/pytest'] },
  {
    folder: 'java',
    needs: { name: 'Java with Maven', probe: 'javac -version && mvn --version' },
    steps: ['mvn --batch-mode --quiet test'],
  },
  { folder: 'go', needs: go, steps: ['go test ./...'], stepMaxMs: 600_000 },
  {
    folder: 'envtest',
    needs: go,
    // Disable vet, which would also analyze all of controller-runtime's dependencies.
    steps: [
      'KUBEBUILDER_ASSETS=$(frontdesk envtest-assets --embedded-store assets) go test -vet=off ./...',
    ],
    stepMaxMs: 600_000,
  },
];

const usesNode = ({ steps }: Example): boolean => steps === npm;

const workDir = mkdtempSync(join(tmpdir(), 'frontdesk-examples-'));
try {
  const named = process.argv.slice(2);
  const queue = examples.filter(({ folder }) => named.length === 0 || named.includes(folder));
  const withNode = queue.some(usesNode) ? await prepareTarball() : {};
  const withoutNode = queue.every(usesNode) ? {} : await prepareExecutable();
  const results: string[] = [];
  // Most examples wait for a registry or use one core, so several run at a time.
  const workers = Array.from({ length: availableParallelism() }, async () => {
    for (let next; (next = queue.shift());)
      results.push(await runExample(next, usesNode(next) ? withNode : withoutNode));
  });
  await Promise.all(workers);
  process.exitCode = results.includes('failed') ? 1 : 0;
} finally {
  rmSync(workDir, { recursive: true, force: true });
}

async function build(command: string): Promise<void> {
  const failure = await run(command, root, process.env, 600_000);
  if (failure !== undefined) throw new Error(failure);
}

function findFile(directory: string, extension: string): string {
  const file = readdirSync(directory).find((name) => name.endsWith(extension));
  if (file === undefined) throw new Error(`the build left no ${extension} file in ${directory}`);
  return join(directory, file);
}

async function prepareTarball(): Promise<NodeJS.ProcessEnv> {
  await build(`npm pack --silent --pack-destination="${workDir}"`);
  return { ...process.env, FRONTDESK: findFile(workDir, '.tgz') };
}

/** Returns an environment whose PATH has the executable and every other program except Node.js. */
async function prepareExecutable(): Promise<NodeJS.ProcessEnv> {
  const hasPython = (await run(python.probe, root, process.env)) === undefined;
  await build(`npm run --silent ${hasPython ? 'build:wheel' : 'build:executable'}`);
  const bin = join(workDir, 'executable');
  cpSync(join(root, 'dist/executable'), bin, { recursive: true });
  const path = (process.env['PATH'] ?? '').split(delimiter).map((directory, index) => {
    if (!existsSync(join(directory, 'node'))) return directory;
    const links = join(workDir, `path-${index}`);
    mkdirSync(links);
    for (const name of readdirSync(directory))
      if (!/^(node|nodejs|npm|npx)$/.test(name))
        symlinkSync(join(directory, name), join(links, name));
    return links;
  });
  const environment = {
    ...process.env,
    PATH: [bin, ...path].join(delimiter),
    WHEEL: hasPython ? findFile(join(root, 'dist'), '.whl') : '',
  };
  if ((await run('command -v node', root, environment)) === undefined)
    throw new Error('node is still on PATH');
  return environment;
}

async function runExample(
  { folder: name, parent = 'docs/examples', needs, steps, stepMaxMs }: Example,
  environment: NodeJS.ProcessEnv,
): Promise<string> {
  const startMs = performance.now();
  const folder = join(parent, name);
  if (needs !== undefined && (await run(needs.probe, root, environment)) !== undefined) {
    return report(
      folder,
      process.env['CI'] ? 'failed' : 'skipped',
      `${needs.name} is not installed`,
    );
  }
  const copy = join(workDir, name);
  cpSync(join(root, folder), copy, { recursive: true });
  for (const step of steps) {
    const failure = await run(step, copy, environment, stepMaxMs);
    if (failure !== undefined) return report(folder, 'failed', `${step}\n${failure}`);
  }
  return report(folder, 'passed', `${((performance.now() - startMs) / 1000).toFixed(1)} s`);
}

function report(folder: string, result: 'passed' | 'failed' | 'skipped', detail: string): string {
  console.log(`${folder} ${result}: ${detail}`);
  return result;
}

/** Runs a shell command. Returns its output if it fails, and undefined otherwise. */
function run(
  command: string,
  cwd: string,
  env: NodeJS.ProcessEnv,
  timeout = defaultStepTimeoutMs,
): Promise<string | undefined> {
  const options = { cwd, env, timeout, killSignal: 'SIGKILL', maxBuffer: 2 ** 26 } as const;
  return new Promise((resolve) => {
    // The error's message includes stderr.
    const child = exec(command, options, (error, stdout) => {
      resolve(error === null ? undefined : `${error.message}${stdout}`);
    });
    child.stdin?.end();
  });
}
