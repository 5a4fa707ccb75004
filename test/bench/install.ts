// `node test/bench/install.ts` measures the two ways to begin with frontdesk, for HEAD and for an earlier
// commit, each time with a fresh clone and an empty npm cache. The earlier commit defaults to the
// latest release. It needs bash and an npm registry.
//
//   node test/bench/install.ts [--baseline COMMIT] [--runs COUNT] [start] [git]
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { lastRelease } from '../release/releases.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Each method prepares `directory`, and returns the command that is measured in it. */
const methods = {
  /** Ends when the server is ready. */
  start(commit: string, directory: string) {
    git('clone', '--quiet', '--no-checkout', root, directory);
    git('-C', directory, 'checkout', '--quiet', commit);
    return ['npm', 'start', '--', '--secure-port=0'];
  },
  git(commit: string, directory: string) {
    mkdirSync(directory);
    writeFileSync(join(directory, 'package.json'), '{ "private": true }');
    return ['npm', 'install', '--no-audit', `git+${pathToFileURL(root)}#${commit}`];
  },
};

const git = (...args: string[]) =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();

/** `npm run` puts this clone's programs on the PATH, and describes its project in variables. */
function cleanEnvironment(cache: string) {
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^npm_(?!config_registry)/.test(name),
  );
  const path = process.env.PATH.split(delimiter).filter((entry) => !entry.startsWith(root));
  return { ...Object.fromEntries(inherited), PATH: path.join(delimiter), npm_config_cache: cache };
}

/** Returns the time that a command takes to exit or to serve, and the CPU time of its processes. */
async function time(command: string[], cwd: string, env) {
  // The shell outlives the signal that stops the server, and prints the CPU time of its children.
  const script = 'trap : TERM; "$@" && times';
  const startMs = performance.now();
  const shell = spawn('bash', ['-c', script, 'bash', ...command], {
    cwd,
    env: { ...env, LC_ALL: 'C' },
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const stop = () => process.kill(-shell.pid, 'SIGTERM');
  process.once('SIGINT', stop);
  const closed = once(shell, 'close');
  let readyMs;
  let lastLine = '';
  for await (const line of createInterface({ input: shell.stdout })) {
    lastLine = line;
    if (!line.startsWith('frontdesk is ready')) continue;
    readyMs = performance.now();
    stop();
  }
  const [exitCode] = await closed;
  process.off('SIGINT', stop);
  if (exitCode !== 0) throw new Error(`${command.join(' ')} exited with ${exitCode}`);
  const [userSeconds, systemSeconds] = [...lastLine.matchAll(/(\d+)m([\d.]+)s/g)].map(
    ([, minutes, seconds]) => Number(minutes) * 60 + Number(seconds),
  );
  return {
    'time (s)': ((readyMs ?? performance.now()) - startMs) / 1000,
    'CPU (s)': userSeconds + systemSeconds,
  };
}

function megabytesIn(directory: string): number {
  const sizes = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => lstatSync(join(entry.parentPath, entry.name)).size);
  return sizes.reduce((sum, size) => sum + size, 0) / 1e6;
}

async function measure(method: string, commit: string) {
  const scratch = mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
  try {
    const directory = join(scratch, 'project');
    const cache = join(scratch, 'cache');
    const command = methods[method](commit, directory);
    return {
      ...(await time(command, directory, cleanEnvironment(cache))),
      // The cache has every archive and all package metadata that npm downloaded.
      'npm cache (MB)': megabytesIn(join(cache, '_cacache/content-v2')),
      'node_modules (MB)': megabytesIn(join(directory, 'node_modules')),
    };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

const medianOf = (samples, metric: string) =>
  samples.map((sample) => sample[metric]).sort((a, b) => a - b)[Math.floor(samples.length / 2)];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string', default: lastRelease },
    runs: { type: 'string', default: '3' },
  },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive integer');
const unknown = positionals.find((name) => !Object.hasOwn(methods, name));
if (unknown !== undefined) throw new Error(`unknown method ${unknown}: use start or git`);
const baselineCommit = git('rev-parse', '--verify', `${values.baseline}^{commit}`);
const headCommit = git('rev-parse', 'HEAD');

for (const method of positionals.length > 0 ? positionals : Object.keys(methods)) {
  const baselineSamples = [];
  const headSamples = [];
  // The commits alternate, so that a change in the load or the network affects both.
  for (let run = 0; run < runs; run++) {
    baselineSamples.push(await measure(method, baselineCommit));
    headSamples.push(await measure(method, headCommit));
  }
  const rows = Object.keys(headSamples[0]).map((metric) => {
    const baseline = medianOf(baselineSamples, metric);
    const head = medianOf(headSamples, metric);
    const row = {
      baseline: Number(baseline.toFixed(1)),
      HEAD: Number(head.toFixed(1)),
      ratio: Number((head / baseline).toFixed(2)),
    };
    return [metric, row];
  });
  console.log(`${method}: median of ${runs}, load average ${loadavg()[0].toFixed(1)}`);
  console.table(Object.fromEntries(rows));
}
