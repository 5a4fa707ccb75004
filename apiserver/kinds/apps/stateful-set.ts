// Strategy for StatefulSet.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { column, podTemplateColumns, readyReplicasCell, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { templateDefaults } from '../core/pod/defaults.ts';
import { pvcSpec } from '../core/persistent-volume-claim/claim-spec.ts';
import { normalizeDataSources } from '../core/persistent-volume-claim/data-source.ts';
import { longRunningTemplate, podTemplateSpec, podTemplateMeta } from '../core/pod/template.ts';
import { pvcDefaults } from '../core/pod/volume-defaults.ts';
import { workloadWarnings } from '../core/pod/warnings.ts';
import { dependingOn } from '../validation/union-validators.ts';
import {
  atMost100Percent,
  intOrPercent,
  isZeroIntOrPercent,
} from '../validation/int-or-percent.ts';
import {
  defaultObject,
  defaults,
  largeItemDefaults,
  defaultIf,
  whenEmpty,
} from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  fromRelease,
  immutableFields,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getString,
  withFieldsFrom,
  decodedEqual,
  getInt,
} from '../../apimachinery/field-accessors.ts';
import { fractionalPvcWarnings } from '../validation/deprecation-warnings.ts';
import {
  availableBoundedByReady,
  statusCountersValidator,
  boundedByReplicas,
  withStatus,
} from '../validation/status.ts';
import { selectsTemplate } from '../validation/template-selector.ts';
import {
  dnsLabel,
  notNegative,
  oneOf,
  alwaysInvalid,
  stringWhere,
} from '../validation/value-validators.ts';
import { untouched } from '../validation/ratcheting.ts';

const claimTemplateDefaults = {
  apiVersion: () => 'v1',
  kind: () => 'PersistentVolumeClaim',
  ...pvcDefaults,
};

const rollingUpdate = objectValidator({
  partition: notNegative,
  maxUnavailable: ifSet(
    intOrPercent,
    (value, ctx) => {
      if (isZeroIntOrPercent(value)) ctx.invalid('', value, 'cannot be 0');
    },
    atMost100Percent,
  ),
});

/** kube-apiserver prints its internal type, which has capitalized field names. */
function toGoUpdateStrategy(strategy: JsonObject): JsonObject {
  const rolling = getObject(strategy, 'rollingUpdate');
  return {
    Type: getString(strategy, 'type'),
    RollingUpdate: rolling
      ? { Partition: rolling['partition'] ?? 0, MaxUnavailable: rolling['maxUnavailable'] ?? null }
      : null,
  };
}

const updateStrategy = objectValidator(
  dependingOn('type', {
    OnDelete: {
      rollingUpdate: ifSet(alwaysInvalid("only allowed for updateStrategy 'RollingUpdate'")),
    },
    RollingUpdate: { rollingUpdate },
    otherwise: (strategy, ctx) => {
      ctx.invalid('', toGoUpdateStrategy(strategy), "must be 'RollingUpdate' or 'OnDelete'");
    },
  }),
);

const retention = oneOf('Retain', 'Delete');

/**
 * Returns the template as the controller instantiates it. Each PVC template adds a volume,
 * replacing any of the same name. The hostname and subdomain are cleared, because the controller
 * sets them.
 */
function effectivePodTemplate(spec: JsonObject): JsonObject | undefined {
  const template = getObject(spec, 'template');
  const podSpec = getObject(template, 'spec');
  const names = new Set(
    getObjects(spec, 'volumeClaimTemplates').map((claim) => getString(claim, 'metadata', 'name')),
  );
  if (template === undefined || podSpec === undefined) return template;
  const baseSpec = { ...podSpec, hostname: '', subdomain: '' };
  if (names.size === 0) return { ...template, spec: baseSpec };
  const pvcVolumes = [...names].map((name) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const otherVolumes = getObjects(podSpec, 'volumes').filter(
    (volume) => !names.has(getString(volume, 'name')),
  );
  return { ...template, spec: { ...baseSpec, volumes: [...pvcVolumes, ...otherVolumes] } };
}

const podTemplate = fromRelease(34, podTemplateSpec, podTemplateMeta);

const statefulSetSpec = objectValidator(
  {
    podManagementPolicy: stringWhere(
      (policy) => ['OrderedReady', 'Parallel'].includes(policy),
      "must be 'OrderedReady' or 'Parallel'",
    ),
    updateStrategy,
    persistentVolumeClaimRetentionPolicy: evenIfUnset({
      whenDeleted: retention,
      whenScaled: retention,
    }),
    replicas: notNegative,
    minReadySeconds: notNegative,
    ordinals: { start: notNegative },
  },
  selectsTemplate('statefulset'),
  (spec, ctx) => {
    ctx.check('template', effectivePodTemplate(spec), podTemplate);
  },
  {
    template: longRunningTemplate('StatefulSet'),
  },
);

const mutableFields = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
];

