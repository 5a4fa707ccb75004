// Validates containers, init containers and ephemeral containers, including the uniqueness of their
// names and host ports.
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { dependingOn, noneOf } from '../../validation/union-validators.js';
import {
  reportAtList,
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifSet,
  firstError,
  list,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  reportAs,
  unique,
  uniqueBy,
} from '../../validation/validators.js';
import {
  asString,
  getObjects,
  getBool,
  getInt,
  isEmpty,
  getString,
} from '../../validation/field-accessors.js';
import type { ValidationContext } from '../../validation/validation-context.js';
import {
  dnsLabel,
  forbidden,
  maxItems,
  oneOf,
  portName,
  portNumber,
  stringWhere,
} from '../../validation/value-validators.js';
import { envFromSource, envVar } from './env-vars.js';
import { lifecycle, probes } from './probes-and-hooks.js';
import { checkMounts } from './mounts.js';
import { containerResources } from './resources.js';
import { isSidecar, type PodScope } from './validation-context.js';
import { containerSecurity } from './security-context.js';

const containerPort = objectValidator({
  name: ifNonEmpty(firstError(portName, unique)),
  containerPort: mustBeNonEmpty(portNumber),
  hostPort: ifNonEmpty(portNumber),
});

export const noSurroundingWhitespace = stringWhere(
  (image) => image.trim() === image,
  'must not have leading or trailing whitespace',
);
const podImage: FieldValidator<PodScope> = (image, at) => {
  if (at.scope.isPod) noSurroundingWhitespace(image, at);
};

const resizable = ['cpu', 'memory'];
const resizeRestarts = ['NotRequired', 'RestartContainer'];

const resizePolicy = objectValidator<PodScope>(
  uniqueBy('resourceName'),
  reportAtList((policy: JsonObject, at) => {
    const resource = getString(policy, 'resourceName');
    const restart = getString(policy, 'restartPolicy');
    if (resource === '' || restart === '') at.required();
    else if (!resizable.includes(resource)) at.unsupported('', resource, resizable);
    if (restart !== '' && !resizeRestarts.includes(restart))
      at.unsupported('', restart, resizeRestarts);
    if (getString(at.scope.spec, 'restartPolicy') === 'Never' && restart !== 'NotRequired')
      at.invalid('', restart, "must be 'NotRequired' when `restartPolicy` is 'Never'");
  }),
);

/** Container names must be unique across all three lists. */
const uniqueContainerName: FieldValidator<PodScope> = (value, at) => {
  const name = asString(value);
  const { containerNames } = at.scope;
  if (name !== '' && containerNames.has(name)) at.duplicate('', name);
  containerNames.add(name);
};

const container = objectValidator<PodScope>(
  {
    name: mustBeNonEmpty(dnsLabel),
    image: mustBeNonEmpty(podImage),
    ports: list(containerPort),
    env: list(envVar),
    envFrom: list(envFromSource),
  },
  checkMounts,
  {
    resources: containerResources,
    resizePolicy: list(resizePolicy),
    securityContext: containerSecurity,
  },
  { name: uniqueContainerName },
);

/** Validates a container's `restartPolicy` and the exit code rules that override it (KEP-5307). */
const restartRules = objectValidator(
  { restartPolicy: ifSet(oneOf('Always', 'Never', 'OnFailure')) },
  ifAnySet(['restartPolicyRules'], (container, at) => {
    if (
      getObjects(container, 'restartPolicyRules').length > 0 &&
      getString(container, 'restartPolicy') === ''
    )
      at.required('restartPolicy', 'must specify restartPolicy when restart rules are used');
  }),
  {
    restartPolicyRules: [
      maxItems(20),
      list({
        action: oneOf('Restart', 'RestartAllContainers'),
        exitCodes: mustBeNonEmpty('must be specified', {
          operator: oneOf('In', 'NotIn'),
          values: maxItems(255),
        }),
      }),
    ],
  },
);

