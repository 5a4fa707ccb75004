// Implements `npm run examples`. Copies each project in docs/examples, installs the packed
// frontdesk and the project's dependencies, and runs its tests. An example whose toolchain is
// missing is reported as skipped. `npm run examples -- jest go` runs only the named examples.
import { exec } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The repository root. This file runs from test/examples in the build directory. */
const root = fileURLToPath(new URL('../../../', import.meta.url));
const defaultStepTimeoutMs = 180_000;

interface Example {
  readonly folder: string;
  /** The required toolchain besides Node.js, and a command that fails if it is missing. */
  readonly needs?: { readonly name: string; readonly probe: string };
  /** Shell commands. `$FRONTDESK` is the path of the package tarball. */
  readonly steps: readonly string[];
  /** A longer timeout for examples that compile for minutes when the Go build cache is cold. */
  readonly stepMaxMs?: number;
}

const install = 'npm install --no-audit --no-fund --prefer-offline "$FRONTDESK"';
const npm = [install, 'npm test'];
const go = { name: 'Go', probe: 'go version' };

const examples: readonly Example[] = [
  { folder: 'node-test', steps: npm },
  { folder: 'jest', steps: npm },
  { folder: 'operator', steps: npm },
  { folder: 'webhooks', needs: { name: 'openssl', probe: 'openssl version' }, steps: npm },
  {
    folder: 'pytest',
    needs: { name: 'Python with venv', probe: 'python3 -c "import ensurepip, venv"' },
    steps: [
      'python3 -m venv .venv',
      '.venv/bin/pip install --quiet --requirement=requirements.txt',
      '.venv/bin/pytest',
    ],
  },
  {
    folder: 'java',
    needs: { name: 'Java with Maven', probe: 'javac -version && mvn --version' },
    steps: ['mvn --batch-mode --quiet test'],
  },
  { folder: 'go', needs: go, steps: ['go test ./...'] },
  {
    folder: 'envtest',
    needs: go,
    // Disable vet, which would also analyze all of controller-runtime's dependencies.
    steps: ['KUBEBUILDER_ASSETS=$(frontdesk envtest-assets assets) go test -vet=off ./...'],
    stepMaxMs: 600_000,
  },
];

const workDir = mkdtempSync(join(tmpdir(), 'frontdesk-examples-'));
try {
  const command = join(workDir, 'command');
  mkdirSync(command);
  const environment = {
    ...process.env,
    FRONTDESK: join(workDir, await packTarball()),
    // Provides the `frontdesk` command, which the examples in other languages start.
    PATH: [join(command, 'node_modules', '.bin'), process.env['PATH']].join(delimiter),
  };
  const failure = await run(install, command, environment);
  if (failure !== undefined) throw new Error(failure);
  const named = process.argv.slice(2);
  const queue = examples.filter(({ folder }) => named.length === 0 || named.includes(folder));
  const results: string[] = [];
  // Most examples wait for a registry or use one core, so several run at a time.
  const workers = Array.from({ length: availableParallelism() }, async () => {
    for (let next; (next = queue.shift());) results.push(await runExample(next, environment));
  });
  await Promise.all(workers);
  process.exitCode = results.includes('failed') ? 1 : 0;
} finally {
  rmSync(workDir, { recursive: true, force: true });
}

async function packTarball(): Promise<string> {
  const failure = await run(`npm pack --silent --pack-destination="${workDir}"`, root, process.env);
  if (failure !== undefined) throw new Error(failure);
  const [file] = readdirSync(workDir).filter((name) => name.endsWith('.tgz'));
  if (file === undefined) throw new Error('npm pack left no file');
  return file;
}

async function runExample(
  { folder, needs, steps, stepMaxMs }: Example,
  environment: NodeJS.ProcessEnv,
): Promise<string> {
  const startMs = performance.now();
  if (needs !== undefined && (await run(needs.probe, root, environment)) !== undefined) {
    return report(folder, 'skipped', `${needs.name} is not installed`);
  }
  const copy = join(workDir, folder);
  cpSync(join(root, 'docs/examples', folder), copy, { recursive: true });
  for (const step of steps) {
    const failure = await run(step, copy, environment, stepMaxMs);
    if (failure !== undefined) return report(folder, 'failed', `${step}\n${failure}`);
  }
  return report(folder, 'passed', `${((performance.now() - startMs) / 1000).toFixed(1)} s`);
}

function report(folder: string, result: 'passed' | 'failed' | 'skipped', detail: string): string {
  console.log(`docs/examples/${folder} ${result}: ${detail}`);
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
