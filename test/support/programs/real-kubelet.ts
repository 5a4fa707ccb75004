// Runs a real kubelet with containerd and runc. They change the firewall, sysctls and cgroups, so
// they only ever run in new namespaces, under a user that has no privilege on the host.
//
// A test passes a script to `runIsolated`. That script starts an API server, calls
// `startRealKubelet`, and prints its results. When it ends, the kernel kills everything else.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const hostId = 200_000;
const idMap = `0 ${hostId} 65536`;
const searchPath = [process.env['KUBE_BIN_DIR'], process.env['PATH'], '/usr/sbin', '/sbin']
  .filter(Boolean)
  .join(delimiter);

const findProgram = (name) =>
  searchPath
    .split(delimiter)
    .map((dir) => join(dir, name))
    .find((path) => fs.existsSync(path));

/** Returns why this machine cannot run a real kubelet, or undefined. busybox must be static. */
export function whyNoRealKubelet() {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'mapping a range of user IDs needs root on Linux';
  const programs = ['kubelet', 'containerd', 'ctr', 'runc', 'busybox', 'unshare', 'ip', 'tar'];
  const missing = programs.filter((name) => findProgram(name) === undefined);
  if (missing.length > 0) return `not in KUBE_BIN_DIR or PATH: ${missing.join(', ')}`;
  const files = [...programs.map(findProgram), process.execPath, fileURLToPath(import.meta.url)];
  const unreadable = files.filter((path) => !succeedsAsHostUser('test', '-r', path));
  if (unreadable.length > 0) return `not readable by other users: ${unreadable.join(', ')}`;
  if (!succeedsAsHostUser('unshare', '--user', 'true')) return 'user namespaces are disabled';
  return undefined;
}

const succeedsAsHostUser = (program, ...args) =>
  spawnSync(program, args, { uid: hostId, gid: hostId, cwd: '/', env: { PATH: searchPath } })
    .status === 0;

/** The shell is process 1, so it reaps the orphans that containerd's shims leave. */
const setUp = `set -e
ip link set lo up
for dir in /run /var/log /var/lib /opt; do mount -t tmpfs tmpfs $dir; done
mount --make-rshared /
mkdir /run/tmp
"$@"
exit`;

/**
 * Runs a Node.js script in new user, network, mount, PID, UTS and IPC namespaces, and returns its
 * standard output. The script and its imports must be readable by every user.
 */
export async function runIsolated(script: URL, args: string[] = [], timeoutMs = 600_000) {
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
    env: { PATH: searchPath, HOME: '/run/tmp', TMPDIR: '/run/tmp' },
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  try {
    if ((await text(child.stdio[3])) !== '') {
      for (const map of ['uid_map', 'gid_map'])
        fs.writeFileSync(`/proc/${child.pid}/${map}`, idMap);
      child.stdin.write('\n');
    }
    const [stdout, stderr, [code, signal]] = await ended;
    if (code !== 0) throw new Error(`the isolated script ended with ${code ?? signal}: ${stderr}`);
    return stdout;
  } finally {
    child.kill('SIGKILL');
  }
}

export const realNode = { name: 'real-node', ip: '192.0.2.1', port: 10250 };
/** The only image. It has every busybox command in /bin, and runs as root. */
export const busyboxImage = 'example.com/busybox:1';
/** Without a CNI plugin, the Node stays NotReady and runs only Pods with these fields. */
export const realPodFields = { nodeName: realNode.name, hostNetwork: true };

const dir = '/var/lib/real-kubelet';
const socket = '/run/containerd/containerd.sock';
const run = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' });

/**
 * Starts containerd and a kubelet, and resolves when the kubelet is healthy. `config` adds fields to
 * the KubeletConfiguration. By default, the kubelet's own API accepts every request.
 * @throws Error unless the process was started by `runIsolated`.
 */
