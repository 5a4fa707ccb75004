// Tutorials are written for kubeadm, which runs etcd as a static Pod. The playground has no such
// Pod, so this provides what their first steps look for.
import type { Files } from './files.ts';

export const adminKubeconfigPath = '/etc/kubernetes/admin.conf';
export const etcdManifestPath = '/etc/kubernetes/manifests/etcd.yaml';

const exampleComment = "# An example of a real cluster's file. The playground does not read it.";

const etcdManifest = `${exampleComment}
apiVersion: v1
kind: Pod
metadata:
  name: etcd
  namespace: kube-system
spec:
  hostNetwork: true
  containers:
  - name: etcd
    image: registry.k8s.io/etcd:3.6.4-0
    command:
    - etcd
    - --advertise-client-urls=https://127.0.0.1:2379
    - --cert-file=/etc/kubernetes/pki/etcd/server.crt
    - --client-cert-auth=true
    - --data-dir=/var/lib/etcd
    - --key-file=/etc/kubernetes/pki/etcd/server.key
    - --listen-client-urls=https://127.0.0.1:2379
    - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
    volumeMounts:
    - name: etcd-data
      mountPath: /var/lib/etcd
    - name: etcd-certs
      mountPath: /etc/kubernetes/pki/etcd
  volumes:
  - name: etcd-data
    hostPath:
      path: /var/lib/etcd
  - name: etcd-certs
    hostPath:
      path: /etc/kubernetes/pki/etcd
`;

const componentFlags = {
  'kube-apiserver': '--etcd-servers=https://127.0.0.1:2379',
  'kube-controller-manager': '--kubeconfig=/etc/kubernetes/controller-manager.conf',
  'kube-scheduler': '--kubeconfig=/etc/kubernetes/scheduler.conf',
};

const componentManifest = (name: string, flag: string): string => `${exampleComment}
apiVersion: v1
kind: Pod
metadata:
  name: ${name}
  namespace: kube-system
spec:
  hostNetwork: true
  containers:
  - name: ${name}
    image: registry.k8s.io/${name}:v1.34.0
    command:
    - ${name}
    - ${flag}
`;

/** Creates the files of a control plane node that recipes list, or move aside before a restore. */
export function addKubeadmFiles(files: Files): void {
  files.write(etcdManifestPath, etcdManifest);
  for (const [name, flag] of Object.entries(componentFlags))
    files.write(`/etc/kubernetes/manifests/${name}.yaml`, componentManifest(name, flag));
  for (const name of ['ca.crt', 'server.crt', 'server.key'])
    files.write(
      `/etc/kubernetes/pki/etcd/${name}`,
      '# Empty, because the playground has no TLS.\n',
    );
  for (const name of ['snap', 'wal']) files.makeDirectory(`/var/lib/etcd/member/${name}`);
}

export const etcdPodNote =
  'Note: the playground has no etcd Pod. Its commands run in this terminal.\n';

const namesEtcdPod = (args: readonly string[]): boolean =>
  args.some((word) => /^(?:pods?\/)?etcd(?:-|$)/.test(word)) &&
  args.some((word) => word.endsWith('kube-system'));

/** Returns the command of `kubectl exec` for etcd's Pod, or undefined for any other arguments. */
export function commandInEtcdPod(args: readonly string[]): readonly string[] | undefined {
  const end = args.indexOf('--');
  const own = args.slice(0, Math.max(0, end));
  const command = args.slice(end + 1);
  // A variable with the Pod's name is empty here, because the search for the Pod finds nothing.
  const isForEtcd = namesEtcdPod(own) || /\betcd[cu]tl\b/.test(command.join(' '));
  return own.includes('exec') && isForEtcd ? command : undefined;
}

export const opensShell = (command: readonly string[]): boolean =>
  /^(?:\/bin\/)?(?:ba)?sh$/.test(command.join(' '));

const listsSystemPods = (args: readonly string[]): boolean =>
  args.includes('get') &&
  args.some((word) => /^po(?:ds?)?$/.test(word)) &&
  args.some((word) => word.endsWith('kube-system'));

/** Returns a note for a kubectl command that looks for etcd's Pod. */
export const adviseOnEtcdPod = (args: readonly string[], exitCode: number): string =>
  listsSystemPods(args) || (exitCode !== 0 && namesEtcdPod(args))
    ? `Note: the playground has no etcd Pod. For an example of one, type: cat ${etcdManifestPath}\n`
    : '';
