// Accepts the names of each CRD and marks it Established once all are accepted. The CRDs of a group
// are reconciled sequentially, so each sees the names accepted before it. Runs only on the leader.
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import {
  isEquivalentCondition,
  removeCondition,
  setCondition,
} from '../../apiserver/crd/conditions.ts';
import {
  establishedCondition,
  mayBeNonStructural,
  nonStructuralSchemaType,
  nonStructuralSchemaCondition,
} from '../../apiserver/crd/crd-conditions.ts';
import { approvalAnnotation, isProtectedGroup } from '../../apiserver/crd/crd-strategy.ts';
import {
  findCrdCondition,
  isConditionTrue,
  parseCrd,
  type ParsedCrd,
  type CrdNames,
} from '../../apiserver/crd/crd.ts';
import { getOrCreateObject, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { WritePrecondition } from '../../apiserver/storage/preconditions.ts';
import { crdNamesToJson, computeAcceptedNames } from './naming.ts';
import type { ControllerContext } from '../framework/types.ts';
import {
  whileUnchanged,
  loopbackClient,
  objectRef,
  ignoreNotFoundOrConflict,
} from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { noNewerCrds, type ObservedCrds } from './observed-crds.ts';
import type { ControllerApi } from '../framework/controller-api.ts';

interface KnownCrd {
  readonly group: string;
  readonly accepted: CrdNames;
  /** True if some of the requested names have not been accepted. */
  readonly lacksNames: boolean;
}

export class CrdEstablisher {
  readonly #api: ControllerApi;
  readonly #observed: ObservedCrds;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  readonly #known = new Map<string, KnownCrd>();
  readonly #dirty = new Set<string>();
  /** The preconditions of the write in progress. */
  #preconditions: readonly WritePrecondition[] = [];

  constructor(context: ControllerContext, observed: ObservedCrds) {
    const { api } = context;
    this.#api = api;
    this.#observed = observed;
    this.#client = loopbackClient(api, 'crd-names', () => this.#preconditions);
    // A single worker, because each write assumes that no other is in progress.
    this.#queue = new WorkQueue((group) => this.#reconcileGroup(group), context, 1);
  }

  /** Handles a CRD change. `object` is undefined if the CRD was deleted. */
  onCrdChange(name: string, object: KubeObject | undefined): void {
    const before = this.#known.get(name);
    if (object === undefined) {
      this.#known.delete(name);
      this.#dirty.delete(name);
      if (before !== undefined) this.#offerFreedNames(before.group);
      return;
    }
    const crd = parseCrd(object);
    const { group, names, acceptedNames: accepted } = crd;
    this.#known.set(name, { group, accepted, lacksNames: !equalNames(names, accepted) });
    if (before !== undefined && !equalNames(before.accepted, accepted))
      this.#offerFreedNames(group);
    if (!isUpToDate(object, crd)) this.#enqueue(name, group);
  }

  /** Requeues the CRDs that may be waiting for a name that another CRD of the group has given up. */
  #offerFreedNames(group: string): void {
    for (const [name, known] of this.#known)
      if (known.group === group && known.lacksNames) this.#enqueue(name, group);
  }

  #enqueue(name: string, group: string): void {
    this.#dirty.add(name);
    this.#queue.add(group, group);
  }

  async #reconcileGroup(group: string): Promise<void> {
    for (const [name, known] of this.#known) {
      if (known.group !== group || !this.#dirty.has(name)) continue;
      this.#dirty.delete(name);
      try {
        // The cache may lack the names that this controller or a former leader accepted last.
        await this.#api.catchUp();
        await this.#observed.synced(group);
        await this.#reconcileCrd(name);
      } catch (error) {
        this.#dirty.add(name);
        throw error;
      }
    }
  }

  async #reconcileCrd(name: string): Promise<void> {
    const now = formatTime(this.#api.clock.now());
    const change = (object: KubeObject): boolean => {
      this.#preconditions = this.#buildPreconditions(name, object);
      const crd = parseCrd(object);
      const others = [...this.#known]
        .filter(([other, { group }]) => other !== name && group === crd.group)
        .map(([, { accepted }]) => accepted);
      const { accepted, condition } = computeAcceptedNames(crd.names, crd.acceptedNames, others);
      const namesChanged = !equalNames(accepted, crd.acceptedNames);
      if (namesChanged)
        getOrCreateObject(object, 'status')['acceptedNames'] = crdNamesToJson(accepted);
      const changes = [namesChanged, setCondition(object, now, condition)];
      const established = establishedCondition(object, condition.status === 'True');
      if (established !== undefined) changes.push(setCondition(object, now, established));
      changes.push(updateApprovalCondition(object, now, crd.group));
      changes.push(updateStructuralCondition(object, now));
      return changes.includes(true);
    };
    const ref = objectRef(this.#observed.resource, undefined, name);
    await ignoreNotFoundOrConflict(this.#client.change(ref, change, { subresource: 'status' }));
  }

  /**
   * The fence keeps a former leader from accepting names, but a cluster reset can restore a CRD that
   * holds them. The write therefore requires that no CRD is newer than those observed. A new CRD
   * needs no such condition, because a reset deletes it. It would otherwise have to wait for as long
   * as a client keeps creating CRDs.
   */
  #buildPreconditions(name: string, object: KubeObject): readonly WritePrecondition[] {
    const observed = this.#observed;
    const isNew = findCrdCondition(object, 'NamesAccepted') === undefined;
    if (isNew && observed.hasReached(Number(object.metadata.resourceVersion))) return [];
    return [whileUnchanged(observed.resource, name, noNewerCrds(this.#api, observed))];
  }
}

const equalNames = (a: CrdNames, b: CrdNames): boolean =>
  equalJson(crdNamesToJson(a), crdNamesToJson(b));

/** Returns true if the CRD has its requested names and its conditions are up to date. */
function isUpToDate(object: KubeObject, { names, acceptedNames }: ParsedCrd): boolean {
  if (!equalNames(names, acceptedNames)) return false;
  if (findCrdCondition(object, 'NamesAccepted') === undefined) return false;
  const desired = establishedCondition(object, isConditionTrue(object, 'NamesAccepted'));
  if (
    desired !== undefined &&
    getString(findCrdCondition(object, 'Established'), 'reason') !== desired.reason
  )
    return false;
  return (
    !mayBeNonStructural(object) ||
    isEquivalentCondition(
      findCrdCondition(object, nonStructuralSchemaType),
      nonStructuralSchemaCondition(object),
    )
  );
}

/** Sets or removes the NonStructuralSchema condition. Returns true if it changed. */
function updateStructuralCondition(object: KubeObject, now: string): boolean {
  if (!mayBeNonStructural(object)) return false;
  const condition = nonStructuralSchemaCondition(object);
  if (condition !== undefined) return setCondition(object, now, condition);
  return removeCondition(object, nonStructuralSchemaType);
}

/** Sets the API approval condition on CRDs in the k8s.io and kubernetes.io groups. */
function updateApprovalCondition(object: KubeObject, now: string, group: string): boolean {
  if (!isProtectedGroup(group)) return false;
  const value = object.metadata.annotations?.[approvalAnnotation] ?? '';
  const set = (status: 'True' | 'False', reason: string, message: string): boolean =>
    setCondition(object, now, {
      type: 'KubernetesAPIApprovalPolicyConformant',
      status,
      reason,
      message,
    });
  if (value.startsWith('unapproved'))
    return set('False', 'UnapprovedAnnotation', `not approved: "${value}"`);
  if (value !== '') return set('True', 'ApprovedAnnotation', `approved in ${value}`);
  const message = `protected groups must have approval annotation "${approvalAnnotation}", see https://github.com/kubernetes/enhancements/pull/1111`;
  return set('False', 'MissingAnnotation', message);
}
