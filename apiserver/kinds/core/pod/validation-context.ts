// PodScope: what the parts of a pod's spec must know of its other parts while they are checked.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { type Fact, type Fields, list } from '../../validation/validators.js';

export interface PodIdentity {
  /** A Pod itself, not a template: some rules only hold there. */
  readonly isPod: boolean;
  /** '' in a template. */
  readonly name: string;
}

export interface PodScope extends PodIdentity {
  readonly spec: JsonObject;
  /** Well-formed volumes by name. */
  readonly volumes: ReadonlyMap<string, JsonObject>;
  /** Names in spec.resourceClaims. */
  readonly claims: ReadonlySet<string>;
  /** Of the containers met so far, in all three lists. */
  readonly containerNames: Set<string>;
  /** Ports of the node that containers met so far take. */
  readonly hostPorts: Set<string>;
}

/** Rows for all containers of a pod's spec. */
export const allContainers = <Scope>(container: Fact<Scope>): Fields<Scope> => ({
  containers: list(container),
  initContainers: list(container),
  ephemeralContainers: list(container),
});

/** An init container that goes on while the others run (KEP-753). */
export const isSidecar = (container: JsonObject): boolean =>
  container['restartPolicy'] === 'Always';

export interface NamedContainer {
  readonly container: JsonObject;
  /** `spec.containers[0]` */
  readonly path: string;
}
