// The defaults, validation and columns in which a kind differs from the default release.
// New fields and kinds are rows in releases/features.ts instead.
import {
  copyField,
  getObject,
  getObjects,
  getString,
  isSet,
} from '../apimachinery/field-accessors.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { invalid, required, type FieldError } from '../apimachinery/validation/field-error.ts';
import type { GateName } from '../releases/gates.ts';
import type { Release } from '../releases/release.ts';
import { crdColumns } from './apiextensions/columns.ts';
import { createHpaValidator } from './autoscaling/horizontal-pod-autoscaler.ts';
import { column, countCell, nameColumn, withNameAndAge } from './columns/cells.ts';
import { podSpecPaths, type PodSpecPath } from './core/pod/privileged.ts';
import type { Kind } from './kind.ts';
import { defaults, type Defaulter } from './validation/defaults.ts';
import { cronJobDefaults } from './batch/cron-job/cron-job.ts';
import { basicPodDefaults, templateDefaults } from './core/pod/defaults.ts';
import { completePodLevelResources } from './core/pod/pod-resources.ts';
import { withStatus } from './validation/status.ts';

interface Change {
  /** A key of the table in built-in-kinds.ts. */
  readonly resource: string;
  /** The minor release from which the change applies, or the gate that switches it. */
  readonly when: number | GateName;
  /** If true, the change applies until `when` instead. */
  readonly isBefore?: true;
  /** Returns the properties that replace those of the kind. */
  readonly change: (kind: Kind) => Kind;
}

const addDefaults =
  (fill: Defaulter): Change['change'] =>
  ({ applyDefaults }) => ({
    applyDefaults: (object) => {
      applyDefaults?.(object);
      fill(object);
    },
  });

const findEmptyImageReferences = (object: KubeObject, path: PodSpecPath): FieldError[] =>
  getObjects(object, ...path, 'volumes').flatMap((volume, index) =>
    isSet(volume, 'image') && getString(volume, 'image', 'reference') === ''
      ? required(`${path.join('.')}.volumes[${index}].image.reference`)
      : [],
  );

/** Earlier releases require the reference only in a Pod, and not in a template. */
const requiredImageReferences = [...podSpecPaths].map(([resource, path]): Change => ({
  resource,
  when: 37,
  change: ({ validate }) => ({
    validate: (object, release) => [
      ...(validate?.(object, release) ?? []),
      ...findEmptyImageReferences(object, path),
    ],
  }),
}));

const reservedSuffix = '.static.k8s.io';
const reservedMessage = `names ending with "${reservedSuffix}" are reserved for static manifest-based configurations and cannot be managed via the API`;
const hasReservedName = ({ metadata }: KubeObject): boolean =>
  metadata.name?.endsWith(reservedSuffix) === true;

/** A reserved name gets a warning in 1.36, and cannot be created from 1.37 on. */
const reservedAdmissionNames = [
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
  'mutatingwebhookconfigurations',
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'validatingwebhookconfigurations',
].map((plural): Change => ({
  resource: `${plural}.admissionregistration.k8s.io`,
  when: 36,
  change: ({ warnings, validateCreate }) => ({
    warnings: (object, old, release) => [
      ...(warnings?.(object, old, release) ?? []),
      ...(hasReservedName(object) ? [`metadata.name: ${reservedMessage}`] : []),
    ],
    validateCreate: (object, release) => [
      ...(validateCreate?.(object, release) ?? []),
      ...(hasReservedName(object) && release.hasRule(37)
        ? [invalid('metadata.name', object.metadata.name, reservedMessage)]
        : []),
    ],
  }),
}));

/** Pod-level resources are defaulted once, after admission has added its containers. */
const deferPodLevelDefaults: Change['change'] = ({ prepareForCreate, prepareForUpdate }) => ({
  applyDefaults: basicPodDefaults,
  prepareForCreate: (pod, context) => {
    completePodLevelResources(getObject(pod, 'spec') ?? {});
    prepareForCreate?.(pod, context);
  },
  prepareForUpdate: (pod, old, context) => {
    // A client that does not know the field omits it.
    const spec = getObject(pod, 'spec') ?? {};
    if (!isSet(spec, 'resources')) copyField(spec, getObject(old, 'spec') ?? {}, 'resources');
    prepareForUpdate?.(pod, old, context);
  },
});

