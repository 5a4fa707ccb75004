// Accepts the names of each CRD and marks it Established once all are accepted. The CRDs of a group
// are reconciled sequentially, so each sees the names accepted before it. Runs only on the leader.
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import { isSame, removeCondition, setCondition } from '../../crd/conditions.js';
import {
  establishedCondition,
  mayLackStructure,
  nonStructural,
  structureCondition,
} from '../../crd/crd-conditions.js';
import { approvalAnnotation, isProtectedGroup } from '../../crd/crd-strategy.js';
import {
  conditionOf,
  isConditionTrue,
  readDefinition,
  type CustomDefinition,
  type CustomNames,
} from '../../crd/crd.js';
import { ensure, text } from '../../kinds/validation/field-accessors.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { Guard } from '../../storage/preconditions.js';
import { namesObject, settleNames } from './naming.js';
import type { ControllerContext } from '../framework/types.js';
import { onlyWhile, ownClient, refOf, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { nothingNewer, type ToldDefinitions } from './observed-crds.js';

interface Known {
  readonly group: string;
  /** The accepted names, as last observed or last written by this controller. */
  accepted: CustomNames;
}

export class CrdEstablisher {
  readonly #rest: RestDeps;
  readonly #told: ToldDefinitions;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  readonly #known = new Map<string, Known>();
  readonly #unsettled = new Set<string>();
  /** The preconditions of the write in progress. */
  #judgedBy: readonly Guard[] = [];

  constructor(context: ControllerContext, told: ToldDefinitions) {
    const { rest } = context;
    this.#rest = rest;
    this.#told = told;
    this.#client = ownClient(rest, 'crd-names', () => this.#judgedBy);
    const settle = async (group: string): Promise<void> => {
      await told.synced();
      await this.#settle(group);
    };
    // A single worker, because each write assumes that no other is in progress.
    this.#queue = new WorkQueue(settle, context, 1);
  }

  /** Handles a CRD change. `object` is undefined if the CRD was deleted. */
  look(name: string, object: KubeObject | undefined): void {
    if (object === undefined) {
      this.#release(name);
      return;
    }
    const definition = readDefinition(object);
    const { group, acceptedNames } = definition;
    this.#known.set(name, { group, accepted: acceptedNames });
    if (isSettled(object, definition)) return;
    this.#unsettled.add(name);
    this.#queue.add(group, group);
  }

  /** Frees the names of a deleted CRD and requeues the other CRDs of its group. */
  #release(name: string): void {
    const gone = this.#known.get(name);
    this.#known.delete(name);
    this.#unsettled.delete(name);
    if (gone === undefined) return;
    for (const [other, { group }] of this.#known)
      if (group === gone.group) this.#unsettled.add(other);
    this.#queue.add(gone.group, gone.group);
  }

  async #settle(group: string): Promise<void> {
    for (const [name, known] of this.#known) {
      if (known.group !== group || !this.#unsettled.has(name)) continue;
      this.#unsettled.delete(name);
      try {
        await this.#settleOne(name);
      } catch (error) {
        this.#unsettled.add(name);
        throw error;
      }
    }
  }

  async #settleOne(name: string): Promise<void> {
    const now = formatTime(this.#rest.clock.now());
    const change = (object: KubeObject): boolean => {
      this.#judgedBy = [this.#asSeen(name)];
      const definition = readDefinition(object);
      const others = [...this.#known]
        .filter(([other, { group }]) => other !== name && group === definition.group)
        .map(([, { accepted }]) => accepted);
      const { accepted, condition } = settleNames(
        definition.names,
        definition.acceptedNames,
        others,
      );
      const known = this.#known.get(name);
      if (known !== undefined) known.accepted = accepted;
      const isRenamed = !equalJson(namesObject(accepted), namesObject(definition.acceptedNames));
      if (isRenamed) ensure(object, 'status')['acceptedNames'] = namesObject(accepted);
      const isJudged = setCondition(object, now, condition);
      const isAccepted = condition.status === 'True';
      const established = establishedCondition(object, isAccepted);
      const isEstablished = established !== undefined && setCondition(object, now, established);
      const isApproved = noteApproval(object, now, definition.group);
      const isStructureNoted = noteStructure(object, now);
      return isRenamed || isJudged || isEstablished || isApproved || isStructureNoted;
    };
    const ref = refOf(this.#told.resource, undefined, name);
    await unlessGone(this.#client.change(ref, change, { subresource: 'status' }));
  }

  /**
   * Requires that no CRD is newer than those observed, because a former leader may still be
   * accepting names.
   */
  #asSeen(name: string): Guard {
    return onlyWhile(this.#told.resource, name, nothingNewer(this.#rest, this.#told));
  }
}

/** Returns true if the CRD has its requested names and its conditions are up to date. */
function isSettled(object: KubeObject, { names, acceptedNames }: CustomDefinition): boolean {
  if (!equalJson(namesObject(names), namesObject(acceptedNames))) return false;
  if (conditionOf(object, 'NamesAccepted') === undefined) return false;
  const wanted = establishedCondition(object, isConditionTrue(object, 'NamesAccepted'));
  if (wanted !== undefined && text(conditionOf(object, 'Established'), 'reason') !== wanted.reason)
    return false;
  return (
    !mayLackStructure(object) ||
    isSame(conditionOf(object, nonStructural), structureCondition(object))
  );
}

/** Sets or removes the NonStructuralSchema condition. Returns true if it changed. */
function noteStructure(object: KubeObject, now: string): boolean {
  if (!mayLackStructure(object)) return false;
  const condition = structureCondition(object);
  if (condition !== undefined) return setCondition(object, now, condition);
  return removeCondition(object, nonStructural);
}

/** Sets the API approval condition on CRDs in the k8s.io and kubernetes.io groups. */
function noteApproval(object: KubeObject, now: string, group: string): boolean {
  if (!isProtectedGroup(group)) return false;
  const value = object.metadata.annotations?.[approvalAnnotation] ?? '';
  const isBypassed = value.startsWith('unapproved');
  return setCondition(object, now, {
    type: 'KubernetesAPIApprovalPolicyConformant',
    status: isBypassed || value === '' ? 'False' : 'True',
    reason: isBypassed
      ? 'UnapprovedAnnotation'
      : value === ''
        ? 'MissingAnnotation'
        : 'ApprovedAnnotation',
    message: isBypassed
      ? `not approved: "${value}"`
      : value === ''
        ? `protected groups must have approval annotation "${approvalAnnotation}", see https://github.com/kubernetes/enhancements/pull/1111`
        : `approved in ${value}`,
  });
}
