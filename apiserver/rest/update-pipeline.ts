// The pipeline shared by PUT, patch, apply and subresource updates: preconditions, field resets,
// managedFields, admission and validation. The outcome is a write, a no-op, or a deletion when the
// last finalizer is removed.
import type { AdmissionRequest } from '../admission/chain.js';
import { badRequest, conflict, staleObject } from '../apimachinery/api-error.js';
import { invalidObject, type FieldError } from '../apimachinery/validation/field-error.js';
import { equalJson } from '../apimachinery/json/json.js';
import type { JsonObject, KubeObject, ObjectMeta } from '../apimachinery/kube-object.js';
import { validateObjectMetaUpdate } from '../apimachinery/validation/object-meta.js';
import { keepTimesWhenUnchanged } from '../patch/managed-fields/apply.js';
import type { Guard } from '../storage/preconditions.js';
import { guardedBy, type Outcome, type StoredObject } from '../storage/object-store.js';
import { refuseHopeless, refuseInvalid, ruleErrors, structuralErrors, warn } from './validate.js';
import { definitionGuards } from './crd-precondition.js';
import { recordWrite } from './managed-fields.js';
import { judgedFairly } from './legacy-object-validation.js';
import { settleOtherVersions } from './conversion/managed-fields.js';
import { Ratcheting } from './ratcheting.js';
import { optionsOf } from './query-options.js';
import { guardsOf } from './rest-request.js';
import { allocationContext, type WriteCall } from './rest-deps.js';
import { restoreStatusZeros } from './status-zeros.js';

/**
 * The object that admission sees when it differs from the stored one, such as a Scale or Binding.
 */
export interface AdmissionView {
  readonly request: Partial<AdmissionRequest>;
  /** Copies the mutations made by admission to the stored object. */
  readonly take: () => void;
}

/** Defines which fields an endpoint may change and how it validates them. */
export interface UpdateRules {
  /** Resets the fields that this endpoint must not change. */
  readonly isolate: (next: KubeObject, old: KubeObject) => void;
  /** Runs the kind's strategy after mutating admission. */
  readonly prepare?: (write: WriteCall, next: KubeObject, old: KubeObject) => void;
  readonly validate: (write: WriteCall, next: KubeObject, old: KubeObject) => FieldError[];
  readonly viewOf?: (next: KubeObject, old: KubeObject) => AdmissionView;
  /** True for the main endpoint, which preserves status, allocates addresses and emits warnings. */
  readonly isMain: boolean;
  /** `applied`: managedFields are already up to date. `none`: the write changes no ownership. */
  readonly ownership: 'record' | 'applied' | 'none';
  /** If true, the generation is never incremented. */
  readonly countsNothing?: boolean;
}

export const mainRules: UpdateRules = {
  isolate: () => undefined,
  prepare: ({ resource, context }, next, old) =>
    resource.strategy.prepareForUpdate?.(next, old, context),
  validate: ({ resource: { strategy } }, next, old) => [
    ...(strategy.validate?.(next) ?? []),
    ...(strategy.validateUpdate?.(next, old) ?? []),
  ],
  isMain: true,
  ownership: 'record',
};

export async function updateObject(
  write: WriteCall,
  current: StoredObject,
  next: KubeObject,
  rules: UpdateRules,
): Promise<Outcome> {
  const { rest, call, resource, turns } = write;
  const { strategy } = resource;
  const old = current.object;
  turns.expect(current.sizeBytes);
  await turns.next();
  checkPreconditions(write, next, old);
  const { resourceVersion } = next.metadata;
  carryMetadata(next, old);
  keepOthers(write, next, old, rules);
  if (rules.ownership === 'record') await turns.run(recordWrite(write, old, next));
  if (rules.ownership !== 'none') await settleOtherVersions(write, old, next, rules.ownership);
  await turns.next();
  const guards = [...(await guardsOf(call, old)), ...definitionGuards(rest, resource)];
  const view = rules.viewOf?.(next, old);
  const admitted = { ...admittedUpdate(write, old, next, guards), ...view?.request };
  await showing(next, resourceVersion, () => rest.admission.mutate(admitted));
  view?.take();
  // Reset again, because webhooks that mutate the spec are also called for /status.
  keepOthers(write, next, old, rules);
  carry(next, old, 'creationTimestamp');
  rules.prepare?.(write, next, old);
  restoreStatusZeros(write, next);
  if (rules.countsNothing !== true) settleGeneration(write, next, old, rules.isMain);
  await turns.next();
  const updated = { subresource: call.subresource, old };
  const ratcheting = new Ratcheting(write, next, old, (object) => [
    ...structuralErrors(rest, resource, object, updated),
    ...rules.validate(write, object, old),
  ]);
  const structural = await ratcheting.settle(structuralErrors(rest, resource, next, updated));
  await turns.next();
  refuseHopeless(resource, next, structural);
  const found = await judgedFairly(write, old, (before) => rules.validate(write, next, before));
  const violations = [
    ...structural,
    ...validateObjectMetaUpdate(next.metadata, old.metadata, 'metadata'),
    ...(await ratcheting.settle(found)),
  ];
  const broken = await ratcheting.settle(await ruleErrors(write, next, old, structural));
  refuseInvalid(resource, next, [...violations, ...broken]);
  if (rules.isMain) await warn(write, next, old);
  await showing(next, old.metadata.resourceVersion, () => rest.admission.validate(admitted));
  if (turns.isLarge) await turns.next();
  if (rules.isMain) {
    const allocation = allocationContext(write, guards);
    refuseInvalid(resource, next, (await strategy.allocate?.(next, old, allocation)) ?? []);
  }
  await turns.next();
  const outcome = outcomeOf(next, old);
  await turns.next();
  return guardedBy(guards, outcome);
}

