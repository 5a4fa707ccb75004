// An object whose version is converted by others on its way to the store and back (storage/object-store.ts).
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Codec } from './codec.js';

export interface Conversion {
  /** Of the version that is stored. */
  readonly codec: Codec;
  readonly toStored: (object: KubeObject) => Promise<KubeObject>;
  readonly fromStored: (object: KubeObject) => Promise<KubeObject>;
}
