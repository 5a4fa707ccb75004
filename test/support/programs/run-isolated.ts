// A kubelet, containerd and runc change the firewall, sysctls and cgroups. So they only ever run in
// new namespaces, under a user that has no privilege on the host. When the script that
// `runIsolated` has started ends, the kernel kills everything else in them.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

/** The user of the host that is root in the namespaces. */
export const hostId = 200_000;
const idMap = `0 ${hostId} 65536`;
/** The namespaces get an empty tmpfs in place of each. */
const privateDirs = ['/run', '/var/log', '/var/lib', '/opt'];
const binDir = process.env['KUBE_BIN_DIR'] && resolve(process.env['KUBE_BIN_DIR']);
const searchPath = [binDir, process.env['PATH'], '/usr/sbin', '/sbin']
  .filter(Boolean)
  .join(delimiter);

export const findProgram = (name) =>
  searchPath
    .split(delimiter)
    .map((dir) => join(dir, name))
    .find((path) => fs.existsSync(path));

/** Returns why this machine cannot run a real kubelet, or undefined. busybox must be static. */
export function whyNoRealKubelet(morePrograms: string[] = [], moreFiles: string[] = []) {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'mapping a range of user IDs needs root on Linux';
  const programs = ['kubelet', 'containerd', 'ctr', 'runc', 'busybox', 'unshare', 'ip', 'tar'];
  programs.push(...morePrograms);
  const missing = programs.filter((name) => findProgram(name) === undefined);
  if (missing.length > 0) return `not in KUBE_BIN_DIR or PATH: ${missing.join(', ')}`;
  const files = [...programs.map(findProgram), process.execPath, fileURLToPath(import.meta.url)];
  files.push(...moreFiles);
  const unreadable = files.filter((path) => !succeedsAsHostUser('test', '-r', path));
  if (unreadable.length > 0) return `not readable by other users: ${unreadable.join(', ')}`;
  const hidden = files.filter((path) => privateDirs.some((dir) => path.startsWith(`${dir}/`)));
  if (hidden.length > 0) return `in a directory that the namespaces hide: ${hidden.join(', ')}`;
  if (!succeedsAsHostUser('unshare', '--user', 'true')) return 'user namespaces are disabled';
  return undefined;
}

const succeedsAsHostUser = (program, ...args) =>
  spawnSync(program, args, { uid: hostId, gid: hostId, cwd: '/', env: { PATH: searchPath } })
    .status === 0;

/** The shell is process 1, so it reaps the orphans that containerd's shims leave. */
const setUp = `set -e
ip link set lo up
for dir in ${privateDirs.join(' ')}; do mount -t tmpfs tmpfs $dir; done
mount --make-rshared /
mkdir /run/tmp
"$@"
exit`;

/**
 * Runs a Node.js script in new user, network, mount, PID, UTS and IPC namespaces, and returns its
 * standard output. The script and its imports must be readable by every user.
 */
export async function runIsolated(
  script: URL,
  args: string[] = [],
  { timeoutMs = 600_000, printsOutput = false } = {},
) {
  const obstacle = whyNoRealKubelet();
  if (obstacle !== undefined) throw new Error(`cannot run a real kubelet: ${obstacle}`);
  const namespaces = '--net --mount --pid --uts --ipc --fork --kill-child --mount-proc';
  // The shell waits for the ID maps, which only a process outside the namespace can write.
  const enter = `echo >&3; exec 3>&-; read _ && exec unshare ${namespaces} "$@"`;
  const command = ['sh', '-c', setUp, 'sh', process.execPath, fileURLToPath(script), ...args];
  const child = spawn('unshare', ['--user', 'sh', '-c', enter, 'sh', ...command], {
    uid: hostId,
    gid: hostId,
    cwd: '/',
    env: { PATH: searchPath, KUBE_BIN_DIR: binDir, HOME: '/run/tmp', TMPDIR: '/run/tmp' },
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  if (printsOutput) child.stdout.on('data', (chunk) => process.stdout.write(chunk));
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  try {
    if ((await text(child.stdio[3])) !== '') {
      for (const map of ['uid_map', 'gid_map'])
        fs.writeFileSync(`/proc/${child.pid}/${map}`, idMap);
      child.stdin.write('\n');
    }
    const [stdout, stderr, [code, signal]] = await ended;
    if (code !== 0) throw new Error(`the isolated script ended with ${code ?? signal}\n${stderr}`);
    return stdout;
  } finally {
    child.kill('SIGKILL');
  }
}

/**
 * Throws unless `runIsolated` has started this process or an ancestor. The process then exits when
 * its standard input closes, which happens if the parent dies. That ends the namespaces.
 */
export function requireIsolation() {
  if (fs.readFileSync('/proc/self/uid_map', 'utf8').trim().replaceAll(/\s+/g, ' ') !== idMap)
    throw new Error('this script must be started by runIsolated');
  process.stdin.on('end', () => process.exit(1));
  process.stdin.resume().unref();
}
