// The failures that follow from the Pod spec alone, whatever the image contains, with the messages
// of a kubelet that uses containerd.
import { parseQuantity, quantityValue } from '../../apimachinery/quantity.js';
import type { Pod } from '../../controllers/framework/reconcile/objects.js';
import { findImageError } from './image-reference.js';
import type { Container } from './plan.js';

export const formatPod = ({ metadata: { name, namespace = '', uid } }: Pod): string =>
  `${name}_${namespace}(${uid})`;

/** Returns the message of `InvalidImageName`. */
export function checkImage({ image = '' }: Container): string | undefined {
  const error = findImageError(image);
  const quoted = JSON.stringify(image);
  return (
    error &&
    `Failed to apply default image tag ${quoted}: couldn't parse image name ${quoted}: ${error}`
  );
}

/** Returns the message of `CreateContainerConfigError`. */
export function checkConfig(pod: Pod, container: Container): string | undefined {
  const { runAsNonRoot, runAsUser } = { ...pod.spec.securityContext, ...container.securityContext };
  if (runAsNonRoot !== true || runAsUser !== 0) return undefined;
  const subject = `pod: "${formatPod(pod)}", container: ${container.name}`;
  return `container's runAsUser breaks non-root policy (${subject})`;
}

/** The runtime needs a few MiB to start a process. The exact amount depends on its version. */
const minMemoryBytes = 2 ** 20;

/** Returns the message of `StartError`. */
export function checkStart({ resources }: Container): string | undefined {
  const limit = parseQuantity(resources?.limits?.['memory'] ?? '0');
  const bytes = limit === undefined ? 0 : Number(quantityValue(limit));
  if (bytes === 0 || bytes >= minMemoryBytes) return undefined;
  return (
    'failed to create containerd task: failed to create shim task: OCI runtime create failed: ' +
    'runc create failed: unable to start container process: ' +
    'container init was OOM-killed (memory limit too low?): unknown'
  );
}

type Handler = Container['readinessProbe'];

/** Returns the error of a probe or a hook that names a port that its container lacks. */
export function checkPort({ ports = [] }: Container, handler: Handler): string | undefined {
  const { port } = handler?.httpGet ?? handler?.tcpSocket ?? {};
  if (typeof port !== 'string' || ports.some(({ name }) => name === port)) return undefined;
  return `strconv.Atoi: parsing "${port}": invalid syntax`;
}
