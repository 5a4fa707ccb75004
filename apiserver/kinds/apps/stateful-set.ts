// Strategy for StatefulSet.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { column, podTemplateColumns, readyOfWanted, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { templateDefaults } from '../core/pod/defaults.js';
import { claimSpec } from '../core/persistent-volume-claim/claim-spec.js';
import { settleSources } from '../core/persistent-volume-claim/data-source.js';
import { alwaysRestarts, podTemplateSpec } from '../core/pod/template.js';
import { claimSpecDefaults } from '../core/pod/volume-defaults.js';
import { workloadWarnings } from '../core/pod/warnings.js';
import { dependingOn } from '../validation/union-validators.js';
import { atMostAll, countOrPercent, isNone } from '../validation/int-or-percent.js';
import { always, defaults, eachLong, when, whenEmpty } from '../validation/defaults.js';
import {
  against,
  againstOld,
  facts,
  given,
  list,
  optional,
  type Rule,
  struct,
} from '../validation/validators.js';
import { child, children, sameMeaning, text, withFieldsOf } from '../validation/field-accessors.js';
import { claimFractions } from '../validation/deprecation-warnings.js';
import { availableAreReady, checkCounters, ofReplicas, withStatus } from '../validation/status.js';
import { selectsTemplate } from '../validation/template-selector.js';
import { dnsLabel, notNegative, oneOf, refused, textThat } from '../validation/value-validators.js';

const claimTemplateDefaults = {
  apiVersion: whenEmpty('v1'),
  kind: whenEmpty('PersistentVolumeClaim'),
  spec: claimSpecDefaults,
  status: always({ phase: whenEmpty('Pending') }),
};

const rollingUpdate = facts({
  partition: notNegative,
  maxUnavailable: given(
    countOrPercent,
    (value, at) => {
      if (isNone(value)) at.invalid('', value, 'cannot be 0');
    },
    atMostAll,
  ),
});

const updateStrategy = facts(
  dependingOn('type', {
    OnDelete: { rollingUpdate: given(refused("only allowed for updateStrategy 'RollingUpdate'")) },
    otherwise: { rollingUpdate },
  }),
);

const retention = oneOf('Retain', 'Delete');

/**
 * Returns the template as the controller instantiates it. Each PVC template adds a volume,
 * replacing any of the same name. The hostname and subdomain are cleared, because the controller
 * sets them.
 */
function asMade(spec: JsonObject): JsonObject | undefined {
  const template = child(spec, 'template');
  const podSpec = child(template, 'spec');
  const names = new Set(
    children(spec, 'volumeClaimTemplates').map((claim) => text(claim, 'metadata', 'name')),
  );
  if (template === undefined || podSpec === undefined) return template;
  const named = { ...podSpec, hostname: '', subdomain: '' };
  if (names.size === 0) return { ...template, spec: named };
  const claimed = [...names].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const own = children(podSpec, 'volumes').filter((volume) => !names.has(text(volume, 'name')));
  return { ...template, spec: { ...named, volumes: [...claimed, ...own] } };
}

const statefulSetSpec = facts(
  {
    podManagementPolicy: textThat(
      (policy) => ['OrderedReady', 'Parallel'].includes(policy),
      "must be 'OrderedReady' or 'Parallel'",
    ),
    updateStrategy,
    persistentVolumeClaimRetentionPolicy: struct({ whenDeleted: retention, whenScaled: retention }),
    replicas: notNegative,
    minReadySeconds: notNegative,
    revisionHistoryLimit: notNegative,
    ordinals: { start: notNegative },
  },
  selectsTemplate('statefulset'),
  (spec, at) => {
    at.check('template', asMade(spec), podTemplateSpec);
  },
  {
    template: alwaysRestarts('StatefulSet'),
    volumeClaimTemplates: list(facts({ spec: struct(claimSpec) })),
  },
);

const mutable = [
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
const withClaimsAsMade = (spec: JsonObject): JsonObject => ({
  ...spec,
  volumeClaimTemplates: children(spec, 'volumeClaimTemplates').map((claim) => {
    const made = { ...child(claim, 'spec') };
    settleSources(made);
    return { ...claim, spec: made };
  }),
});

const checkUpdate: Rule<KubeObject> = (set, at) => {
  const oldSpec = child(at.scope, 'spec') ?? {};
  const next = withFieldsOf(child(set, 'spec'), oldSpec, ...mutable);
  if (sameMeaning(withClaimsAsMade(next), withClaimsAsMade(oldSpec))) return;
  const listed = mutable.map((field) => `'${field}'`);
  const last = listed.pop() ?? '';
  at.forbidden(
    'spec',
    `updates to statefulset spec for fields other than ${listed.join(', ')} and ${last} are forbidden`,
  );
};

export const statefulSet: Kind = {
  shortNames: ['sts'],
  categories: ['all'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Ready', 'Ready pods out of the desired number.', readyOfWanted),
    ...podTemplateColumns(['spec', 'template']),
  ),

  name: 'dns-label',
  applyDefaults: defaults({
    spec: always({
      template: templateDefaults,
      podManagementPolicy: whenEmpty('OrderedReady'),
      updateStrategy: always(
        { rollingUpdate: when(({ type = '' }) => type === '', {}) },
        { type: whenEmpty('RollingUpdate') },
        { rollingUpdate: when(({ type }) => type === 'RollingUpdate', defaults({ partition: 0 })) },
      ),
      persistentVolumeClaimRetentionPolicy: always({
        whenDeleted: whenEmpty('Retain'),
        whenScaled: whenEmpty('Retain'),
      }),
      replicas: 1,
      revisionHistoryLimit: 10,
      volumeClaimTemplates: eachLong(claimTemplateDefaults),
    }),
  }),
  ...withStatus({ replicas: 0, availableReplicas: 0 }),
  validate: against({ spec: struct(statefulSetSpec) }),
  validateCreate: against({ spec: { serviceName: optional(dnsLabel) } }),
  validateUpdate: againstOld(checkUpdate),
  validateStatusUpdate: checkCounters(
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
      ...ofReplicas('readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'),
      availableAreReady('cannot be greater than status.readyReplicas'),
    ],
  ),
  warnings: (set, old) => [
    ...workloadWarnings(set, old),
    ...children(set, 'spec', 'volumeClaimTemplates').flatMap((claim, at) => {
      // kube-apiserver's path includes `.Spec` only on update.
      const path = `spec.volumeClaimTemplates[${at}]${old === undefined ? '' : '.Spec'}`;
      return claimFractions(child(claim, 'spec'), path);
    }),
  ],
};
