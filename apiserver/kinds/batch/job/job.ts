// Strategy for Job. The selector is generated from the Job's UID, so that two Jobs never select the
// same Pods.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { validateDns1123Label } from '../../../apimachinery/validation/names.ts';
import {
  labelSelectorFrom,
  validateLabelSelector,
} from '../../../apimachinery/selectors/label-selector.ts';
import {
  column,
  workloadWideColumns,
  scalarOr,
  withNameAndAge,
  findCondition,
  scalarAt,
} from '../../columns/cells.ts';
import type { Kind } from '../../kind.ts';
import {
  defaultLabelsFromTemplate,
  templateDefaults,
  hasLabelsFromTemplate,
} from '../../core/pod/defaults.ts';
import { workloadWarnings } from '../../core/pod/warnings.ts';
import {
  defaultObject,
  defaults,
  itemDefaults,
  defaultIf,
  whenEmpty,
} from '../../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  mustBeSet,
  evenIfUnset,
  type ObjectValidator,
  immutableFields,
  fromRelease,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getBool,
  getInt,
  isSet,
  getOptionalInt,
  getString,
  getStringMap,
  withFieldsFrom,
  decodedEqual,
} from '../../../apimachinery/field-accessors.ts';
import { clearStatus, keepStatus } from '../../validation/status.ts';
import { checkSelectorMatchesTemplate } from '../../validation/template-selector.ts';
import { labelSelector } from '../../validation/value-validators.ts';
import { jobSpec } from './job-spec.ts';
import { hasJobCondition, getJobStatus } from './job-status-transitions.ts';
import { validateJobStatusUpdate } from './job-status.ts';
import { ageOf, humanDuration } from '../../columns/duration.ts';
import type { Cell } from '../../resource.ts';
import type { Release } from '../../../releases/release.ts';

const uidLabel = 'batch.kubernetes.io/controller-uid';
const nameLabel = 'batch.kubernetes.io/job-name';
/** The unprefixed labels that predate Kubernetes 1.27. Controllers still read them. */
const legacyUidLabel = 'controller-uid';
const legacyNameLabel = 'job-name';

const backoffLimit = 6;
const maxInt32 = 2 ** 31 - 1;

/** Defaults for a JobSpec that also apply inside a CronJob. */
export const jobTemplateDefaults = defaults({
  podFailurePolicy: defaults({
    rules: itemDefaults({ onPodConditions: itemDefaults({ status: whenEmpty('True') }) }),
  }),
  template: templateDefaults,
});

const jobDefaults = defaults({
  spec: defaultObject(
    {
      // `completions` defaults to 1 only if `parallelism` is unset too.
      completions: defaultIf((spec) => !isSet(spec, 'parallelism'), 1),
      parallelism: 1,
      backoffLimit: (limit, spec) =>
        limit ?? (isSet(spec, 'backoffLimitPerIndex') ? maxInt32 : backoffLimit),
      completionMode: 'NonIndexed',
      suspend: false,
      manualSelector: false,
      podReplacementPolicy: (policy, spec) =>
        policy ?? (isSet(spec, 'podFailurePolicy') ? 'Failed' : 'TerminatingOrFailed'),
    },
    jobTemplateDefaults,
  ),
});

function prepareForCreate(job: KubeObject): void {
  clearStatus()(job);
  const spec = getOrCreateObject(job, 'spec');
  if (getBool(spec, 'manualSelector')) return;
  const { uid = '' } = job.metadata;
  const template = getOrCreateObject(getOrCreateObject(spec, 'template'), 'metadata');
  // If the Job's labels were defaulted from the template, copy them again below so that they
  // include the generated labels.
  if (hasLabelsFromTemplate(job)) delete job.metadata.labels;
  // A label that the user set is not overwritten. Validation reports it if it is wrong.
  template['labels'] = { ...generatedLabels(job.metadata), ...getStringMap(template, 'labels') };
  const selector = getOrCreateObject(spec, 'selector');
  selector['matchLabels'] = { [uidLabel]: uid, ...getStringMap(selector, 'matchLabels') };
  defaultLabelsFromTemplate(job);
}

function generatedLabels(metadata: JsonObject | undefined): Record<string, string> {
  const name = getString(metadata, 'name');
  const uid = getString(metadata, 'uid');
  return { [nameLabel]: name, [legacyNameLabel]: name, [uidLabel]: uid, [legacyUidLabel]: uid };
}

