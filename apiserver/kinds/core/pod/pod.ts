// Strategy for Pod, including its initial status and the grace period of its deletion.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { textAt } from '../../columns/cells.js';
import type { Kind } from '../../kind.js';
import {
  child,
  children,
  optionalInteger,
  text,
  textMap,
} from '../../validation/field-accessors.js';
import { keepStatus } from '../../validation/status.js';
import { annotationsMatchFields, mirrorAnnotation, podAnnotations } from './annotations.js';
import { podColumns, podRowConditions } from './columns.js';
import { noneOf } from '../../validation/union-validators.js';
import { against, againstOld, facts, list, struct } from '../../validation/validators.js';
import { podDefaults } from './defaults.js';
import { mergeLabelKeys } from './label-keys.js';
import { qosClassOf } from './pod-resources.js';
import { takeAppArmorProfiles } from './seccomp-apparmor.js';
import type { PodIdentity } from './validation-context.js';
import type { StrategyContext } from '../../resource.js';
import { podSpec } from './spec.js';
import { checkPodStatus, preparePodStatus } from './status.js';
import { checkAnnotationsUpdate, checkPodUpdate } from './update.js';
import { podWarnings } from './warnings.js';

const withoutAccount = facts({
  volumes: list({
    projected: {
      sources: list(
        facts(
          noneOf(
            ['serviceAccountToken'],
            'must not be specified when serviceAccountName is not set',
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
const podFacts = facts(podAnnotations('metadata.annotations'), (pod, at) => {
  const identity: PodIdentity = { isPod: true, name: text(pod, 'metadata', 'name') };
  at.with(identity).check('spec', pod['spec'], struct(podSpec));
  if (text(pod, 'spec', 'serviceAccountName') === '') at.check('spec', pod['spec'], withoutAccount);
  const isStatic = Object.hasOwn(textMap(pod, 'metadata', 'annotations'), mirrorAnnotation);
  if (isStatic && children(pod, 'spec', 'resourceClaims').length > 0)
    at.forbidden('[]', 'static pods do not support resource claims');
});

const createdPod = facts((pod, at) => {
  const spec = child(pod, 'spec');
  if (children(spec, 'ephemeralContainers').length > 0)
    at.forbidden('spec.ephemeralContainers', 'cannot be set on create');
  if (text(spec, 'nodeName') !== '' && children(spec, 'schedulingGates').length > 0)
    at.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared');
}, annotationsMatchFields);

function prepareForCreate(pod: KubeObject, { now, warn }: StrategyContext): void {
  const spec = child(pod, 'spec') ?? {};
  const status: JsonObject = { phase: 'Pending', qosClass: qosClassOf(spec) };
  if (children(spec, 'schedulingGates').length > 0)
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
  pod.metadata.generation = 1;
  mergeLabelKeys(pod);
  takeAppArmorProfiles(pod, warn);
}

/**
 * Returns the grace period of a deletion. It is 0 for an unscheduled or finished Pod, because no
 * kubelet has containers to stop.
 */
function podGraceSeconds(pod: KubeObject, asked: number | undefined): number {
  const spec = child(pod, 'spec');
  const phase = text(pod, 'status', 'phase');
  if (text(spec, 'nodeName') === '' || phase === 'Failed' || phase === 'Succeeded') return 0;
  const seconds = asked ?? optionalInteger(spec, 'terminationGracePeriodSeconds') ?? 0;
  return seconds < 0 ? 1 : Math.min(seconds, graceMaxSeconds);
}

/** Go's maximum duration (292 years). Clients cannot parse a timestamp with a five-digit year. */
const graceMaxSeconds = 9_223_372_036;

export const pod: Kind = {
  shortNames: ['po'],
  categories: ['all'],
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: podColumns,
  rowConditions: podRowConditions,
  selectableFields: {
    'spec.nodeName': '',
    'spec.restartPolicy': '',
    'spec.schedulerName': '',
    'spec.serviceAccountName': '',
    'spec.hostNetwork': 'false',
    'status.phase': '',
    'status.nominatedNodeName': '',
    'status.podIP': (item) =>
      textAt(children(item, 'status', 'podIPs')[0], 'ip') || textAt(item, 'status', 'podIP'),
    // kube-apiserver accepts this field selector but never populates it.
    'status.podIPs': () => '',
  },

  applyDefaults: podDefaults,
  prepareForCreate,
  prepareForUpdate: keepStatus,
  validate: against(podFacts),
  validateCreate: against(createdPod),
  validateUpdate: againstOld(checkAnnotationsUpdate, checkPodUpdate),
  prepareForStatusUpdate: preparePodStatus,
  validateStatusUpdate: againstOld(checkAnnotationsUpdate, checkPodStatus),
  warnings: podWarnings,
  graceSeconds: podGraceSeconds,
};
