// The graph of objects that are related to each node. It is built from Pods, PersistentVolumes,
// VolumeAttachments and ResourceSlices:
//
//   node ← Pod ← Secret, ConfigMap, ServiceAccount, ResourceClaim, PVC
//   PVC ← PersistentVolume ← Secret
//
// An update costs time proportional to the object's references. A query reads a few maps.
import { mirrorAnnotation } from '../../../kinds/core/pod/annotations.ts';
import { podReferenceMembers, visitPodReferences } from '../../../kinds/core/pod/references.ts';
import { getObject, getString } from '../../../apimachinery/field-accessors.ts';
import { createMemberReader } from '../../../apimachinery/json/member-reader.ts';
import type { KubeObject } from '../../../apimachinery/kube-object.ts';
import { RefCountedEdges } from './ref-counted-edges.ts';
import { secretsOfVolume } from './volume-secrets.ts';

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

/** Reads what `setPod` needs. After a restart, no node is served until all Pods have been read. */
export const readPodMembers = createMemberReader({
  ...podReferenceMembers,
  metadata: { ...podReferenceMembers.metadata, namespace: 'value', annotations: 'keys' },
  spec: { ...podReferenceMembers.spec, nodeName: 'value' },
});

export class NodeGraph {
  /** Keyed by `namespace/name`. */
  readonly #pods = new Map<string, PodOnNode>();
  readonly #volumes = new Map<string, BoundVolume>();
  /** Maps a key such as `volumeattachments/a` to the node in the object's spec. */
  readonly #nodeNames = new Map<string, string>();
  /** Edges from a key such as `secrets/default/a` to the nodes whose Pods reference the object. */
  readonly #nodesByObject = new RefCountedEdges();
  /** Edges from a node to the PVCs that its Pods use. */
  readonly #pvcsByNode = new RefCountedEdges();
  readonly #volumesByPvc = new RefCountedEdges();
  readonly #volumesBySecret = new RefCountedEdges();

  /** Updates a Pod's edges. `pod` is undefined if the Pod was deleted. */
  setPod(path: string, pod: KubeObject | undefined): void {
    const before = this.#pods.get(path);
    const after = pod && toPodOnNode(pod);
    if (before?.node === after?.node && areKeysEqual(before?.keys, after?.keys)) return;
    if (before !== undefined) this.#updatePodEdges(before, 'remove');
    if (after !== undefined) this.#updatePodEdges(after, 'add');
    if (after === undefined) this.#pods.delete(path);
    else this.#pods.set(path, after);
  }

  #updatePodEdges({ node, keys }: PodOnNode, operation: 'add' | 'remove'): void {
    for (const key of keys) {
      this.#nodesByObject[operation](key, node);
      if (key.startsWith(pvcPrefix)) this.#pvcsByNode[operation](node, key.slice(pvcPrefix.length));
    }
  }

  setVolume(name: string, volume: KubeObject | undefined): void {
    const before = this.#volumes.get(name);
    const after = volume && boundVolume(volume);
    for (const [bound, operation] of [[before, 'remove'] as const, [after, 'add'] as const]) {
      if (bound === undefined) continue;
      this.#volumesByPvc[operation](bound.claim, name);
      for (const secret of bound.secrets) this.#volumesBySecret[operation](secret, name);
    }
    if (after === undefined) this.#volumes.delete(name);
    else this.#volumes.set(name, after);
  }

  /** Updates an object that has `spec.nodeName`. `key` is, for example, `resourceslices/a`. */
  setNodeScopedObject(key: string, object: KubeObject | undefined): void {
    const node = getString(object, 'spec', 'nodeName');
    if (node === '') this.#nodeNames.delete(key);
    else this.#nodeNames.set(key, node);
  }

  /** Returns true if the object is related to the node. `path` is `namespace/name` or `name`. */
  isRelated(node: string, plural: string, path: string): boolean {
    if (plural === 'pods') return this.#pods.get(path)?.node === node;
    if (plural === 'persistentvolumes') {
      const claim = this.#volumes.get(path)?.claim;
      return claim !== undefined && this.#pvcsByNode.has(node, claim);
    }
    const key = `${plural}/${path}`;
    return (
      this.#nodesByObject.has(key, node) ||
      this.#nodeNames.get(key) === node ||
      (plural === 'secrets' && this.#isVolumeSecret(node, path))
    );
  }

  /**
   * Returns true if a volume on the node needs the Secret. The search starts at the node, because a
   * node uses few volumes while a Secret may serve thousands.
   */
  #isVolumeSecret(node: string, secret: string): boolean {
    const volumes = this.#volumesBySecret.targets(secret);
    if (volumes.size === 0) return false;
    for (const claim of this.#pvcsByNode.targets(node).keys())
      for (const volume of this.#volumesByPvc.targets(claim).keys())
        if (volumes.has(volume)) return true;
    return false;
  }
}

const pvcPrefix = 'persistentvolumeclaims/';

/**
 * Returns the Pod's node and references, or undefined if it is not scheduled. References of a
 * mirror Pod are ignored, because the node creates it and could otherwise grant itself access.
 */
function toPodOnNode(pod: KubeObject): PodOnNode | undefined {
  const node = getString(pod, 'spec', 'nodeName');
  if (node === '') return undefined;
  const { namespace = '', annotations } = pod.metadata;
  if (annotations?.[mirrorAnnotation] !== undefined) return { node, keys: [] };
  const keys = new Set<string>();
  visitPodReferences(pod, (plural, name) => {
    keys.add(`${plural}/${namespace}/${name}`);
  });
  return { node, keys: [...keys] };
}

const areKeysEqual = (a: readonly string[] = [], b: readonly string[] = []): boolean =>
  a.length === b.length && a.every((key, index) => key === b[index]);

function boundVolume(volume: KubeObject): BoundVolume | undefined {
  const claim = getObject(volume, 'spec', 'claimRef');
  if (claim === undefined) return undefined;
  const path = `${getString(claim, 'namespace')}/${getString(claim, 'name')}`;
  return { claim: path, secrets: secretsOfVolume(volume) };
}