const hasValidSelector = ({ selector }: JsonObject): boolean =>
  validateLabelSelector(selector, '').length === 0;

const checkGeneratedSelector: ObjectValidator = (job, ctx) => {
  const spec = getObject(job, 'spec') ?? {};
  if (getBool(spec, 'manualSelector') || !isSet(spec, 'selector')) return;
  const metadata = getObject(job, 'metadata');
  if (getString(metadata, 'uid') === '') ctx.required('metadata.uid');
  const labels = getStringMap(spec, 'template', 'metadata', 'labels');
  const expected = generatedLabels(metadata);
  for (const key of [legacyUidLabel, legacyNameLabel, uidLabel, nameLabel]) {
    const value = expected[key] ?? '';
    const field = `spec.template.metadata.labels[${key}]`;
    if (labels[key] === undefined) ctx.required(field, `must be '${value}'`);
    else if (labels[key] !== value) ctx.invalid(field, { ...labels }, `must be '${value}'`);
  }
  if (hasValidSelector(spec) && !labelSelectorFrom(spec['selector']).matches(expected))
    ctx.invalid('spec.selector', spec['selector'], '`selector` not auto-generated');
};

/** The Pods of an Indexed Job get the hostname `<job name>-<index>`, which must be a DNS label. */
const checkPodNames: ObjectValidator = (job, ctx) => {
  const spec = getObject(job, 'spec');
  const completions = getInt(spec, 'completions');
  const name = getString(job, 'metadata', 'name');
  const host = `${name}-${completions - 1}`;
  if (getString(spec, 'completionMode') !== 'Indexed' || completions <= 0) return;
  if (validateDns1123Label(host).length > 0)
    ctx.invalid(
      'metadata.name',
      name,
      `will not able to create pod with invalid DNS label: ${host}`,
    );
};

const selectingSpec = objectValidator({ selector: mustBeSet(labelSelector) }, (spec, ctx) => {
  if (hasValidSelector(spec)) checkSelectorMatchesTemplate(spec, ctx);
});

/**
 * An Indexed Job can be resized by changing `completions` and `parallelism` together (KEP-3715).
 */
const checkCompletions: ObjectValidator<KubeObject> = (job, ctx) => {
  const spec = getObject(job, 'spec');
  if (getString(spec, 'completionMode') !== 'Indexed') {
    immutableFields('spec.completions')(job, ctx);
    return;
  }
  const completions = getOptionalInt(spec, 'completions');
  const isUnchanged = completions === getOptionalInt(ctx.old, 'spec', 'completions');
  if (completions === undefined || isUnchanged || completions === getInt(spec, 'parallelism'))
    return;
  const detail = 'can only be modified in tandem with spec.parallelism';
  ctx.invalid('spec.completions', completions, detail);
};

const checkTemplateUpdate: ObjectValidator<KubeObject> = (job, ctx) => {
  const template = getObject(job, 'spec', 'template');
  const old = getObject(ctx.old, 'spec', 'template');
  const isMutable = allowsTemplateUpdate(ctx.old, ctx.release);
  const allowed = isMutable ? withSchedulingFrom(old, template) : old;
  if (isMutable && ctx.release.hasRule('MutablePodResourcesForSuspendedJobs')) {
    const spec = getObject(template, 'spec');
    if (!decodedEqual(spec, withResourcesFrom(getObject(allowed, 'spec'), spec)))
      ctx.invalid('spec.template.spec', spec ?? null, 'field is immutable');
  } else if (!decodedEqual(template, allowed))
    ctx.invalid('spec.template', template ?? null, 'field is immutable');
};

/**
 * Returns true if the Job is suspended and has no active Pods. A queueing controller may then
 * change its scheduling directives (KEP-2926) and resources (KEP-5440). A Job that has started also
 * needs the Suspended condition from its controller.
 */
const allowsTemplateUpdate = (old: KubeObject, release: Release): boolean =>
  getBool(old, 'spec', 'suspend') &&
  (release.hasRule('MutableSchedulingDirectivesForSuspendedJobs')
    ? getInt(old, 'status', 'active') === 0 &&
      (!isSet(old, 'status', 'startTime') || hasJobCondition(getJobStatus(old), 'Suspended'))
    : !isSet(old, 'status', 'startTime'));

