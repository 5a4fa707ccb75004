// Validates containers, init containers and ephemeral containers, including the uniqueness of their
// names and host ports.
import { stringOrEmpty, type Json, type JsonObject } from '../../../apimachinery/kube-object.ts';
import { dependingOn, noneOf } from '../../validation/union-validators.ts';
import {
  reportWithoutIndex,
  type FieldValidator,
  fromRelease,
  ifAnySet,
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  reportAs,
  unique,
  uniqueBy,
  skipsAbsent,
} from '../../validation/validators.ts';
import {
  getObjects,
  getBool,
  getInt,
  getString,
  getObject,
  isSet,
} from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import {
  dnsLabel,
  forbidden,
  maxItems,
  oneOf,
  portName,
  portNumber,
  stringWhere,
  protocol,
} from '../../validation/value-validators.ts';
import { envFromSource, envVar } from './env-vars.ts';
import { lifecycle, probes } from './probes-and-hooks.ts';
import { checkMounts } from './mounts.ts';
import { containerResources } from './resources.ts';
import { isSidecar, type PodScope } from './validation-context.ts';
import { containerSecurity } from './security-context.ts';
import { isNonNil } from '../../../schema/empty-collections.ts';
import { pullPolicy } from './image.ts';
import type { Release } from '../../../releases/release.ts';

const containerPort = objectValidator({
  name: ifNonEmpty(stopAtFirstError(portName, unique)),
  containerPort: mustBeNonEmpty(portNumber),
  hostPort: ifNonEmpty(portNumber),
  protocol,
});

export const noSurroundingWhitespace = stringWhere(
  (image) => image.trim() === image,
  'must not have leading or trailing whitespace',
);
/** A template's image may have surrounding whitespace, but a Pod's may not. */
const podImage: FieldValidator<PodScope> = (image, ctx) => {
  if (ctx.scope.isPod) noSurroundingWhitespace(image, ctx);
};

const resizable = ['cpu', 'memory'];
const resizeRestarts = ['NotRequired', 'RestartContainer'];

const resizePolicy = objectValidator<PodScope>(
  uniqueBy('resourceName'),
  reportWithoutIndex((policy: JsonObject, ctx) => {
    const resource = getString(policy, 'resourceName');
    const restart = getString(policy, 'restartPolicy');
    if (resource === '' || restart === '') ctx.required();
    if (resource !== '' && !resizable.includes(resource)) ctx.unsupported('', resource, resizable);
    if (restart !== '' && !resizeRestarts.includes(restart))
      ctx.unsupported('', restart, resizeRestarts);
    const podPolicy = ctx.release.hasRule(36) ? 'pod `restartPolicy`' : '`restartPolicy`';
    if (getString(ctx.scope.spec, 'restartPolicy') === 'Never' && restart !== 'NotRequired')
      ctx.invalid('', restart, `must be 'NotRequired' when ${podPolicy} is 'Never'`, {
        manifestField: ctx.path('restartPolicy'),
      });
  }),
);

/** Container names must be unique across all three lists. */
const uniqueContainerName: FieldValidator<PodScope> = (value, ctx) => {
  const name = stringOrEmpty(value);
  const { containerNames } = ctx.scope;
  if (name !== '' && containerNames.has(name)) ctx.duplicate('', name);
  containerNames.add(name);
};

const container = objectValidator<PodScope>(
  {
    name: mustBeNonEmpty(dnsLabel),
    image: mustBeNonEmpty(podImage),
    terminationMessagePolicy: ifNonEmpty(oneOf('File', 'FallbackToLogsOnError')),
    imagePullPolicy: pullPolicy,
    ports: eachItem(containerPort),
    env: eachItem(envVar),
    envFrom: eachItem(envFromSource),
  },
  checkMounts,
  {
    resources: containerResources,
    resizePolicy: eachItem(resizePolicy),
    securityContext: containerSecurity,
  },
  { name: uniqueContainerName },
);

const checkRulesHavePolicy: ObjectValidator = (container, ctx) => {
  if (getObjects(container, 'restartPolicyRules').length > 0 && !isSet(container, 'restartPolicy'))
    ctx.required('restartPolicy', 'must specify restartPolicy when restart rules are used');
};

/** Before 1.36, the error about a long list of rules or exit codes is that for a long string. */
const maxRuleItems = (max: number): FieldValidator =>
  fromRelease(
    36,
    maxItems(max),
    skipsAbsent((list, ctx) => {
      if (Array.isArray(list) && list.length > max) ctx.tooLong('', max);
    }),
  );

/** Before 1.36, the error lists only `Restart`. The gate of the other action decides about that. */
const earlierRuleAction: FieldValidator = (action, ctx) => {
  if (action !== 'RestartAllContainers') oneOf('Restart')(action, ctx);
};

/** Validates a container's `restartPolicy` and the exit code rules that override it (KEP-5307). */
const restartRules = objectValidator(
  { restartPolicy: ifSet(oneOf('Always', 'Never', 'OnFailure')) },
  ifAnySet(['restartPolicyRules'], checkRulesHavePolicy),
  {
    restartPolicyRules: [
      maxRuleItems(20),
      eachItem({
        action: fromRelease(36, oneOf('Restart', 'RestartAllContainers'), earlierRuleAction),
        exitCodes: mustBeNonEmpty('must be specified', {
          operator: oneOf('In', 'NotIn'),
          values: maxRuleItems(255),
        }),
      }),
    ],
  },
);

