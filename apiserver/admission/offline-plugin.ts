import type { KubeObject } from '../apimachinery/kube-object.ts';

/** The part of a default admission plugin that reads no other object, and so needs no cluster. */
export interface OfflinePlugin {
  /** The built-in kind whose creation the plugin admits. */
  readonly kind: string;
  /** A plugin that runs after validation sees only valid objects. */
  readonly stage: 'beforeValidation' | 'afterValidation';
  /** The field at which a denial is reported. */
  readonly field: string;
  /** Returns the reason for a denial, if there is one. Before validation, it may set defaults. */
  readonly admit: (object: KubeObject) => string | undefined;
}
