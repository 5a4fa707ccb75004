// Applies the manifests of one Kustomization or Application, each in the mode that its tool would use.
//
// Both tools stop at the first invalid object, and Argo CD at a wave that is not healthy. This goes
// on, so that the report has the mistakes of the other objects too.
import { ApiError } from '../../../../../apiserver/apimachinery/api-error.ts';
import { getObject, getStringMap } from '../../../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../../../apiserver/apimachinery/manifest-reader.ts';
import { adminName } from '../../../../../apiserver/pki/pki.ts';
import { isTooLargeForClientSideApply } from '../../../../../client/apply/apply-object.ts';
import { isCrd, isNamespace } from '../../../../../client/apply/apply-order.ts';
import { append } from '../../../../../runtime/collections/collections.ts';
import { errorMessage } from '../../../../../runtime/text/error-message.ts';
import { groupKindOf, isKind } from '../../../../group-kind.ts';
import { describeObject } from '../../../../report.ts';
import { hiddenValuePrefix } from '../../../../repository/model/hidden-values.ts';
import { hasStandInCrd, waitUntilServed } from '../../../prerequisites/stand-ins.ts';
import { deliveryFailedRule, impossibleOrderRule } from '../../../rules/installation/deliveries.ts';
import { hookFailedRule } from '../../../rules/installation/hook-failed.ts';
import { tooLargeForApplyRule } from '../../../rules/installation/inputs.ts';
import { immutableText } from '../../../rules/later-phases/rejections.ts';
import { problemOf, type RuleProblem } from '../../../rules/rule.ts';
import { splitComplaints, withoutObject } from '../../../rules/shared/complaints.ts';
import type { Trial } from '../../../trial/trial.ts';
import { applyManifests, type ApplyFunction } from '../../manifests.ts';
import type { StepError } from '../../step.ts';
import type { ApplyOptions, Delivery, SyncPolicy } from '../../../../repository/model/delivery.ts';
import { listHiddenFields } from '../../../../repository/model/encryption.ts';
import { definedKindOf } from './delivery-graph.ts';
import { isAboutHiddenValue, withoutHiddenFields } from './hidden-fields.ts';
import { waitForDeletions, waitForHealth, type UnreadyWorkload } from './waits.ts';

export interface Outcome {
  readonly errors: readonly StepError[];
  readonly problems: readonly RuleProblem[];
  /** The objects that are valid neither with their substitutes nor without them. */
  readonly unapplied?: readonly KubeObject[];
}

const fieldManagers = { Flux: 'kustomize-controller', 'Argo CD': 'argocd-controller' };

/** Resolves to undefined if the cluster lacks the object or its kind. */
export async function findLive(
  { client }: Trial,
  object: KubeObject,
): Promise<KubeObject | undefined> {
  // A manifest may have only `generateName`.
  if (!object.metadata.name) return undefined;
  return client.get<KubeObject>(object).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    return undefined;
  });
}

export async function deleteObject({ cluster }: Trial, object: KubeObject): Promise<void> {
  const options = { propagationPolicy: 'Background' } as const;
  await cluster.adminClient(adminName).delete(object, options);
}

/** Groups the manifests into the stages of a sync. Flux has only one besides the definitions. */
function stagesOf({ manifests, policy }: Delivery): SourceManifest[][] {
  const byStage = new Map<number, SourceManifest[]>();
  // A bare Pod is rejected unless its ServiceAccount exists.
  const isPod = ({ object }: SourceManifest): number => Number(object.kind === 'Pod');
  for (const manifest of manifests.toSorted((a, b) => isPod(a) - isPod(b))) {
    const { object } = manifest;
    const { stage = 0 } = policy.applyOptionsOf(object);
    append(byStage, isNamespace(object) || isCrd(object) ? -Infinity : stage, manifest);
  }
  return [...byStage].sort(([a], [b]) => a - b).map(([, stage]) => stage);
}

