// Runs the commands of a page in one bash session, the way a reader would type them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { freePorts } from '../support/network/free-ports.ts';
import { findProgram, Kubectl } from '../support/programs/kubectl.ts';
import { program } from '../support/program.ts';
import { blocksOf, isCommandBlock, root } from './pages.ts';

export const pageTimeoutMs = 240_000;

/** The ports that pages use. Each is replaced by a free port, so that tests can run in parallel. */
const documentedPorts = [2379, 2380, 2381, 2382, 2383, 6443, 6451, 6452, 6453, 12379, 12380];

/** Removes what differs between runs or kubectl versions: ages, revisions, widths and namespaces. */
const normalize = (output: string): string =>
  output
    .trimEnd()
    .replace(/\b(\d+m)?\d+s( +\d+)?$/gm, 'AGE')
    .replace(/revision \d+/g, 'revision')
    .replace(/ from \S+ namespace$/gm, '')
    .replace(/ {2,}/g, ' ');

/** Creates a temporary directory in which `import 'frontdesk'` resolves to this repository. */
export async function createProject(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-docs-'));
  await mkdir(join(directory, 'node_modules'));
  await symlink(root, join(directory, 'node_modules/frontdesk'), 'junction');
  return directory;
}

/** @param shellCommand Starts bash, perhaps through another program such as `unshare`. */
export async function runScript(
  script: string,
  directory: string,
  shellCommand: readonly [string, ...string[]] = ['bash'],
): Promise<void> {
  const free = await freePorts(documentedPorts.length);
  const withFreePorts = (text: string): string =>
    text.replace(/(?<=127\.0\.0\.\d+:|\$ip:|port=)\d+/gi, (port) =>
      String(free[documentedPorts.indexOf(Number(port))] ?? port),
    );
  const defaults = `export FRONTDESK_SECURE_PORT=6443 ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380
    export ETCD_{LISTEN,ADVERTISE}_CLIENT_URLS=http://127.0.0.1:2379`;
  const functions = await readFile(join(root, 'test/docs/shell.sh'), 'utf8');
  await writeFile(join(directory, '.script'), withFreePorts(`${functions}${defaults}\n${script}`));

  const shell = spawn(shellCommand[0], [...shellCommand.slice(1), '.script'], {
    cwd: directory,
    // A process group lets the timeout stop the shell together with its servers.
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      PATH: [process.env['PATH'], dirname(await findProgram('helm'))].join(delimiter),
      HOME: directory,
      TMPDIR: directory,
      STATE: directory,
      PROGRAM: program,
      KUBECTL: (await Kubectl.newest('', directory)).path,
    },
  });
  let output = '';
  for (const stream of [shell.stdout, shell.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const timeout = AbortSignal.timeout(pageTimeoutMs - 10_000);
  timeout.onabort = () => {
    if (shell.pid !== undefined) process.kill(-shell.pid, 'SIGKILL');
  };
  await once(shell, 'close');
  timeout.onabort = null;
  if (shell.exitCode === 0) return;
  const outcome = timeout.aborted ? 'timed out' : 'failed';
  throw new Error(`the page's commands ${outcome}:\n${output.slice(-4000)}`);
}

/** Returns the script for one `$` line and its output, and adds that output to `expected`. */
function toScript(step: string, expected: { command: string; output: string }[]): string {
  const [command = '', ...lines] = step.trimEnd().split('\n');
  const file = `"$STATE"/.output-${expected.length}`;
  if (/^frontdesk watch /.test(command)) {
    expected.push({ command, output: normalize(lines.join('\n')) });
    // The reader ends a watch with Ctrl-C, unless it runs in the background.
    const args = command.replace(/^frontdesk | &$/g, '');
    const end = command.endsWith('&') ? '' : '; kill $!';
    return `node "$PROGRAM" ${args} > ${file} 2>&1 & wait_for_lines ${file} ${lines.length}${end}`;
  }
  // A watch in the background prints its events after the output of the command that causes them.
  const watchIndex = expected.findLastIndex((it) => it.command.endsWith('&'));
  const events = watchIndex === -1 ? [] : lines.filter((line) => /^(MODIFIED|DELETED) /.test(line));
  const own = lines.filter((line) => !events.includes(line));
  expected.push({ command, output: normalize(own.join('\n')) });
  // A console block can show an error, so only its output is checked.
  const script = `{ ${command}\n} > ${file} 2>&1 || true`;
  if (events.length === 0) return script;
  const watch = expected[watchIndex];
  watch.output += `\n${normalize(events.join('\n'))}`;
  return `${script}\nwait_for_lines "$STATE"/.output-${watchIndex} ${watch.output.split('\n').length}`;
}

/** Fails if a command of the page fails, or if it prints something else than the page shows. */
export async function runPage(path: string): Promise<void> {
  const directory = await createProject();
  try {
    for (const name of ['manifests', 'dist'])
      await symlink(join(root, name), join(directory, name));
    const script: string[] = [];
    const expected: { command: string; output: string }[] = [];
    for (const block of blocksOf(path)) {
      const { language, marker, code } = block;
      if (marker.startsWith('file=')) await writeFile(join(directory, marker.slice(5)), code);
      if (!isCommandBlock(block)) continue;
      if (language === 'sh') {
        script.push(code);
        continue;
      }
      for (const step of code.split(/^\$ /m).slice(1)) script.push(toScript(step, expected));
    }
    expect(script).not.toEqual([]);
    await runScript(script.join('\n'), directory);
    for (const [index, step] of expected.entries()) {
      const output = await readFile(join(directory, `.output-${index}`), 'utf8');
      expect({ ...step, output: normalize(output) }).toEqual(step);
    }
  } finally {
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
