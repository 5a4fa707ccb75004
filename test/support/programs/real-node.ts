// Starts containerd and a kubelet, with the settings that they need in a user namespace. Only a
// script that has called `requireIsolation` may use this.
import * as fs from 'node:fs';
import { isHealthy, run, startDaemon } from './daemon.ts';

const dir = '/var/lib/real-kubelet';
const socket = '/run/containerd/containerd.sock';
/** The plugins are where Debian's containernetworking-plugins installs them. */
export const cniDirs = { plugins: '/usr/lib/cni', config: '/var/lib/cni-config' };

/**
 * Resolves, when the kubelet is healthy, to a function that returns its log. `config` adds fields
 * to the KubeletConfiguration. By default, the kubelet's own API accepts every request.
 */
export async function startNode({ name, ip, images, kubeconfigPath, config, flags }) {
  fs.mkdirSync(dir);
  fs.writeFileSync(`${dir}/containerd.toml`, containerdConfig(images));
  await startDaemon('containerd', [`--config=${dir}/containerd.toml`], () => fs.existsSync(socket));
  const snapshotter = `--snapshotter=${images.snapshotter}`;
  run('ctr', '--namespace=k8s.io', 'images', 'import', snapshotter, images.archive);

  const featureGates = { ...config.featureGates, KubeletInUserNamespace: true };
  fs.writeFileSync(
    `${dir}/kubelet.json`,
    JSON.stringify({ ...kubeletConfig, ...config, featureGates }),
  );
  const kubeletFlags = [
    `--config=${dir}/kubelet.json`,
    `--kubeconfig=${kubeconfigPath}`,
    `--hostname-override=${name}`,
    `--node-ip=${ip}`,
    ...flags,
  ];
  return startDaemon('kubelet', kubeletFlags, () => isHealthy('http://127.0.0.1:10248/healthz'));
}

const containerdConfig = ({ sandbox, snapshotter }) => `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${sandbox}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
disable_hugetlb_controller = true
stream_server_address = "127.0.0.1"
[plugins."io.containerd.grpc.v1.cri".containerd]
snapshotter = "${snapshotter}"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
# A user other than the host's root may have only 200 keys, and each container would take one.
options = { NoNewKeyring = true }
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${cniDirs.plugins}"
conf_dir = "${cniDirs.config}"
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
  failCgroupV1: false,
  failSwapOn: false,
  localStorageCapacityIsolation: false,
  enforceNodeAllocatable: [],
  evictionHard: { 'memory.available': '1Mi' },
  imageGCHighThresholdPercent: 100,
  resolvConf: '',
  volumePluginDir: `${dir}/volume-plugins`,
};
