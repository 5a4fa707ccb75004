// The smoke test of the installed package. It needs only Node.js, so that it runs on every system.
// Start it in a project that has frontdesk in node_modules, as main.mjs does.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, delimiter, dirname, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';

const isWindows = process.platform === 'win32';
const isWine = process.argv.includes('--wine');
const needsLmdb = { skip: isWine && 'lmdb does not work under Wine 8' };
const needsTaskkill = { skip: isWine && 'the taskkill of Wine 8 has no /t' };

// The space in the name shows whether each path is quoted.
const project = process.cwd();
const directory = mkdtempSync(resolve('smoke test '));
process.chdir(directory);
process.on('exit', () => {
  process.chdir(project);
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});
process.env.PATH = `${resolve('tools')}${delimiter}${process.env.PATH}`;
process.env.XDG_CACHE_HOME = resolve('cache');
// No command may fall back to the user's own cluster.
process.env.KUBECONFIG = resolve('no-kubeconfig');

const require = createRequire(resolve('index.js'));
const packageFile = require.resolve('frontdesk/package.json');
const program = resolve(dirname(packageFile), require(packageFile).bin.frontdesk);

/** Returns the absolute path of the new file. */
function write(path, text, mode = 0o644) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode });
  return resolve(path);
}

/** Puts a program on the PATH that runs a script in a child process, as npm and mvn do. */
function addWrapper(name, script) {
  const command = `"${process.execPath}" "${script}"`;
  if (isWindows) write(`tools/${name}.cmd`, `@${command} %*\r\n`);
  // On Windows, npm also installs this script, for Git's sh.
  write(`tools/${name}`, `#!/bin/sh\n${command} "$@"\nexit $?\n`, 0o755);
  return name;
}

/** The line ends are those of a file that was saved on Windows. */
const configMap = (name, level = 'info') =>
  `apiVersion: v1\r\nkind: ConfigMap\r\nmetadata:\r\n  name: ${name}\r\ndata:\r\n  level: ${level}\r\n`;

/** Runs a command of frontdesk, checks its exit code, and resolves to its output. */
function run(expectedCode, args) {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [program, ...args], (error, stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (code === expectedCode) resolve({ stdout, stderr });
      else reject(new Error(`frontdesk ${args.join(' ')} ended with ${code}\n${stdout}${stderr}`));
    });
  });
}

const frontdesk = async (...args) => (await run(0, args)).stdout;

