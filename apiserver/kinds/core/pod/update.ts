// Validates Pod updates. `mutableFields` lists the fields that may change, and all other changes
// are reported in one final error. Fields that may change in only one direction, such as a deadline
// that may only decrease, have their own checks before that.
import { ownValue } from '../../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import { formatDiff, type DiffIgnore } from '../../validation/diff.ts';
import {
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  shortCircuit,
  type ObjectValidator,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getInt,
  isSet,
  getOptionalInt,
  getString,
  getStringMap,
  decodedEqual,
} from '../../../apimachinery/field-accessors.ts';
import { between } from '../../validation/value-validators.ts';
import { appArmorPrefix, mirrorAnnotation } from './annotations.ts';
import { noSurroundingWhitespace } from './containers.ts';
import { toleration } from './scheduling.ts';

const ignore = (): boolean => true;

const mutableFields: DiffIgnore = {
  containers: { image: ignore },
  initContainers: { image: ignore },
  activeDeadlineSeconds: ignore,
  tolerations: ignore,
  schedulingGates: ignore,
  // Negative values used to be accepted and mean 1.
  terminationGracePeriodSeconds: (before, after) => Number(before) < 0 && after === 1,
};
/**
 * The scheduler ignores a Pod until its last scheduling gate is removed, so more fields may change
 * until then (KEP-3838).
 */
const mutableWhileGated: Readonly<Record<string, DiffIgnore>> = {
  ...mutableFields,
  nodeSelector: ignore,
};

const immutableSpecMessage =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)';

/** Validates the new spec. `ctx.old` is the old spec. */
type SpecValidator = ObjectValidator<JsonObject>;

const isGated = (spec: JsonObject): boolean => getObjects(spec, 'schedulingGates').length > 0;

const sameCount =
  (field: string): SpecValidator =>
  (spec, ctx) => {
    if (getObjects(spec, field).length !== getObjects(ctx.old, field).length)
      ctx.forbidden(field, 'pod updates may not add or remove containers');
  };

const images = objectValidator({ image: mustBeNonEmpty(noSurroundingWhitespace) });

const deadline = 'activeDeadlineSeconds';
const checkDeadlineNotIncreased: SpecValidator = (spec, ctx) => {
  const before = getOptionalInt(ctx.old, deadline);
  if (before !== undefined && getInt(spec, deadline) > before)
    ctx.invalid(deadline, spec[deadline], 'must be less than or equal to previous value');
};
const checkDeadlineNotRemoved: SpecValidator = (spec, ctx) => {
  if (isSet(ctx.old, deadline) && !isSet(spec, deadline))
    ctx.invalid(deadline, null, 'must not update from a positive integer to nil value');
};

/**
 * Returns a key that covers every field except `tolerationSeconds`. The length prefixes keep the
 * concatenation unambiguous. It must be cheap, because a list can have half a million tolerations.
 */
function tolerationKey(item: JsonObject): string {
  const [key, operator, value] = [
    getString(item, 'key'),
    getString(item, 'operator'),
    getString(item, 'value'),
  ];
  return `${key.length} ${operator.length} ${value.length} ${key}${operator}${value}${getString(item, 'effect')}`;
}

const tolerations = eachItem(toleration);

const checkTolerationsRetained: SpecValidator = (spec, ctx) => {
  const current = new Set(getObjects(spec, 'tolerations').map(tolerationKey));
  if (!getObjects(ctx.old, 'tolerations').every((item) => current.has(tolerationKey(item))))
    ctx.forbidden(
      'tolerations',
      'existing toleration can not be modified except its tolerationSeconds',
    );
  else ctx.check('tolerations', spec['tolerations'], tolerations);
};

const checkNoGateAdded: SpecValidator = (spec, ctx) => {
  const before = new Set(
    getObjects(ctx.old, 'schedulingGates').map((gate) => getString(gate, 'name')),
  );
  const names = getObjects(spec, 'schedulingGates').map((gate) => getString(gate, 'name'));
  const lastIndexes = new Map(names.map((name, index) => [name, index]));
  ctx.each('schedulingGates', names, (name, _ctx, index) => {
    if (!before.has(name) && lastIndexes.get(name) === index)
      ctx.forbidden('name', `only deletion is allowed, but found new scheduling gate '${name}'`);
  });
};

const checkNodeSelectorAdditive: SpecValidator = (spec, ctx) => {
  const next = getStringMap(spec, 'nodeSelector');
  const before = Object.entries(getStringMap(ctx.old, 'nodeSelector'));
  if (isGated(ctx.old) && before.some(([key, value]) => ownValue(next, key) !== value))
    ctx.invalid(
      'nodeSelector',
      spec['nodeSelector'] ?? null,
      'only additions to spec.nodeSelector are allowed (no mutations or deletions)',
    );
};

const requiredAffinityPath = [
  'nodeAffinity',
  'requiredDuringSchedulingIgnoredDuringExecution',
] as const;
const getRequiredTerms = (spec: JsonObject): readonly JsonObject[] =>
  getObjects(spec, 'affinity', ...requiredAffinityPath, 'nodeSelectorTerms');