export async function applyDelivery(delivery: Delivery, trial: Trial): Promise<Outcome> {
  const applier = new ObjectApplier(delivery.policy, trial);
  const errors: StepError[] = [];
  const blocking: UnreadyWorkload[] = [];
  const stages = stagesOf(delivery);
  for (const stage of stages) {
    const result = await applyManifests(trial, stage, (...args) => applier.apply(...args));
    errors.push(...result.errors);
    const accepted = result.accepted.map(({ object }) => object);
    for (const crd of accepted.filter(isCrd)) await waitUntilServed(trial, definedKindOf(crd), crd);
    if (stage === stages.at(-1)) break;
    const names = accepted.map((it) => trial.nameOfManifest(it));
    blocking.push(...(await waitForHealth(trial, names)));
    trial.settledTimesMs.push(trial.clock.monotonic());
  }
  const recovered = await listRecovered(blocking, trial);
  const problems = recovered.map((it) => describeBlockedSync(it, delivery, trial));
  return { errors, problems: [...applier.problems, ...problems], unapplied: applier.unapplied };
}

/** Returns the workloads that have become ready after all. `workload-not-ready` reports the others. */
export async function listRecovered<T extends UnreadyWorkload>(
  workloads: readonly T[],
  trial: Trial,
): Promise<T[]> {
  const unready = await waitForHealth(
    trial,
    workloads.map(({ object }) => object),
  );
  const labels = new Set(unready.map(({ object }) => describeObject(object)));
  return workloads.filter(({ object }) => !labels.has(describeObject(object)));
}

function describeBlockedSync(
  { object, description }: UnreadyWorkload,
  { key, policy }: Delivery,
  { origins }: Trial,
): RuleProblem {
  const manifest = origins.findManifest(object);
  const hook = manifest && policy.applyOptionsOf(manifest).hook;
  if (hook !== undefined)
    return problemOf(hookFailedRule, {
      object,
      message: `this ${hook} hook does not succeed: ${description}`,
      advice: '; what a hook needs must exist already, or be a hook with a lower sync-wave',
    });
  return problemOf(impossibleOrderRule, {
    object,
    message: `it needs an object of a later wave of ${key}, which Argo CD applies only when this one is healthy: ${description}`,
    advice: '; give that object a lower argocd.argoproj.io/sync-wave',
  });
}

interface Rejection {
  readonly error: unknown;
  readonly message: string;
}

/** Whether the last rejection of an object is only due to the removal of its substitutes. */
function followsFromRemoval(object: KubeObject, first: Rejection, last: Rejection): boolean {
  const complaints = splitComplaints(last.message).map(withoutObject);
  // A complaint that remains without any substitute has another cause.
  if (complaints.some((complaint) => first.message.includes(complaint))) return false;
  const hiddenFields = listHiddenFields(object);
  // "Required value" is Kubernetes' text for a missing field.
  return complaints.some(
    (complaint) =>
      complaint.includes('Required value') || isAboutHiddenValue(complaint, hiddenFields),
  );
}

class ObjectApplier {
  readonly problems: RuleProblem[] = [];
  readonly unapplied: KubeObject[] = [];
  readonly #policy: SyncPolicy;
  readonly #trial: Trial;

  constructor(policy: SyncPolicy, trial: Trial) {
    this.#policy = policy;
    this.#trial = trial;
  }

  /** If the substitute of an unknown value is rejected, the object is applied without that field. */
  async apply(object: KubeObject, send: ApplyFunction): Promise<void> {
    const rejection = await this.#attempt(object, send);
    if (rejection === undefined) return;
    if (listHiddenFields(object).length === 0) throw rejection.error;
    await this.#applyWithoutSubstitutes(object, rejection, send);
    this.problems.push(
      problemOf(deliveryFailedRule, {
        object: this.#trial.nameOfManifest(object),
        message: `it was rejected: ${rejection.message}`,
        evidence: hiddenValuePrefix,
      }),
    );
  }

