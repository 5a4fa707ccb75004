// Strategy for Job. The selector is generated from the Job's UID, so that two Jobs never select the
// same Pods.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { isDns1123Label } from '../../../apimachinery/validation/names.js';
import { labelSelectorFrom } from '../../../apimachinery/selectors/label-selector.js';
import { column, selectingTemplateColumns, textOr, withNameAndAge } from '../../columns/cells.js';
import type { Kind } from '../../kind.js';
import { labelAsTemplate, templateDefaults } from '../../core/pod/defaults.js';
import { workloadWarnings } from '../../core/pod/warnings.js';
import { always, defaults, each, when, whenEmpty } from '../../validation/defaults.js';
import {
  against,
  againstOld,
  facts,
  present,
  struct,
  type Rule,
  unchanged,
} from '../../validation/validators.js';
import {
  child,
  children,
  ensure,
  flag,
  integer,
  isSet,
  optionalInteger,
  sameMeaning,
  text,
  textMap,
  withFieldsOf,
} from '../../validation/field-accessors.js';
import { clearStatus, keepStatus } from '../../validation/status.js';
import { checkMatches } from '../../validation/template-selector.js';
import { labelSelector } from '../../validation/value-validators.js';
import { jobCompletions, jobDuration, jobStatus } from './columns.js';
import { jobSpec } from './job-spec.js';
import { checkJobStatus } from './job-status.js';

const uidLabel = 'batch.kubernetes.io/controller-uid';
const nameLabel = 'batch.kubernetes.io/job-name';
/** The unprefixed labels that predate Kubernetes 1.27. Controllers still read them. */
const oldUidLabel = 'controller-uid';
const oldNameLabel = 'job-name';

const backoffLimit = 6;
const int32Max = 2 ** 31 - 1;

/** Defaults for a JobSpec that also apply inside a CronJob. */
export const jobTemplateDefaults = defaults({
  podFailurePolicy: defaults({
    rules: each({ onPodConditions: each({ status: whenEmpty('True') }) }),
  }),
  template: templateDefaults,
});

