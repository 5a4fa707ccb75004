// Types and small rules about a Pod's spec, for --as-pod. That flag runs the user's command on this
// machine in place of a container, with the container's variables, arguments and volumes.
import type { Pod } from '../../../apiserver/kinds/objects.ts';

export type PodSpec = Pod['spec'];
export type Container = PodSpec['containers'][number];
export type Volume = NonNullable<PodSpec['volumes']>[number];

/** Whether a kubelet writes the volume's files from API objects. Any other volume starts empty. */
export const isFromApi = ({ secret, configMap, projected, downwardAPI }: Volume): boolean =>
  (secret ?? configMap ?? projected ?? downwardAPI) !== undefined;

const reservedVariables = [
  // These name paths of the host.
  /^(?:PATH|HOME|TMPDIR|GO(?:ROOT|PATH|CACHE))$/,
  // These choose the cluster that the command reaches.
  /^(?:KUBECONFIG|KUBECACHEDIR|HELM_KUBE.*|NO_PROXY|no_proxy)$/,
  /^KUBERNETES_(?:MASTER|SERVICE_HOST|SERVICE_PORT)$/,
  // These choose the code that runs.
  /^(?:(?:DY)?LD_.*|BASH_ENV|GOFLAGS|RUBYOPT)$/,
  /^(?:NODE_(?:OPTIONS|PATH)|PYTHON(?:PATH|HOME)|(?:JAVA_TOOL|JDK_JAVA)_OPTIONS)$/,
];

/** Whether the command keeps this machine's value of a variable, whatever the manifest says. */
export const isReservedVariable = (name: string): boolean =>
  reservedVariables.some((pattern) => pattern.test(name));

/** Recognizes commands such as `sh -c SCRIPT` and `bash -ec SCRIPT`. */
export const isShellScript = ([program = '', flag = '']: readonly string[]): boolean =>
  program.endsWith('sh') && /^-\w*c$/.test(flag);
