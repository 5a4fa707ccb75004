// The graph of objects that are related to each node. It is built from Pods, PersistentVolumes,
// VolumeAttachments and ResourceSlices:
//
//   node ← Pod ← Secret, ConfigMap, ServiceAccount, ResourceClaim, PVC
//   PVC ← PersistentVolume ← Secret
//
// An update costs time proportional to the object's references. A query reads a few maps.
import { mirrorAnnotation } from '../../../kinds/core/pod/annotations.js';
import { referencesOf } from '../../../kinds/core/pod/references.js';
import { child, text } from '../../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { CountedPairs } from './ref-counted-edges.js';
import { secretsOfVolume } from './volume-secrets.js';

interface PodOnNode {
  readonly node: string;
  /** The distinct objects that the Pod references, such as `secrets/default/a`. */
  readonly keys: readonly string[];
}

interface BoundVolume {
  /** The `namespace/name` of the PVC. */
  readonly claim: string;
  readonly secrets: readonly string[];
}

export class NodeGraph {
  /** Keyed by `namespace/name`. */
  readonly #pods = new Map<string, PodOnNode>();
  readonly #volumes = new Map<string, BoundVolume>();
  /** Maps a key such as `volumeattachments/a` to the node in the object's spec. */
  readonly #named = new Map<string, string>();
  /** Edges from a key such as `secrets/default/a` to the nodes whose Pods reference the object. */
  readonly #nodes = new CountedPairs();
  /** Edges from a node to the PVCs that its Pods use. */
  readonly #claims = new CountedPairs();
  readonly #volumesOfClaims = new CountedPairs();
  readonly #volumesOfSecrets = new CountedPairs();

  /** Updates a Pod's edges. `pod` is undefined if the Pod was deleted. */
  setPod(path: string, pod: KubeObject | undefined): void {
    const before = this.#pods.get(path);
    const after = pod && onNode(pod);
    if (before?.node === after?.node && isSame(before?.keys, after?.keys)) return;
    if (before !== undefined) this.#pair(before, 'remove');
    if (after !== undefined) this.#pair(after, 'add');
    if (after === undefined) this.#pods.delete(path);
    else this.#pods.set(path, after);
  }

  #pair({ node, keys }: PodOnNode, how: 'add' | 'remove'): void {
    for (const key of keys) {
      this.#nodes[how](key, node);
      if (key.startsWith(claims)) this.#claims[how](node, key.slice(claims.length));
    }
  }

  setVolume(name: string, volume: KubeObject | undefined): void {
    const before = this.#volumes.get(name);
    const after = volume && boundVolume(volume);
    for (const [each, how] of [[before, 'remove'] as const, [after, 'add'] as const]) {
      if (each === undefined) continue;
      this.#volumesOfClaims[how](each.claim, name);
      for (const secret of each.secrets) this.#volumesOfSecrets[how](secret, name);
    }
    if (after === undefined) this.#volumes.delete(name);
    else this.#volumes.set(name, after);
  }

  /** Updates an object that has `spec.nodeName`. `key` is, for example, `resourceslices/a`. */
  setNamed(key: string, object: KubeObject | undefined): void {
    const node = text(object, 'spec', 'nodeName');
    if (node === '') this.#named.delete(key);
    else this.#named.set(key, node);
  }

  /** Returns true if the object is related to the node. `path` is `namespace/name` or `name`. */
  isRelated(node: string, plural: string, path: string): boolean {
    if (plural === 'pods') return this.#pods.get(path)?.node === node;
    if (plural === 'persistentvolumes') {
      const claim = this.#volumes.get(path)?.claim;
      return claim !== undefined && this.#claims.has(node, claim);
    }
    const key = `${plural}/${path}`;
    return (
      this.#nodes.has(key, node) ||
      this.#named.get(key) === node ||
      (plural === 'secrets' && this.#opensVolume(node, path))
    );
  }

  /**
   * Returns true if a volume on the node needs the Secret. The search starts at the node, because a
   * node uses few volumes while a Secret may serve thousands.
   */
  #opensVolume(node: string, secret: string): boolean {
    const opened = this.#volumesOfSecrets.of(secret);
    if (opened.size === 0) return false;
    for (const claim of this.#claims.of(node).keys())
      for (const volume of this.#volumesOfClaims.of(claim).keys())
        if (opened.has(volume)) return true;
    return false;
  }
}

const claims = 'persistentvolumeclaims/';

/**
 * Returns the Pod's node and references, or undefined if it is not scheduled. References of a
 * mirror Pod are ignored, because the node creates it and could otherwise grant itself access.
 */
function onNode(pod: KubeObject): PodOnNode | undefined {
  const node = text(pod, 'spec', 'nodeName');
  if (node === '') return undefined;
  const { namespace = '', annotations } = pod.metadata;
  if (annotations?.[mirrorAnnotation] !== undefined) return { node, keys: [] };
  const keys = new Set<string>();
  referencesOf(pod, (plural, name) => {
    keys.add(`${plural}/${namespace}/${name}`);
  });
  return { node, keys: [...keys] };
}

const isSame = (a: readonly string[] = [], b: readonly string[] = []): boolean =>
  a.length === b.length && a.every((key, index) => key === b[index]);

function boundVolume(volume: KubeObject): BoundVolume | undefined {
  const claim = child(volume, 'spec', 'claimRef');
  if (claim === undefined) return undefined;
  const path = `${text(claim, 'namespace')}/${text(claim, 'name')}`;
  return { claim: path, secrets: secretsOfVolume(volume) };
}
