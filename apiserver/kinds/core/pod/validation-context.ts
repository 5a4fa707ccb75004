// Context that the validators of a Pod spec share.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { type FieldValidator, type ValidatorTable, eachItem } from '../../validation/validators.ts';

export interface PodIdentity {
  /** False for a Pod template. Some checks apply only to Pods. */
  readonly isPod: boolean;
  /** The Pod's name, or '' for a template. */
  readonly name: string;
}

export interface PodScope extends PodIdentity {
  readonly spec: JsonObject;
  /** The valid volumes, by name. */
  readonly volumes: ReadonlyMap<string, JsonObject>;
  /** The names in `spec.resourceClaims`. */
  readonly claims: ReadonlySet<string>;
  /** The container names seen so far, across all three lists. */
  readonly containerNames: Set<string>;
  /** The host ports that the containers seen so far use. */
  readonly hostPorts: Set<string>;
}

/** Returns a field table that applies a validator to every container of a Pod spec. */
export const allContainers = <Scope>(container: FieldValidator<Scope>): ValidatorTable<Scope> => ({
  containers: eachItem(container),
  initContainers: eachItem(container),
  ephemeralContainers: eachItem(container),
});

/** Returns true for an init container that keeps running alongside the others (KEP-753). */
export const isSidecar = (container: JsonObject): boolean =>
  container['restartPolicy'] === 'Always';

export interface ContainerWithPath {
  readonly container: JsonObject;
  /** The container's field path, such as `spec.containers[0]`. */
  readonly path: string;
}