const jobDefaults = defaults({
  spec: always(
    {
      // `completions` defaults to 1 only if `parallelism` is unset too.
      completions: when((spec) => !isSet(spec, 'parallelism'), 1),
      parallelism: 1,
      backoffLimit: (limit, spec) =>
        limit ?? (isSet(spec, 'backoffLimitPerIndex') ? int32Max : backoffLimit),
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
  const spec = ensure(job, 'spec');
  if (flag(spec, 'manualSelector')) return;
  const { uid = '' } = job.metadata;
  const template = ensure(ensure(spec, 'template'), 'metadata');
  // If the Job's labels were defaulted from the template, copy them again below so that they
  // include the generated labels.
  if (sameMeaning(job.metadata.labels, template['labels'])) delete job.metadata.labels;
  // A label that the user set is not overwritten. Validation reports it if it is wrong.
  template['labels'] = { ...ownLabels(job.metadata), ...textMap(template, 'labels') };
  const selector = ensure(spec, 'selector');
  selector['matchLabels'] = { [uidLabel]: uid, ...textMap(selector, 'matchLabels') };
  labelAsTemplate(job);
}

function ownLabels(metadata: JsonObject | undefined): Record<string, string> {
  const name = text(metadata, 'name');
  const uid = text(metadata, 'uid');
  return { [nameLabel]: name, [oldNameLabel]: name, [uidLabel]: uid, [oldUidLabel]: uid };
}

const checkGeneratedSelector: Rule = (job, at) => {
  const spec = child(job, 'spec') ?? {};
  if (flag(spec, 'manualSelector') || !isSet(spec, 'selector')) return;
  const metadata = child(job, 'metadata');
  if (text(metadata, 'uid') === '') at.required('metadata.uid');
  const labels = textMap(spec, 'template', 'metadata', 'labels');
  const expected = ownLabels(metadata);
  for (const key of [oldUidLabel, oldNameLabel, uidLabel, nameLabel]) {
    const value = expected[key] ?? '';
    const field = `spec.template.metadata.labels[${key}]`;
    if (labels[key] === undefined) at.required(field, `must be '${value}'`);
    else if (labels[key] !== value) at.invalid(field, { ...labels }, `must be '${value}'`);
  }
  if (!labelSelectorFrom(spec['selector']).matches(expected))
    at.invalid('spec.selector', spec['selector'], '`selector` not auto-generated');
};

/** The Pods of an Indexed Job get the hostname `<job name>-<index>`, which must be a DNS label. */
const checkPodNames: Rule = (job, at) => {
  const spec = child(job, 'spec');
  const completions = integer(spec, 'completions');
  const name = text(job, 'metadata', 'name');
  const host = `${name}-${completions - 1}`;
  if (text(spec, 'completionMode') !== 'Indexed' || completions <= 0) return;
  if (isDns1123Label(host).length > 0)
    at.invalid(
      'metadata.name',
      name,
      `will not able to create pod with invalid DNS label: ${host}`,
    );
};

const selectingSpec = facts({ selector: present(labelSelector) }, (spec, at) => {
  if (isSet(spec, 'selector')) checkMatches(spec, at);
});

/**
 * An Indexed Job can be resized by changing `completions` and `parallelism` together (KEP-3715).
 */
const checkCompletions: Rule<KubeObject> = (job, at) => {
  const spec = child(job, 'spec');
  if (text(spec, 'completionMode') !== 'Indexed') {
    unchanged('spec.completions')(job, at);
    return;
  }
  const completions = optionalInteger(spec, 'completions');
  const isKept = completions === optionalInteger(at.scope, 'spec', 'completions');
  if (completions === undefined || isKept || completions === integer(spec, 'parallelism')) return;
  const why = 'can only be modified in tandem with spec.parallelism';
  at.invalid('spec.completions', completions, why);
};

const checkTemplateKept: Rule<KubeObject> = (job, at) => {
  const template = child(job, 'spec', 'template');
  const old = child(at.scope, 'spec', 'template');
  if (!mayBeSteered(at.scope)) {
    if (!sameMeaning(template, old))
      at.invalid('spec.template', template ?? null, 'field is immutable');
    return;
  }
  const spec = child(template, 'spec');
  const steered = child(withFieldsOf(old, template, ...directives), 'spec');
  if (!sameMeaning(spec, withResourcesOf(steered, spec)))
    at.invalid('spec.template.spec', spec ?? null, 'field is immutable');
};

/**
 * Returns true if the Job is suspended and has no active Pods. A queueing controller may then
 * change its scheduling directives (KEP-2926) and resources (KEP-5440). A Job that has started also
 * needs the Suspended condition from its controller.
 */
const mayBeSteered = (old: KubeObject): boolean =>
  flag(old, 'spec', 'suspend') &&
  integer(old, 'status', 'active') === 0 &&
  (!isSet(old, 'status', 'startTime') || isTrue(old, 'Suspended'));

const isTrue = (job: KubeObject, type: string): boolean =>
  children(job, 'status', 'conditions').some(
    (condition) => text(condition, 'type') === type && text(condition, 'status') === 'True',
  );

/**
 * Returns a copy of a Pod spec whose containers have the resources of their counterparts in
 * `other`.
 */
function withResourcesOf(spec: JsonObject | undefined, other: JsonObject | undefined): JsonObject {
  const copy = { ...spec };
  for (const list of ['containers', 'initContainers']) {
    const asking = children(other, list);
    const containers = children(spec, list);
    if (containers.length === 0 || containers.length !== asking.length) continue;
    copy[list] = containers.map((container, index) => {
      const twin = asking[index];
      const isTwin = text(twin, 'name') === text(container, 'name');
      return isTwin ? withFieldsOf(container, twin, 'resources') : container;
    });
  }
  return copy;
}

/** Pod template fields that may change while the Job is suspended. */
const directives = [
  'metadata.labels',
  'metadata.annotations',
  'spec.nodeSelector',
  'spec.affinity.nodeAffinity',
  'spec.tolerations',
  'spec.schedulingGates',
];

export const job: Kind = {
  categories: ['all'],
  hasGeneration: true,
  orphansByDefault:
    'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning',
  columns: withNameAndAge(
    column('Status', 'State of the job.', jobStatus),
    column('Completions', 'Succeeded pods out of the required completions.', jobCompletions),
    column('Duration', 'How long the job has run or took.', jobDuration),
    ...selectingTemplateColumns,
  ),
  selectableFields: { 'status.successful': (item) => textOr('0', item, 'status', 'succeeded') },

  applyDefaults: defaults(jobDefaults, labelAsTemplate),
  prepareForCreate,
  prepareForUpdate: keepStatus,
  validate: against(
    checkGeneratedSelector,
    { spec: struct([jobSpec, selectingSpec]) },
    checkPodNames,
  ),
  validateUpdate: againstOld(
    checkCompletions,
    unchanged(
      'spec.selector',
      'spec.completionMode',
      'spec.podFailurePolicy',
      'spec.backoffLimitPerIndex',
      'spec.managedBy',
      'spec.successPolicy',
    ),
    checkTemplateKept,
  ),
  validateStatusUpdate: checkJobStatus,
  warnings: workloadWarnings,
};