  /** Leaves out the substitutes that the rejection names, and then all of them. */
  async #applyWithoutSubstitutes(
    object: KubeObject,
    first: Rejection,
    send: ApplyFunction,
  ): Promise<void> {
    const attemptWithout = (about?: string): Promise<Rejection | undefined> =>
      // Safe because a manifest's kind and apiVersion are never encrypted.
      this.#attempt(withoutHiddenFields(object, about) as KubeObject, send);
    if ((await attemptWithout(first.message)) === undefined) return;
    const last = await attemptWithout();
    if (last === undefined) return;
    if (!followsFromRemoval(object, first, last)) throw last.error;
    this.unapplied.push(object);
  }

  /** Resolves to undefined if the object is accepted. */
  async #attempt(object: KubeObject, send: ApplyFunction): Promise<Rejection | undefined> {
    try {
      await this.#applyObject(object, send);
      return undefined;
    } catch (error) {
      return { error, message: errorMessage(error) };
    }
  }

  async #applyObject(manifest: KubeObject, send: ApplyFunction): Promise<void> {
    const options = this.#policy.applyOptionsOf(manifest);
    if (options.mode === 'skip') return;
    const object = this.#prepare(manifest, options);
    const live = await findLive(this.#trial, object);
    if (live !== undefined && options.mode === 'create-only') return;
    if (live === undefined) return this.#write(object, options, send);
    if (options.recreates !== 'always') {
      try {
        await this.#write(object, options, send, live);
        return;
      } catch (error) {
        if (options.recreates === 'never' || !immutableText.test(errorMessage(error))) throw error;
      }
    }
    await deleteObject(this.#trial, live);
    await waitForDeletions(this.#trial);
    await this.#write(object, options, send);
  }

  /** Returns the object as the tool sends it. */
  #prepare(manifest: KubeObject, { mode }: ApplyOptions): KubeObject {
    const trial = this.#trial;
    const name = trial.nameOfManifest(manifest);
    const resource = trial.cluster.resources().find((it) => isKind(it, groupKindOf(manifest)));
    const isFlux = this.#policy.tool === 'Flux';
    // The scope of a stand-in is only a guess.
    const isNamespaced = resource?.scope === 'Namespaced' && !hasStandInCrd(trial, resource);
    if (isFlux && isNamespaced && !manifest.metadata.namespace)
      throw new Error(
        "namespace not specified; set metadata.namespace, or the Kustomization's targetNamespace",
      );
    if (mode === 'client-side' && isTooLargeForClientSideApply(manifest))
      this.problems.push(
        problemOf(tooLargeForApplyRule, {
          object: name,
          severity: 'error',
          message:
            "it is too large for Argo CD's client-side apply, whose annotation is limited to 256 KiB",
          advice: '; set the sync option ServerSideApply=true',
        }),
      );
    const { namespace, ...metadata } = manifest.metadata;
    const object = {
      ...manifest,
      metadata:
        name.namespace === undefined
          ? metadata
          : { ...metadata, namespace: namespace || name.namespace },
    };
    return isFlux && resource?.isCustom !== true ? normalize(object) : object;
  }

  async #write(
    object: KubeObject,
    { mode }: ApplyOptions,
    send: ApplyFunction,
    live?: KubeObject,
  ): Promise<void> {
    const fieldManager = fieldManagers[this.#policy.tool];
    if (mode === 'replace' && live !== undefined) {
      const metadata = { ...object.metadata, resourceVersion: live.metadata.resourceVersion ?? '' };
      await this.#trial.cluster
        .adminClient(adminName)
        .update({ ...object, metadata }, { fieldManager });
      return;
    }
    const serverSide = mode !== 'client-side' && mode !== 'replace';
    await send(object, { fieldManager, serverSide, forceConflicts: serverSide });
  }
}

const stringMapFields = ['annotations', 'data', 'labels', 'stringData'];

/** As when Go decodes it, a null becomes an empty string in a map of strings, and otherwise nothing. */
function decodeNullsAsGo(value: Json | undefined, field = ''): Json {
  if (Array.isArray(value)) return value.map((item) => decodeNullsAsGo(item));
  if (!isJsonObject(value)) return value ?? null;
  const entries = Object.entries(value).flatMap(([key, member]): [string, Json][] => {
    if (member !== null && member !== undefined) return [[key, decodeNullsAsGo(member, key)]];
    return stringMapFields.includes(field) ? [[key, '']] : [];
  });
  return Object.fromEntries(entries);
}

/**
 * Flux converts a built-in object to its Go type and back. It also moves `stringData` to `data`,
 * because server-side apply would otherwise never remove a key.
 */
function normalize(manifest: KubeObject): KubeObject {
  // Safe because only nulls are removed.
  const object = decodeNullsAsGo(manifest) as KubeObject;
  const texts = Object.entries(getStringMap(object, 'stringData'));
  const isValid = texts.length === Object.keys(getObject(object, 'stringData') ?? {}).length;
  if (object.kind !== 'Secret' || texts.length === 0 || !isValid) return object;
  const encoded = texts.map(([key, text]) => [key, Buffer.from(text).toString('base64')] as const);
  delete object['stringData'];
  return { ...object, data: { ...getObject(object, 'data'), ...Object.fromEntries(encoded) } };
}