export async function startRealKubelet(
  kubeconfigPath: string,
  config = {},
  moreFlags: string[] = [],
) {
  if (fs.readFileSync('/proc/self/uid_map', 'utf8').trim().replaceAll(/\s+/g, ' ') !== idMap)
    throw new Error('startRealKubelet must be called by a script that runIsolated started');
  // Standard input closes if the parent dies. Exiting then ends the namespaces.
  process.stdin.on('end', () => process.exit(1));
  process.stdin.resume().unref();
  fs.mkdirSync(dir);
  // A bridge without ports serves as a dummy interface, and more kernels have its driver.
  run('ip', 'link', 'add', 'node0', 'type', 'bridge');
  run('ip', 'address', 'add', `${realNode.ip}/32`, 'dev', 'node0');
  run('ip', 'link', 'set', 'node0', 'up');

  fs.writeFileSync(`${dir}/containerd.toml`, containerdConfig);
  await startDaemon('containerd', [`--config=${dir}/containerd.toml`], () => fs.existsSync(socket));
  run('ctr', '-n', 'k8s.io', 'images', 'import', '--snapshotter', 'native', buildImage());

  const featureGates = { ...config.featureGates, KubeletInUserNamespace: true };
  fs.writeFileSync(
    `${dir}/kubelet.json`,
    JSON.stringify({ ...kubeletConfig, ...config, featureGates }),
  );
  const flags = [
    `--config=${dir}/kubelet.json`,
    `--kubeconfig=${kubeconfigPath}`,
    `--hostname-override=${realNode.name}`,
    `--node-ip=${realNode.ip}`,
    ...moreFlags,
  ];
  const isHealthy = () =>
    fetch('http://127.0.0.1:10248/healthz').then(
      ({ ok }) => ok,
      () => false,
    );
  const readLog = await startDaemon('kubelet', flags, isHealthy);
  return { version: run('kubelet', '--version').trim(), readLog };
}

async function startDaemon(program, args, isReady) {
  const logPath = `/var/log/${program}.log`;
  const log = fs.openSync(logPath, 'w');
  const child = spawn(program, args, { stdio: ['ignore', log, log] });
  child.unref();
  const readLog = () => fs.readFileSync(logPath, 'utf8');
  while (!(await isReady())) {
    if ((child.exitCode ?? child.signalCode) !== null)
      throw new Error(`${program} ended: ${readLog().slice(-4000)}`);
    await sleep(100);
  }
  return readLog;
}

/** Writes an archive in the format of `docker save`, and returns its path. */
function buildImage() {
  const root = `${dir}/rootfs`;
  fs.mkdirSync(`${root}/bin`, { recursive: true });
  fs.mkdirSync(`${root}/tmp`);
  fs.copyFileSync(findProgram('busybox'), `${root}/bin/busybox`);
  for (const name of run('busybox', '--list').trim().split('\n'))
    if (name !== 'busybox') fs.symlinkSync('busybox', `${root}/bin/${name}`);
  run('tar', '-C', root, '-cf', `${dir}/layer.tar`, '.');
  const layer = fs.readFileSync(`${dir}/layer.tar`);
  const image = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    // The command suits a sandbox, and a server that exits cleanly on SIGTERM.
    config: { Env: ['PATH=/bin'], Cmd: ['sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait'] },
    rootfs: {
      type: 'layers',
      diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`],
    },
  };
  const manifest = [{ Config: 'image.json', RepoTags: [busyboxImage], Layers: ['layer.tar'] }];
  fs.writeFileSync(`${dir}/image.json`, JSON.stringify(image));
  fs.writeFileSync(`${dir}/manifest.json`, JSON.stringify(manifest));
  run('tar', '-C', dir, '-cf', `${dir}/image.tar`, 'manifest.json', 'image.json', 'layer.tar');
  return `${dir}/image.tar`;
}

const containerdConfig = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${busyboxImage}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
disable_hugetlb_controller = true
stream_server_address = "127.0.0.1"
[plugins."io.containerd.grpc.v1.cri".containerd]
snapshotter = "native"
[plugins."io.containerd.grpc.v1.cri".cni]
conf_dir = "${dir}/cni"
`;

const kubeletConfig = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  containerRuntimeEndpoint: `unix://${socket}`,
  address: '127.0.0.1',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  makeIPTablesUtilChains: false,
  cgroupsPerQOS: false,
  failSwapOn: false,
  localStorageCapacityIsolation: false,
  enforceNodeAllocatable: [],
  evictionHard: { 'memory.available': '1Mi' },
  imageGCHighThresholdPercent: 100,
  resolvConf: '',
  volumePluginDir: `${dir}/volume-plugins`,
};
