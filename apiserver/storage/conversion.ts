// Converts an object to and from its storage version through a conversion webhook.
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Codec } from './codec.js';

export interface Conversion {
  /** The codec of the storage version. */
  readonly codec: Codec;
  readonly toStored: (object: KubeObject) => Promise<KubeObject>;
  readonly fromStored: (object: KubeObject) => Promise<KubeObject>;
}