/** Rejects duplicate host ports. `usedPorts` holds `protocol/hostIP/port` keys. */
const checkHostPorts = (
  container: JsonObject,
  usedPorts: Set<string>,
  ctx: ValidationContext,
): void => {
  ctx.each('ports', getObjects(container, 'ports'), (port) => {
    const hostPort = getInt(port, 'hostPort');
    if (hostPort === 0) return;
    const key = `${getString(port, 'protocol')}/${getString(port, 'hostIP')}/${hostPort}`;
    if (usedPorts.has(key)) ctx.duplicate('hostPort', key);
    usedPorts.add(key);
  });
};

/**
 * With `hostNetwork`, `hostPort` must equal `containerPort`. A template may leave it unset, because
 * it is defaulted in the Pod.
 */
const hostNetworkPort = objectValidator<PodScope>((port, ctx) => {
  const hostPort = getInt(port, 'hostPort');
  if (hostPort === getInt(port, 'containerPort') || (!ctx.scope.isPod && hostPort === 0)) return;
  ctx.invalid('hostPort', hostPort, 'must match `containerPort` when `hostNetwork` is true');
});
const hostNetworkPorts = objectValidator({
  containers: eachItem({ ports: eachItem(hostNetworkPort) }),
});

const probesAndLifecycle = { lifecycle, ...probes };

/** Without a policy, the rules of an init container are not validated any further. */
const initRestartRules: ObjectValidator = (container, ctx) => {
  (isSet(container, 'restartPolicy') ? restartRules : checkRulesHavePolicy)(container, ctx);
};

const checkSidecarRules: ObjectValidator = (container, ctx) => {
  const { release } = ctx;
  const isForbidden =
    release.hasRule('ContainerRestartRules') &&
    !release.hasRule('RestartAllContainersOnContainerExits');
  if (isForbidden && isSidecar(container) && getObjects(container, 'restartPolicyRules').length > 0)
    ctx.forbidden(
      'restartPolicyRules',
      'restartPolicyRules are not allowed for init containers with restart policy Always',
      { reads: ['restartPolicy'], hint: 'rules for a sidecar require Kubernetes 1.36' },
    );
};

const initResizePolicies = fromRelease(
  36,
  eachItem({
    restartPolicy: stringWhere(
      (policy) => policy !== 'RestartContainer',
      "must not be set to 'RestartContainer' for non-sidecar initContainers",
    ),
  }),
);

const initContainer = objectValidator<PodScope>(
  container,
  // kube-apiserver always reports index 0 for these errors.
  reportAs(0, (container: JsonObject, ctx) => {
    // Each init container is checked on its own, because they start one at a time.
    checkHostPorts(container, new Set(), ctx);
  }),
  initRestartRules,
  checkSidecarRules,
  dependingOn('restartPolicy', { Always: {}, otherwise: { resizePolicy: initResizePolicies } }),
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
/** `resources` is the only one of these fields that Go holds by value. */
function isNonZero(container: JsonObject, field: string, release: Release): boolean {
  // A gate that is off also drops an empty list.
  if (field === 'resizePolicy' && !release.isEnabled('InPlacePodVerticalScaling')) return false;
  if (field === 'restartPolicyRules' && !release.isEnabled('ContainerRestartRules')) return false;
  if (field !== 'resources') return isNonNil(container, field);
  const resources = getObject(container, field) ?? {};
  const claims = release.isEnabled('DynamicResourceAllocation') ? ['claims'] : [];
  return ['limits', 'requests', ...claims].some((key) => isNonNil(resources, key));
}

const forbiddenInEphemeral = forbidden('cannot be set for an Ephemeral Container');

interface EphemeralScope extends PodScope {
  /** The valid targets: the names of the regular and init containers. */
  readonly targets: ReadonlySet<Json | undefined>;
}

const ephemeralContainer = objectValidator<EphemeralScope>(
  container,
  {
    targetContainerName: ifNonEmpty((name, ctx: ValidationContext<EphemeralScope>) => {
      if (!ctx.scope.targets.has(name)) ctx.notFound('', name);
    }),
  },
  (container, ctx) => {
    for (const field of forbiddenEphemeralFields)
      if (isNonZero(container, field, ctx.release))
        ctx.check(field, container[field], forbiddenInEphemeral);
  },
  {
    volumeMounts: eachItem({
      subPath: ifNonEmpty(forbiddenInEphemeral),
      subPathExpr: ifNonEmpty(forbiddenInEphemeral),
    }),
  },
);

const checkEphemeral: ObjectValidator<PodScope> = ifAnySet(['ephemeralContainers'], (spec, ctx) => {
  const containers = getObjects(spec, 'ephemeralContainers');
  if (containers.length === 0) return;
  const targets = new Set<Json | undefined>(ctx.scope.containerNames);
  // Only Pods can have ephemeral containers, so the checks for Pods always apply.
  const ephemeralCtx = ctx.withScope({ ...ctx.scope, isPod: true, targets });
  ephemeralCtx.each('ephemeralContainers', containers, (container) => {
    ephemeralContainer(container, ephemeralCtx);
  });
});

export const containers = objectValidator<PodScope>(
  {
    containers: mustBeNonEmpty(
      eachItem(objectValidator(container, probesAndLifecycle, restartRules)),
    ),
  },
  {
    containers: eachItem(
      objectValidator((container, ctx) => {
        checkHostPorts(container, ctx.scope.hostPorts, ctx);
      }),
    ),
    initContainers: eachItem(initContainer),
  },
  checkEphemeral,
  ifAnySet(['hostNetwork'], (spec, ctx) => {
    if (getBool(spec, 'hostNetwork')) hostNetworkPorts(spec, ctx);
  }),
);
