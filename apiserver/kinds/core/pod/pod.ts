// Strategy for Pod, including its initial status and the grace period of its deletion.
import type { JsonObject, KubeObject, Json } from '../../../apimachinery/kube-object.ts';
import { scalarAt } from '../../columns/cells.ts';
import type { Kind } from '../../kind.ts';
import {
  getObject,
  getObjects,
  getOptionalInt,
  getString,
  getStringMap,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import { keepStatus } from '../../validation/status.ts';
import { annotationsMatchFields, mirrorAnnotation, podAnnotations } from './annotations.ts';
import { podColumns, podRowConditions, readPodColumnMembers } from './columns.ts';
import { noneOf } from '../../validation/union-validators.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  eachItem,
  evenIfUnset,
} from '../../validation/validators.ts';
import { podDefaults } from './defaults.ts';
import { computeQosClass } from './pod-resources.ts';
import { applyAppArmorAnnotations } from './seccomp-apparmor.ts';
import { isPodTerminal } from './status-columns.ts';
import type { PodIdentity } from './validation-context.ts';
import type { StrategyContext } from '../../resource.ts';
import { podSpec } from './spec.ts';
import { checkPodStatus, preparePodStatus } from './status.ts';
import { checkAnnotationsUpdate, checkPodUpdate } from './update.ts';
import { podWarnings } from './warnings.ts';
import { ipWarnings } from '../../validation/address-warnings.ts';
import { defaultRelease, type Release } from '../../../releases/release.ts';
import { sameValue } from '../../validation/ratcheting.ts';

const noTokenProjections = objectValidator({
  volumes: eachItem({
    projected: {
      sources: eachItem(
        objectValidator(
          noneOf(
            ['serviceAccountToken'],
            'must not be specified when serviceAccountName is not set',
            { reads: ['serviceAccountName'] },
          ),
        ),
      ),
    },
  }),
});

/**
 * Validates a Pod's annotations and spec. Also applies to the ephemeralcontainers and resize
 * subresources.
 */
const podFields = objectValidator(podAnnotations('metadata.annotations'), (pod, ctx) => {
  const identity: PodIdentity = { isPod: true, name: getString(pod, 'metadata', 'name') };
  ctx.withScope(identity).check('spec', pod['spec'], evenIfUnset(podSpec));
  if (getString(pod, 'spec', 'serviceAccountName') === '')
    ctx.check('spec', pod['spec'], noTokenProjections);
  const isStatic = Object.hasOwn(getStringMap(pod, 'metadata', 'annotations'), mirrorAnnotation);
  if (isStatic && getObjects(pod, 'spec', 'resourceClaims').length > 0)
    ctx.forbidden('[]', 'static pods do not support resource claims');
});

const createOnlyChecks = objectValidator((pod, ctx) => {
  const spec = getObject(pod, 'spec');
  if (getObjects(spec, 'ephemeralContainers').length > 0)
    ctx.forbidden('spec.ephemeralContainers', 'cannot be set on create');
  if (getString(spec, 'nodeName') !== '' && getObjects(spec, 'schedulingGates').length > 0)
    ctx.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared');
}, annotationsMatchFields);

function prepareForCreate(
  pod: KubeObject,
  { now, warn, release = defaultRelease }: StrategyContext,
): void {
  const spec = getObject(pod, 'spec') ?? {};
  // Before 1.37, the class that the client sent is kept.
  const sentClass = release.hasRule(37) ? '' : getString(pod, 'status', 'qosClass');
  const status: JsonObject = {
    phase: 'Pending',
    qosClass: sentClass || computeQosClass(spec, release),
  };
  if (getObjects(spec, 'schedulingGates').length > 0)
    status['conditions'] = [
      {
        type: 'PodScheduled',
        status: 'False',
        lastProbeTime: null,
        lastTransitionTime: now,
        reason: 'SchedulingGated',
        message: 'Scheduling is blocked due to non-empty scheduling gates',
      },
    ];
  pod['status'] = status;
  mergeLabelKeys(pod, release);
  applyAppArmorAnnotations(pod, warn);
}

/**
 * Returns the grace period of a deletion. It is 0 for an unscheduled or finished Pod, because no
 * kubelet has containers to stop.
 */