/** Sets resourceVersion while admission runs. The stored object must not contain it. */
async function showing(
  { metadata }: KubeObject,
  version: string | undefined,
  ask: () => Promise<void>,
): Promise<void> {
  if (version !== undefined) metadata.resourceVersion = version;
  await ask();
  delete metadata.resourceVersion;
}

const admittedUpdate = (
  { call, resource, parameters }: WriteCall,
  old: KubeObject,
  next: KubeObject,
  guards: Guard[],
): AdmissionRequest => ({
  operation: 'UPDATE',
  verb: call.verb,
  resource,
  subresource: call.subresource,
  namespace: next.metadata.namespace,
  name: next.metadata.name ?? '',
  object: next,
  oldObject: old,
  user: call.user,
  isDryRun: parameters.isDryRun,
  options: () => optionsOf('UpdateOptions', call.query),
  warn: call.warn,
  annotate: call.annotate,
  signal: call.signal,
  id: call.id,
  guards,
});

function keepOthers(
  { resource }: WriteCall,
  next: KubeObject,
  old: KubeObject,
  { isolate, isMain }: UpdateRules,
): void {
  isolate(next, old);
  if (isMain && resource.subresources['status'] !== undefined) keepStatus(next, old);
}

/** Restores the old status, which only /status may change. */
function keepStatus(next: KubeObject, old: KubeObject): void {
  if (old['status'] === undefined) delete next['status'];
  else next['status'] = old['status'];
}

/**
 * An update that changes only managedFields timestamps is a no-op and keeps its resourceVersion.
 */
function outcomeOf(next: KubeObject, old: KubeObject): Outcome {
  if (isFinished(next)) return { type: 'delete', object: next };
  const metadata = { ...old.metadata };
  delete metadata.resourceVersion;
  if (keepTimesWhenUnchanged({ ...old, metadata }, next)) return { type: 'unchanged' };
  return { type: 'put', object: next };
}

/** Returns true if the object is terminating, with no grace period and no finalizers left. */
export function isFinished(object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds !== 0) return false;
  return finalizers.length === 0 && namespaceFinalizers(object).length === 0;
}

/** Only namespaces have finalizers in their spec. */
export function namespaceFinalizers(object: KubeObject): readonly unknown[] {
  if (object.kind !== 'Namespace' || object.apiVersion !== 'v1') return [];
  // Safe because the object was checked against its schema.
  const spec = object['spec'] as JsonObject | undefined;
  // Safe because the object was checked against its schema.
  return (spec?.['finalizers'] as unknown[] | undefined) ?? [];
}

function checkPreconditions(
  { call, resource }: WriteCall,
  next: KubeObject,
  old: KubeObject,
): void {
  const { name = '' } = old.metadata;
  const { uid = '' } = next.metadata;
  // A patch with a different UID fails validation instead, and controllers rely on that error.
  if (call.verb === 'update' && uid !== '' && uid !== old.metadata.uid) {
    throw conflict(resource, name, uidMismatch(uid, old.metadata.uid ?? ''));
  }
  const version = next.metadata.resourceVersion ?? '';
  if (version === '' || version === '0') {
    if (resource.strategy.allowUnconditionalUpdate !== false) return;
    const { group, plural } = resource;
    throw invalidObject({ group, kind: plural }, name, [versionRequired]);
  }
  if (!/^\d+$/.test(version)) {
    const shown = JSON.stringify(version);
    throw badRequest(
      `resourceVersion: Invalid value: ${shown}: strconv.ParseUint: parsing ${shown}: invalid syntax`,
    );
  }
  if (version !== old.metadata.resourceVersion) throw conflict(resource, name, staleObject);
}

const versionRequired: FieldError = {
  reason: 'FieldValueInvalid',
  field: 'metadata.resourceVersion',
  message: 'Invalid value: 0: must be specified for an update',
};

export const uidMismatch = (asked: string, found: string): string =>
  `Precondition failed: UID in precondition: ${asked}, UID in object meta: ${found}`;

/** Copies server-managed and omitted metadata from `old`. Immutability is validated afterwards. */
function carryMetadata(next: KubeObject, old: KubeObject): void {
  delete next.metadata['selfLink'];
  delete next.metadata.resourceVersion;
  carry(next, old, 'creationTimestamp');
  carry(next, old, 'generation');
  carry(next, old, 'namespace');
  for (const name of mayBeAbsent) if ((next.metadata[name] ?? '') === '') carry(next, old, name);
}

const mayBeAbsent = ['uid', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const;

function carry(next: KubeObject, { metadata }: KubeObject, name: keyof ObjectMeta & string): void {
  if (metadata[name] === undefined) Reflect.deleteProperty(next.metadata, name);
  else next.metadata[name] = metadata[name];
}

/**
 * Increments the generation if anything other than status and most metadata changed. The status of
 * a custom resource counts if it has no status subresource.
 */
function settleGeneration(
  { resource }: WriteCall,
  next: KubeObject,
  old: KubeObject,
  isMain: boolean,
): void {
  if (!resource.hasGeneration || resource.strategy.countsNothing === true) return;
  const members = new Set([...Object.keys(next), ...Object.keys(old)]);
  members.delete('metadata');
  if (resource.isCustom !== true || resource.subresources['status'] !== undefined)
    members.delete('status');
  const also = isMain ? resource.strategy.countsMetadata : undefined;
  const isChanged =
    [...members].some((member) => !equalJson(next[member], old[member])) ||
    (also !== undefined && !equalJson(next.metadata[also] ?? {}, old.metadata[also] ?? {}));
  const generation = old.metadata.generation ?? 0;
  if (isChanged || generation > 0) next.metadata.generation = generation + (isChanged ? 1 : 0);
}
