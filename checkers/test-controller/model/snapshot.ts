// The objects of a cluster at the end of a step, before they are normalized.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { GroupKind } from '../../group-kind.ts';
import { wholeObject, type FieldPath } from './field-path.ts';
import type { ObjectKey } from './object-key.ts';

/** The history of one object. An object that is deleted and created again has two, one per UID. */
export interface ObjectHistory extends GroupKind {
  /** The kind, with its group if it is a custom resource and another group has the same kind. */
  readonly kindName: string;
  readonly latest: KubeObject;
  readonly exists: boolean;
  /** Whether the object was created during the current step. */
  readonly isNew: boolean;
  /** Whether the controller or a step has written it. Only such objects are compared. */
  readonly isTouched: boolean;
  readonly isCreatedByController: boolean;
  /** Whether the object was created after the deletion of its owner. */
  readonly hadDeletedOwner: boolean;
  /** Whether its status is compared. It is not if only built-in controllers write it. */
  readonly hasOwnStatus: boolean;
  /** How often the controller has changed each field. */
  readonly changes: ReadonlyMap<FieldPath, number>;
  /** The fields that the current step has changed. A creation or a deletion is `wholeObject`. */
  readonly stepChanges: readonly FieldPath[];
}

export interface Snapshot {
  readonly timeMs: number;
  readonly histories: readonly ObjectHistory[];
  /**
   * The IP addresses, Nodes and zones that the simulated cluster has assigned, each with the
   * mask that replaces it in a comparison, such as `<address>`.
   */
  readonly assigned: ReadonlyMap<string, string>;
  /** The resourceVersions that occur in the compared objects, each with the object that had it. */
  readonly versions: ReadonlyMap<string, VersionTarget>;
  /** The commands that the controller ran in this step. */
  readonly commands: readonly ObjectKey[];
}

/** Whether the current step has changed the object, and has neither created nor deleted it. */
export const isUpdatedByStep = ({ isNew, stepChanges }: ObjectHistory): boolean =>
  !isNew && stepChanges.length > 0 && !stepChanges.includes(wholeObject);

export const isDeletedByStep = ({ isNew, stepChanges }: ObjectHistory): boolean =>
  !isNew && stepChanges.includes(wholeObject);

/** The object version that a resourceVersion refers to. */
export interface VersionTarget {
  readonly uid: string;
  /** Whether the object still exists, with the content that it had at that version. */
  readonly isCurrent: boolean;
}