/**
 * Terms are ORed and their requirements are ANDed, so adding requirements can only match fewer
 * nodes.
 */
const checkAffinityNarrowed: SpecValidator = (spec, ctx) => {
  const before = getRequiredTerms(ctx.old);
  if (before.length === 0 || !isGated(ctx.old)) return;
  const next = getRequiredTerms(spec);
  const field = `affinity.${requiredAffinityPath.join('.')}.nodeSelectorTerms`;
  if (next.length !== before.length)
    ctx.invalid(
      field,
      next.length === 0 ? null : next.map(toGoTerm),
      'no additions/deletions to non-empty NodeSelectorTerms list are allowed',
    );
  else
    ctx.each(field, next, (term, _ctx, index) => {
      if (!isNarrower(term, before[index] ?? {}))
        ctx.invalid('', toGoTerm(term), 'only additions are allowed (no mutations or deletions)');
    });
};

const requirementLists = ['matchExpressions', 'matchFields'] as const;

/** An empty term matches no nodes, so adding requirements to it would widen it. */
const isNarrower = (term: JsonObject, before: JsonObject): boolean =>
  requirementLists.some((field) => getObjects(before, field).length > 0)
    ? requirementLists.every((field) => {
        const current = getObjects(term, field);
        return getObjects(before, field).every((item, index) => decodedEqual(item, current[index]));
      })
    : decodedEqual(term, before);

/** Formats a term as kube-apiserver's errors do: with Go field names and including unset fields. */
const toGoTerm = (term: JsonObject): JsonObject => ({
  MatchExpressions: toGoRequirements(term['matchExpressions']),
  MatchFields: toGoRequirements(term['matchFields']),
});

const toGoRequirements = (value: Json | undefined): Json =>
  !Array.isArray(value)
    ? null
    : value.filter(isJsonObject).map((item) => ({
        Key: item['key'] ?? '',
        Operator: item['operator'] ?? '',
        Values: item['values'] ?? null,
      }));

function mutableFieldsFor(spec: JsonObject, old: JsonObject): DiffIgnore {
  if (!isGated(old)) return mutableFields;
  // An affinity may be added or removed only together with a node affinity.
  const [before, after] = [old, spec].map((version) =>
    getObject(version, 'affinity', 'nodeAffinity'),
  );
  return decodedEqual(before, after)
    ? mutableWhileGated
    : { ...mutableWhileGated, affinity: { nodeAffinity: ignore } };
}

const checkNoOtherChanges: SpecValidator = (spec, ctx) => {
  const diff = formatDiff(ctx.old, spec, mutableFieldsFor(spec, ctx.old));
  if (diff !== '') ctx.forbidden('', `${immutableSpecMessage}\n${diff}`);
};

const checkSpec = shortCircuit<JsonObject>(
  { rule: sameCount('containers'), stopsOnError: true },
  { rule: sameCount('initContainers'), stopsOnError: true },
  { rule: objectValidator({ containers: eachItem(images), initContainers: eachItem(images) }) },
  { rule: objectValidator({ [deadline]: ifSet(between(0, 2_147_483_647)) }), stopsOnError: true },
  { rule: checkDeadlineNotIncreased, stopsOnError: true },
  { rule: checkDeadlineNotRemoved },
  { rule: checkTolerationsRetained },
  { rule: checkNoGateAdded },
  { rule: checkNodeSelectorAdditive },
  { rule: checkAffinityNarrowed },
  { rule: checkNoOtherChanges },
);

/** Validates changes to the spec. Metadata is validated generically for all kinds. */
export const checkPodUpdate: ObjectValidator<KubeObject> = (pod, ctx) => {
  ctx
    .withScope(getObject(ctx.old, 'spec') ?? {})
    .check('spec', getObject(pod, 'spec') ?? {}, checkSpec);
};

/** These annotations are immutable, because the kubelet reads them only once. */
const immutableAnnotations = [
  { description: 'AppArmor annotations', matches: (key: string) => key.startsWith(appArmorPrefix) },
  { description: 'mirror pod annotation', matches: (key: string) => key === mirrorAnnotation },
];

/** Applies to every update of a Pod, including status updates. */
export const checkAnnotationsUpdate: ObjectValidator<KubeObject> = (pod, ctx) => {
  const before = getStringMap(ctx.old, 'metadata', 'annotations');
  const next = getStringMap(pod, 'metadata', 'annotations');
  for (const key of new Set([...Object.keys(before), ...Object.keys(next)])) {
    const match = immutableAnnotations.find(({ matches }) => matches(key));
    const old = ownValue(before, key);
    if (match === undefined || old === ownValue(next, key)) continue;
    const change = old === undefined ? 'add' : 'remove or update';
    ctx.forbidden(`metadata.annotations[${key}]`, `may not ${change} ${match.description}`);
  }
};