function podGraceSeconds(pod: KubeObject, requestedSeconds: number | undefined): number {
  const spec = getObject(pod, 'spec');
  if (getString(spec, 'nodeName') === '' || isPodTerminal(pod)) return 0;
  const seconds = requestedSeconds ?? getOptionalInt(spec, 'terminationGracePeriodSeconds') ?? 0;
  return seconds < 0 ? 1 : Math.min(seconds, maxGraceSeconds);
}

/** Go's maximum duration (292 years). Clients cannot parse a timestamp with a five-digit year. */
const maxGraceSeconds = 9_223_372_036;

export const pod: Kind = {
  shortNames: ['po'],
  categories: ['all'],
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: podColumns,
  rowConditions: podRowConditions,
  readColumnMembers: readPodColumnMembers,
  selectableFields: {
    'spec.nodeName': { whenUnset: '' },
    'spec.restartPolicy': { whenUnset: '' },
    'spec.schedulerName': { whenUnset: '' },
    'spec.serviceAccountName': { whenUnset: '' },
    'spec.hostNetwork': { whenUnset: 'false' },
    'status.phase': { whenUnset: '' },
    'status.nominatedNodeName': { whenUnset: '' },
    'status.podIP': (item) =>
      scalarAt(getObjects(item, 'status', 'podIPs')[0], 'ip') || scalarAt(item, 'status', 'podIP'),
    // kube-apiserver accepts this field selector but never populates it.
    'status.podIPs': () => '',
  },

  applyDefaults: podDefaults,
  prepareForCreate,
  prepareForUpdate: keepStatus,
  validate: createValidator(podFields),
  validateCreate: createValidator(createOnlyChecks),
  validateUpdate: createUpdateValidator(checkAnnotationsUpdate, checkPodUpdate),
  prepareForStatusUpdate: preparePodStatus,
  validateStatusUpdate: createUpdateValidator(
    checkAnnotationsUpdate,
    podAnnotations('metadata.annotations'),
    checkPodStatus,
  ),
  statusWarnings: ipWarnings('status.podIPs.ip', 'status.hostIPs.ip'),
  warnings: podWarnings,
  graceSeconds: podGraceSeconds,
  ratchets: [sameValue(/^status\.(podIPs|hostIPs)\b/)],
};

// Implements `matchLabelKeys` and `mismatchLabelKeys` (KEP-3243, KEP-3633). On create, the Pod's
// label values are merged into the selectors, so that consumers only need to read the selector.

const affinityLists = [
  'requiredDuringSchedulingIgnoredDuringExecution',
  'preferredDuringSchedulingIgnoredDuringExecution',
];

function mergeLabelKeys(pod: JsonObject, release: Release): void {
  const spec = getObject(pod, 'spec');
  const affinity = getObject(spec, 'affinity');
  const constraints = release.hasRule(34) ? getObjects(spec, 'topologySpreadConstraints') : [];
  if (affinity === undefined && constraints.length === 0) return;
  const labels = getStringMap(pod, 'metadata', 'labels');
  for (const kind of ['podAffinity', 'podAntiAffinity'])
    for (const list of affinityLists)
      for (const term of getObjects(affinity, kind, list)) {
        const affinityTerm = getObject(term, 'podAffinityTerm') ?? term;
        addExpressions(affinityTerm, 'matchLabelKeys', 'In', labels);
        addExpressions(affinityTerm, 'mismatchLabelKeys', 'NotIn', labels);
      }
  for (const constraint of constraints) addExpressions(constraint, 'matchLabelKeys', 'In', labels);
}

function addExpressions(
  term: JsonObject,
  keysField: string,
  operator: 'In' | 'NotIn',
  labels: Readonly<Record<string, string>>,
): void {
  const keys = getStrings(term, keysField);
  const selector = getObject(term, 'labelSelector');
  if (keys.length === 0 || selector === undefined) return;
  const added: Json[] = keys
    .filter((key) => Object.hasOwn(labels, key))
    .map((key) => ({ key, operator, values: [labels[key] ?? ''] }));
  if (added.length === 0) return;
  const current = selector['matchExpressions'];
  selector['matchExpressions'] = [...(Array.isArray(current) ? current : []), ...added];
}