/**
 * Normalizes PVC templates for comparison, because an earlier frontdesk version applied the
 * PVC-only data source normalization to them.
 */
const normalizePvcTemplates = (spec: JsonObject): JsonObject => ({
  ...spec,
  volumeClaimTemplates: getObjects(spec, 'volumeClaimTemplates').map((claim) => {
    const normalized = { ...getObject(claim, 'spec') };
    normalizeDataSources(normalized);
    return { ...claim, spec: normalized };
  }),
});

const checkImmutableFields = immutableFields(
  'spec.selector',
  'spec.volumeClaimTemplates',
  'spec.serviceName',
  'spec.podManagementPolicy',
);

const checkUpdate: ObjectValidator<KubeObject> = (object, ctx) => {
  const oldSpec = getObject(ctx.old, 'spec') ?? {};
  if (ctx.release.hasRule(37)) {
    const spec = normalizePvcTemplates(getObject(object, 'spec') ?? {});
    checkImmutableFields(
      { spec },
      ctx.withScope({ ...ctx.old, spec: normalizePvcTemplates(oldSpec) }),
    );
    return;
  }
  const mutable = mutableFields.filter(
    (field) => field !== 'revisionHistoryLimit' || ctx.release.hasRule(33),
  );
  const next = withFieldsFrom(getObject(object, 'spec'), oldSpec, ...mutable);
  if (decodedEqual(normalizePvcTemplates(next), normalizePvcTemplates(oldSpec))) return;
  const listed = mutable.map((field) => `'${field}'`);
  const last = listed.pop() ?? '';
  ctx.forbidden(
    'spec',
    `updates to statefulset spec for fields other than ${listed.join(', ')} and ${last} are forbidden`,
  );
};

export const statefulSet: Kind = {
  shortNames: ['sts'],
  categories: ['all'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Ready', 'Ready pods out of the desired number.', readyReplicasCell),
    ...podTemplateColumns(['spec', 'template']),
  ),

  nameFormat: 'dns-label',
  applyDefaults: defaults({
    spec: defaultObject({
      template: templateDefaults,
      podManagementPolicy: whenEmpty('OrderedReady'),
      updateStrategy: defaultObject(
        // `rollingUpdate` is created only if `type` is defaulted too, so the order matters.
        { rollingUpdate: defaultIf(({ type = '' }) => type === '', {}) },
        { type: whenEmpty('RollingUpdate') },
        {
          rollingUpdate: defaultIf(
            ({ type }) => type === 'RollingUpdate',
            defaults({ partition: 0 }),
          ),
        },
      ),
      persistentVolumeClaimRetentionPolicy: defaultObject({
        whenDeleted: whenEmpty('Retain'),
        whenScaled: whenEmpty('Retain'),
      }),
      replicas: 1,
      revisionHistoryLimit: 10,
      volumeClaimTemplates: largeItemDefaults(claimTemplateDefaults),
    }),
  }),
  ...withStatus({ replicas: 0, availableReplicas: 0 }),
  validate: createValidator({ spec: evenIfUnset(statefulSetSpec) }),
  validateCreate: createValidator({
    spec: {
      serviceName: fromRelease(33, ifNonEmpty(dnsLabel)),
      volumeClaimTemplates: fromRelease(34, eachItem({ spec: evenIfUnset(pvcSpec) })),
    },
  }),
  validateUpdate: createUpdateValidator(checkUpdate),
  validateStatusUpdate: statusCountersValidator(
    [
      'replicas',
      'readyReplicas',
      'currentReplicas',
      'updatedReplicas',
      'availableReplicas',
      'observedGeneration',
      'collisionCount',
    ],
    [
      ...boundedByReplicas(
        'readyReplicas',
        'currentReplicas',
        'updatedReplicas',
        'availableReplicas',
      ),
      availableBoundedByReady('cannot be greater than status.readyReplicas'),
    ],
  ),
  warnings: (object, old, release) => [
    ...workloadWarnings(object, old, release),
    ...(getInt(object, 'spec', 'revisionHistoryLimit') < 0
      ? [
          'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended',
        ]
      : []),
    ...getObjects(object, 'spec', 'volumeClaimTemplates').flatMap((claim, index) => {
      // kube-apiserver's path includes `.Spec` only on update.
      const path = `spec.volumeClaimTemplates[${index}]${old === undefined ? '' : '.Spec'}`;
      return fractionalPvcWarnings(getObject(claim, 'spec'), path);
    }),
  ],
  checksNameOn: ['create'],
  ratchets: [
    untouched(/^(spec\.(?:serviceName|volumeClaimTemplates))\b/),
    { field: /^spec\.template\b/, toleratedIf: 'anyOldError', oldErrorField: /^spec\b/ },
  ],
};