/** From these releases on, an update does not check the format of `name` and `generateName`. */
const namesUncheckedOnUpdate = Object.entries({
  'networkpolicies.networking.k8s.io': 36,
  replicationcontrollers: 35,
  'jobs.batch': 37,
}).map(([resource, when]): Change => ({
  resource,
  when,
  change: () => ({ checksNameOn: ['create'] }),
}));

const declaredNameFormats = ['replicationcontrollers', 'deviceclasses.resource.k8s.io'].map(
  (resource): Change => ({ resource, when: 35, change: () => ({ nameFormat: 'long-name' }) }),
);

const changes: readonly Change[] = [
  ...namesUncheckedOnUpdate,
  ...declaredNameFormats,
  {
    resource: 'csinodes.storage.k8s.io',
    when: 37,
    change: () => ({
      ...withStatus(),
      // The shared schema has no zero value for the status, because older releases lack the field.
      prepareForStatusUpdate: (node) => {
        node['status'] ??= {};
      },
    }),
  },
  ...requiredImageReferences,
  ...reservedAdmissionNames,
  { resource: 'pods', when: 'PodLevelResourcesFixDefaulting', change: deferPodLevelDefaults },
  {
    // The failure policy in a CronJob gets no defaults.
    resource: 'cronjobs.batch',
    when: 33,
    isBefore: true,
    change: () => ({ applyDefaults: cronJobDefaults(defaults({ template: templateDefaults })) }),
  },
  {
    resource: 'services',
    when: 'RelaxedServiceNameValidation',
    isBefore: true,
    change: () => ({ nameFormat: 'dns1035-label' }),
  },
  {
    resource: 'resourceslices.resource.k8s.io',
    when: 35,
    isBefore: true,
    change: addDefaults(defaults({ spec: defaults({ devices: null }) })),
  },
  {
    resource: 'statefulsets.apps',
    when: 'MaxUnavailableStatefulSet',
    change: addDefaults(
      defaults({
        spec: defaults({
          updateStrategy: defaults({ rollingUpdate: defaults({ maxUnavailable: 1 }) }),
        }),
      }),
    ),
  },
  {
    resource: 'horizontalpodautoscalers.autoscaling',
    when: 'HPAGeneration',
    change: () => ({ hasGeneration: true }),
  },
  {
    resource: 'horizontalpodautoscalers.autoscaling',
    when: 'HPAScaleToZero',
    change: () => ({ validate: createHpaValidator(0) }),
  },
  {
    resource: 'csidrivers.storage.k8s.io',
    when: 'VolumeLimitScaling',
    change: addDefaults(defaults({ spec: defaults({ preventPodSchedulingIfMissing: false }) })),
  },
  {
    resource: 'serviceaccounts',
    when: 35,
    isBefore: true,
    change: () => ({
      columns: withNameAndAge(column('Secrets', 'Number of secrets.', countCell('secrets'))),
    }),
  },
  {
    // The name of the default class has no `(default)`.
    resource: 'ingressclasses.networking.k8s.io',
    when: 36,
    isBefore: true,
    change: ({ columns = [] }) => ({ columns: [nameColumn, ...columns.slice(1)] }),
  },
  {
    resource: 'customresourcedefinitions.apiextensions.k8s.io',
    when: 37,
    change: () => ({ columns: crdColumns }),
  },
  {
    resource: 'resourceslices.resource.k8s.io',
    when: 37,
    change: ({ selectableFields }) => ({
      selectableFields: { ...selectableFields, 'spec.pool.name': { whenUnset: '' } },
    }),
  },
];

/** Returns `kind` itself if the release does not change it, so that its descriptors are shared. */
export function withReleaseChanges(resourceName: string, kind: Kind, release: Release): Kind {
  let changed = kind;
  for (const { resource, when, isBefore = false, change } of changes) {
    if (resource !== resourceName) continue;
    const applies = typeof when === 'number' ? release.minor >= when : release.isEnabled(when);
    if (applies !== isBefore) changed = { ...changed, ...change(changed) };
  }
  return changed;
}