/** Starts a command that keeps running until it is killed or the test ends. */
function start(test, ...args) {
  const child = spawn(process.execPath, [program, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(child, 'exit');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const kill = async () => {
    child.kill('SIGKILL');
    await exited;
  };
  test.after(kill);
  return { kill, nextLine: async () => (await lines.next()).value ?? assert.fail('it has exited') };
}

async function serve(test, ...flags) {
  const server = start(test, 'serve', '--secure-port=0', '--ready-format=json', ...flags);
  const { kubeconfig } = JSON.parse(await server.nextLine());
  return { kill: server.kill, kubeconfig, flag: `--kubeconfig=${kubeconfig}` };
}

function isRunning(pid) {
  try {
    process.kill(pid, 0);
    // In a container without an init process, a killed orphan stays a zombie.
    return process.platform !== 'linux' || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

const options = { timeout: 300_000 };
const frontdeskWrapper = addWrapper('wrapped-frontdesk', program);

describe('serve', options, () => {
  it('applies a manifest, and reports its change to a watch', async (test) => {
    const { flag } = await serve(test, '--in-memory');
    const apply = (level) =>
      frontdesk('apply', flag, '-f', write('settings.yaml', configMap('settings', level)));
    assert.equal(await apply('info'), 'configmap/settings created\n');
    const watch = start(test, 'watch', flag, 'configmap', 'settings', '--no-headers');
    assert.match(await watch.nextLine(), /^ADDED +settings /);
    assert.equal(await apply('debug'), 'configmap/settings configured\n');
    assert.match(await watch.nextLine(), /^MODIFIED +settings /);
  });

  it('keeps an object after it is killed and restarted', needsLmdb, async (test) => {
    const first = await serve(test, '--data-dir=data');
    await frontdesk('apply', first.flag, '-f', write('kept.yaml', configMap('kept')));
    await first.kill();
    const { flag } = await serve(test, '--data-dir=data');
    const output = '--output=jsonpath={.data.level}';
    assert.equal(await frontdesk('get', flag, 'configmap', 'kept', output), 'info');
  });

  it('keeps a second server and `open` out of its data directory', needsLmdb, async (test) => {
    await serve(test, '--data-dir=locked');
    const second = await run(1, ['serve', '--secure-port=0', '--data-dir=locked']);
    assert.match(second.stderr, /locked is in use by /);
    const opened = await run(1, ['open', 'locked']);
    assert.match(opened.stderr, /locked is in use by a running frontdesk/);
  });
});

describe('the library', options, () => {
  async function startCluster(test) {
    const entry = write('library.mjs', "export * from 'frontdesk';");
    const library = await import(pathToFileURL(entry));
    assert.equal(library.startCluster, require('frontdesk').startCluster);
    const cluster = await library.startCluster();
    test.after(() => cluster.stop());
    return cluster;
  }

  it('starts a cluster, and runs a wrapper script against it', async (test) => {
    const cluster = await startCluster(test);
    // The cmd.exe of Wine 8 removes every percent sign.
    const greeting = isWine ? '"hello" & bye' : '"hello" & %PATH%';
    const literal = `--from-literal=greeting=${greeting}`;
    await cluster.exec(frontdeskWrapper, ['create', 'configmap', 'hello', literal]);
    const name = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default', name: 'hello' };
    assert.deepEqual((await cluster.client().get(name)).data, { greeting });
  });

  it('serves a client whose credentials come from a wrapper script', async (test) => {
    const { url, kubeconfig } = await startCluster(test);
    const field = (name) => new RegExp(`${name}-data: "?([^"\\s]+)`).exec(kubeconfig)[1];
    const pem = (name) => Buffer.from(field(name), 'base64').toString();
    const apiVersion = 'client.authentication.k8s.io/v1beta1';
    const status = { clientCertificateData: pem('certificate'), clientKeyData: pem('key') };
    const credential = JSON.stringify({ apiVersion, kind: 'ExecCredential', status });
    const script = write('login.mjs', `console.log(${JSON.stringify(credential)});`);
    const cluster = { server: url, 'certificate-authority-data': field('authority') };
    const config = {
      'current-context': 'smoke',
      contexts: [{ name: 'smoke', context: { cluster: 'smoke', user: 'smoke' } }],
      clusters: [{ name: 'smoke', cluster }],
      users: [
        { name: 'smoke', user: { exec: { apiVersion, command: addWrapper('login', script) } } },
      ],
    };
    const flag = `--kubeconfig=${write('with-plugin.json', JSON.stringify(config))}`;
    assert.equal(await frontdesk('get', flag, 'ns', 'default', '-o=name'), 'namespace/default\n');
  });
});

describe('try', options, () => {
  const container = {
    name: 'web',
    image: 'web:1',
    envFrom: [{ configMapRef: { name: 'settings' } }],
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: [container] },
  };
  for (const [name, configMapName] of [
    ['correct', 'settings'],
    ['misspelled', 'setings'],
  ]) {
    write(`projects/${name}/config-map.yaml`, configMap(configMapName));
    write(`projects/${name}/pod.json`, JSON.stringify(pod));
  }

  it('finds a Pod that names a missing ConfigMap', async () => {
    const { stdout } = await run(1, ['try', resolve('projects/misspelled'), '-o=json']);
    const { findings } = JSON.parse(stdout);
    assert.deepEqual(
      findings.map(({ rule }) => rule),
      ['missing-configmap'],
    );
  });

  it('checks two projects in parallel', async () => {
    const args = ['try', 'projects/*', '--parallel=2', '-o=json'];
    const { cases } = JSON.parse((await run(1, args)).stdout);
    assert.deepEqual(
      cases.map(({ name, report }) => [basename(name), report.ok]),
      [
        ['correct', true],
        ['misspelled', false],
      ],
    );
  });

  it('passes quoted arguments to the commands of an upgrade', async () => {
    const oldFile = write('old version.yaml', configMap('settings', 'old'));
    const newFile = write('new version.yaml', configMap('settings', 'new'));
    const before = `${frontdeskWrapper} apply -f "${oldFile}"`;
    const command = [frontdeskWrapper, 'apply', '-f', newFile];
    const { stdout, stderr } = await run(0, ['try', '--before', before, '--', ...command]);
    assert.match(stdout + stderr, /settings created[^]*settings configured/);
  });

  it('reports a command that does not exist', async () => {
    const { stderr } = await run(1, ['try', '--', 'no-such-program']);
    assert.match(stderr, /cannot run "no-such-program": command not found/);
  });
});

describe('test-controller', options, () => {
  const script = fileURLToPath(new URL('controller.mjs', import.meta.url));
  const controller = needsTaskkill.skip
    ? [process.execPath, script]
    : [addWrapper('controller', script)];
  write('source map.yaml', configMap('source'));
  const steps = [
    { run: `${frontdeskWrapper} apply -f "source map.yaml"` },
    { wait: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'second' } } },
  ];
  const scenario = write('scenario.yaml', JSON.stringify({ steps }));

  async function sweep(expectedCode, ...args) {
    const replay = '--replay=1/crash/create/secrets/default/first';
    const flags = ['--scenario', scenario, replay, '--parallel=3', '--quiet-period=1s', '-o=json'];
    const { stdout } = await run(expectedCode, ['test-controller', ...flags, ...args]);
    return JSON.parse(stdout);
  }

  it('passes a controller that recovers from a crash', async () => {
    const { result, coverage } = await sweep(0, '--', ...controller);
    assert.equal(result, 'passed');
    assert.match(coverage.checked.join('\n'), /first in step 1: crash/);
    const mentionsBusyTime = coverage.notChecked.some((line) => line.includes('still computing'));
    assert.equal(mentionsBusyTime, process.platform !== 'linux');
  });

  it('finds the object that a controller does not create after a crash', async () => {
    const { findings } = await sweep(1, '--timeout=3s', '--', ...controller, 'trusts-first');
    assert.match(findings[0].differences.join('\n'), /Secret default\/second/);
  });

  it('leaves no controller running that a wrapper script has started', needsTaskkill, () => {
    const pids = readFileSync('controller-pids.txt', 'utf8').trim().split('\n').map(Number);
    assert.deepEqual(pids.filter(isRunning), []);
  });
});
