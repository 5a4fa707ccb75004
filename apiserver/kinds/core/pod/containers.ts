// Validates containers, init containers and ephemeral containers, including the uniqueness of their
// names and host ports.
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { dependingOn, noneOf } from '../../validation/union-validators.js';
import {
  atList,
  type Fact,
  facts,
  given,
  inTurn,
  list,
  optional,
  required,
  type Rule,
  shownAs,
  unique,
  uniqueBy,
} from '../../validation/validators.js';
import {
  asText,
  children,
  flag,
  integer,
  isEmpty,
  text,
} from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import {
  dnsLabel,
  forbidden,
  itemsMax,
  oneOf,
  portName,
  portNumber,
  textThat,
} from '../../validation/value-validators.js';
import { envFromSource, envVar } from './env-vars.js';
import { lifecycle, probes } from './probes-and-hooks.js';
import { checkMounts } from './mounts.js';
import { containerResources } from './resources.js';
import { isSidecar, type PodScope } from './validation-context.js';
import { containerSecurity } from './security-context.js';

const containerPort = facts({
  name: optional(inTurn(portName, unique)),
  containerPort: required(portNumber),
  hostPort: optional(portNumber),
});

export const trimmed = textThat(
  (image) => image.trim() === image,
  'must not have leading or trailing whitespace',
);
const podImage: Fact<PodScope> = (image, at) => {
  if (at.scope.isPod) trimmed(image, at);
};

const resizable = ['cpu', 'memory'];
const resizeRestarts = ['NotRequired', 'RestartContainer'];

const resizePolicy = facts<PodScope>(
  uniqueBy('resourceName'),
  atList((policy: JsonObject, at) => {
    const resource = text(policy, 'resourceName');
    const restart = text(policy, 'restartPolicy');
    if (resource === '' || restart === '') at.required();
    else if (!resizable.includes(resource)) at.unsupported('', resource, resizable);
    if (restart !== '' && !resizeRestarts.includes(restart))
      at.unsupported('', restart, resizeRestarts);
    if (text(at.scope.spec, 'restartPolicy') === 'Never' && restart !== 'NotRequired')
      at.invalid('', restart, "must be 'NotRequired' when `restartPolicy` is 'Never'");
  }),
);

/** Container names must be unique across all three lists. */
const ownName: Fact<PodScope> = (value, at) => {
  const name = asText(value);
  const { containerNames } = at.scope;
  if (name !== '' && containerNames.has(name)) at.duplicate('', name);
  containerNames.add(name);
};

const container = facts<PodScope>(
  {
    name: required(dnsLabel),
    image: required(podImage),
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
  { name: ownName },
);

/** Validates a container's `restartPolicy` and the exit code rules that override it (KEP-5307). */
const restarts = facts(
  { restartPolicy: given(oneOf('Always', 'Never', 'OnFailure')) },
  (container, at) => {
    if (
      children(container, 'restartPolicyRules').length > 0 &&
      text(container, 'restartPolicy') === ''
    )
      at.required('restartPolicy', 'must specify restartPolicy when restart rules are used');
  },
  {
    restartPolicyRules: [
      itemsMax(20),
      list({
        action: oneOf('Restart', 'RestartAllContainers'),
        exitCodes: required('must be specified', {
          operator: oneOf('In', 'NotIn'),
          values: itemsMax(255),
        }),
      }),
    ],
  },
);

/** Rejects duplicate host ports. `usedPorts` holds `protocol/hostIP/port` keys. */
const checkHostPorts = (container: JsonObject, taken: Set<string>, at: Place): void => {
  at.each('ports', children(container, 'ports'), (port) => {
    const hostPort = integer(port, 'hostPort');
    if (hostPort === 0) return;
    const key = `${text(port, 'protocol')}/${text(port, 'hostIP')}/${hostPort}`;
    if (taken.has(key)) at.duplicate('hostPort', key);
    taken.add(key);
  });
};

/**
 * With `hostNetwork`, `hostPort` must equal `containerPort`. A template may leave it unset, because
 * it is defaulted in the Pod.
 */
const hostNetworkPort = facts<PodScope>((port, at) => {
  const hostPort = integer(port, 'hostPort');
  if (hostPort === integer(port, 'containerPort') || (!at.scope.isPod && hostPort === 0)) return;
  at.invalid('hostPort', hostPort, 'must match `containerPort` when `hostNetwork` is true');
});
const onHostNetwork = facts({ containers: list({ ports: list(hostNetworkPort) }) });

const running = { lifecycle, ...probes };

const initContainer = facts<PodScope>(
  container,
  // kube-apiserver always reports index 0 for these errors.
  shownAs(0, (container: JsonObject, at) => {
    checkHostPorts(container, new Set(), at);
  }),
  restarts,
  (container, at) => {
    if (isSidecar(container)) return;
    at.each('resizePolicy', children(container, 'resizePolicy'), (policy, at) => {
      const restart = text(policy, 'restartPolicy');
      if (restart === 'RestartContainer')
        at.invalid(
          'restartPolicy',
          restart,
          "must not be set to 'RestartContainer' for non-sidecar initContainers",
        );
    });
  },
  dependingOn('restartPolicy', {
    Always: running,
    otherwise: noneOf(
      Object.keys(running),
      'may not be set for init containers without restartPolicy=Always',
    ),
  }),
);

const notForEphemeral = [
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
const noEphemeral = forbidden('cannot be set for an Ephemeral Container');

interface EphemeralScope extends PodScope {
  /** The valid targets: the names of the regular and init containers. */
  readonly targets: ReadonlySet<Json | undefined>;
}

const ephemeralContainer = facts<EphemeralScope>(
  container,
  {
    targetContainerName: optional((name, at: Place<EphemeralScope>) => {
      if (!at.scope.targets.has(name)) at.notFound('', name);
    }),
  },
  (container, at) => {
    for (const field of notForEphemeral)
      if (!isEmpty(container[field])) at.check(field, container[field], noEphemeral);
  },
  {
    volumeMounts: list({ subPath: optional(noEphemeral), subPathExpr: optional(noEphemeral) }),
  },
);

const checkEphemeral: Rule<PodScope> = (spec, at) => {
  const containers = children(spec, 'ephemeralContainers');
  if (containers.length === 0) return;
  const targets = new Set<Json | undefined>(at.scope.containerNames);
  const inner = at.with({ ...at.scope, isPod: true, targets });
  inner.each('ephemeralContainers', containers, (container) => {
    ephemeralContainer(container, inner);
  });
};

export const containers = facts<PodScope>(
  { containers: required(list(facts(container, running, restarts))) },
  {
    containers: list(
      facts((container, at) => {
        checkHostPorts(container, at.scope.hostPorts, at);
      }),
    ),
    initContainers: list(initContainer),
  },
  checkEphemeral,
  (spec, at) => {
    if (flag(spec, 'hostNetwork')) onHostNetwork(spec, at);
  },
);