/**
 * Returns a copy of a Pod spec whose containers have the resources of their counterparts in
 * `other`.
 */
function withResourcesFrom(
  spec: JsonObject | undefined,
  other: JsonObject | undefined,
): JsonObject {
  const copy = { ...spec };
  for (const list of ['containers', 'initContainers']) {
    const otherContainers = getObjects(other, list);
    const containers = getObjects(spec, list);
    if (containers.length === 0 || containers.length !== otherContainers.length) continue;
    copy[list] = containers.map((container, index) => {
      const counterpart = otherContainers[index];
      const hasSameName = getString(counterpart, 'name') === getString(container, 'name');
      return hasSameName ? withFieldsFrom(container, counterpart, 'resources') : container;
    });
  }
  return copy;
}

/** Pod template fields that may change while the Job is suspended. */
const mutableSchedulingDirectives = [
  'metadata.labels',
  'metadata.annotations',
  'spec.nodeSelector',
  'spec.tolerations',
  'spec.schedulingGates',
];

function withSchedulingFrom(
  old: JsonObject | undefined,
  template: JsonObject | undefined,
): JsonObject {
  // An affinity may be added or removed as a whole if it concerns only nodes.
  const hasPodAffinity = [old, template].some((version) =>
    ['podAffinity', 'podAntiAffinity'].some((field) => isSet(version, 'spec', 'affinity', field)),
  );
  const affinity = hasPodAffinity ? 'spec.affinity.nodeAffinity' : 'spec.affinity';
  return withFieldsFrom(old, template, ...mutableSchedulingDirectives, affinity);
}

export const job: Kind = {
  categories: ['all'],
  hasGeneration: true,
  orphansByDefault: {
    warning:
      'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning',
  },
  columns: withNameAndAge(
    column('Status', 'State of the job.', formatJobStatus),
    column('Completions', 'Succeeded pods out of the required completions.', formatJobCompletions),
    column('Duration', 'How long the job has run or took.', formatJobDuration),
    ...workloadWideColumns,
  ),
  selectableFields: { 'status.successful': (item) => scalarOr('0', item, 'status', 'succeeded') },

  applyDefaults: defaults(jobDefaults, defaultLabelsFromTemplate),
  prepareForCreate,
  prepareForUpdate: keepStatus,
  validate: createValidator(
    fromRelease(37, [], objectValidator(checkGeneratedSelector)),
    { spec: evenIfUnset([jobSpec, selectingSpec]) },
    checkPodNames,
  ),
  // From 1.37 on, an update does not check the generated selector again.
  validateCreate: createValidator(fromRelease(37, objectValidator(checkGeneratedSelector))),
  validateUpdate: createUpdateValidator(
    checkCompletions,
    immutableFields(
      'spec.selector',
      'spec.completionMode',
      'spec.podFailurePolicy',
      'spec.backoffLimitPerIndex',
      'spec.managedBy',
      'spec.successPolicy',
    ),
    checkTemplateUpdate,
  ),
  validateStatusUpdate: validateJobStatusUpdate,
  warnings: workloadWarnings,
};

// Formats the Status, Completions and Duration columns of a Job.

function formatJobStatus(job: JsonObject): string {
  const hasCondition = (type: string): boolean =>
    scalarAt(findCondition(job, type), 'status') === 'True';
  if (hasCondition('Complete')) return 'Complete';
  if (hasCondition('Failed')) return 'Failed';
  if (isSet(job, 'metadata', 'deletionTimestamp')) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(hasCondition) ?? 'Running';
}

function formatJobCompletions(job: JsonObject): string {
  const succeeded = getInt(job, 'status', 'succeeded');
  if (isSet(job, 'spec', 'completions'))
    return `${succeeded}/${getInt(job, 'spec', 'completions')}`;
  const parallelism = getInt(job, 'spec', 'parallelism');
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function formatJobDuration(job: JsonObject): Cell {
  const start = scalarAt(job, 'status', 'startTime');
  if (start === '') return '';
  const end = scalarAt(job, 'status', 'completionTime');
  return end === '' ? ageOf(start) : humanDuration(Date.parse(end) - Date.parse(start));
}