/** Rejects duplicate host ports. `usedPorts` holds `protocol/hostIP/port` keys. */
const checkHostPorts = (
  container: JsonObject,
  usedPorts: Set<string>,
  at: ValidationContext,
): void => {
  at.each('ports', getObjects(container, 'ports'), (port) => {
    const hostPort = getInt(port, 'hostPort');
    if (hostPort === 0) return;
    const key = `${getString(port, 'protocol')}/${getString(port, 'hostIP')}/${hostPort}`;
    if (usedPorts.has(key)) at.duplicate('hostPort', key);
    usedPorts.add(key);
  });
};

/**
 * With `hostNetwork`, `hostPort` must equal `containerPort`. A template may leave it unset, because
 * it is defaulted in the Pod.
 */
const hostNetworkPort = objectValidator<PodScope>((port, at) => {
  const hostPort = getInt(port, 'hostPort');
  if (hostPort === getInt(port, 'containerPort') || (!at.scope.isPod && hostPort === 0)) return;
  at.invalid('hostPort', hostPort, 'must match `containerPort` when `hostNetwork` is true');
});
const hostNetworkPorts = objectValidator({ containers: list({ ports: list(hostNetworkPort) }) });

const probesAndLifecycle = { lifecycle, ...probes };

const initContainer = objectValidator<PodScope>(
  container,
  // kube-apiserver always reports index 0 for these errors.
  reportAs(0, (container: JsonObject, at) => {
    checkHostPorts(container, new Set(), at);
  }),
  restartRules,
  (container, at) => {
    if (isSidecar(container)) return;
    at.each('resizePolicy', getObjects(container, 'resizePolicy'), (policy, at) => {
      const restart = getString(policy, 'restartPolicy');
      if (restart === 'RestartContainer')
        at.invalid(
          'restartPolicy',
          restart,
          "must not be set to 'RestartContainer' for non-sidecar initContainers",
        );
    });
  },
  dependingOn('restartPolicy', {
    Always: probesAndLifecycle,
    otherwise: noneOf(
      Object.keys(probesAndLifecycle),
      'may not be set for init containers without restartPolicy=Always',
    ),
  }),
);

const forbiddenEphemeralFields = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
];
const forbiddenInEphemeral = forbidden('cannot be set for an Ephemeral Container');

interface EphemeralScope extends PodScope {
  /** The valid targets: the names of the regular and init containers. */
  readonly targets: ReadonlySet<Json | undefined>;
}

const ephemeralContainer = objectValidator<EphemeralScope>(
  container,
  {
    targetContainerName: ifNonEmpty((name, at: ValidationContext<EphemeralScope>) => {
      if (!at.scope.targets.has(name)) at.notFound('', name);
    }),
  },
  (container, at) => {
    for (const field of forbiddenEphemeralFields)
      if (!isEmpty(container[field])) at.check(field, container[field], forbiddenInEphemeral);
  },
  {
    volumeMounts: list({
      subPath: ifNonEmpty(forbiddenInEphemeral),
      subPathExpr: ifNonEmpty(forbiddenInEphemeral),
    }),
  },
);

const checkEphemeral: ObjectValidator<PodScope> = ifAnySet(['ephemeralContainers'], (spec, at) => {
  const containers = getObjects(spec, 'ephemeralContainers');
  if (containers.length === 0) return;
  const targets = new Set<Json | undefined>(at.scope.containerNames);
  const inner = at.with({ ...at.scope, isPod: true, targets });
  inner.each('ephemeralContainers', containers, (container) => {
    ephemeralContainer(container, inner);
  });
});

export const containers = objectValidator<PodScope>(
  {
    containers: mustBeNonEmpty(list(objectValidator(container, probesAndLifecycle, restartRules))),
  },
  {
    containers: list(
      objectValidator((container, at) => {
        checkHostPorts(container, at.scope.hostPorts, at);
      }),
    ),
    initContainers: list(initContainer),
  },
  checkEphemeral,
  ifAnySet(['hostNetwork'], (spec, at) => {
    if (getBool(spec, 'hostNetwork')) hostNetworkPorts(spec, at);
  }),
);
