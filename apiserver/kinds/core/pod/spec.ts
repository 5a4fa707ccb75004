// Validates a PodSpec, in a Pod or in a template.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  facts,
  given,
  inTurn,
  list,
  optional,
  present,
  required,
  type Rule,
  unique,
} from '../../validation/validators.js';
import { children, isSet, text } from '../../validation/field-accessors.js';
import { between, dnsLabel, labels, subdomain } from '../../validation/value-validators.js';
import { containers } from './containers.js';
import { checkDns, hostNames } from './hostname-dns.js';
import { checkPodLevelResources } from './pod-resources.js';
import { resourceLimits } from './resources.js';
import { affinity, checkSpread, gates, toleration } from './scheduling.js';
import type { NamedContainer, PodIdentity, PodScope } from './validation-context.js';
import { operatingSystem, podSecurity } from './security-context.js';
import { checkVolumes } from './volumes.js';
import { checkHostProcess } from './windows.js';

const claimSources = ['resourceClaimName', 'resourceClaimTemplateName'];

const resourceClaim = facts(
  { name: required(inTurn(unique, dnsLabel)) },
  (claim, at) => {
    const count = claimSources.filter((field) => isSet(claim, field)).length;
    const names = claimSources.map((field) => `\`${field}\``);
    if (count > 1) at.invalid('', claim, `at most one of ${names.join(' or ')} may be specified`);
    if (count === 0) at.invalid('', claim, `must specify one of: ${names.join(', ')}`);
  },
  { resourceClaimName: given(subdomain), resourceClaimTemplateName: given(subdomain) },
);
const resourceClaims = list(resourceClaim);

/** Runs after volumes and resource claims are validated, because these fields refer to them. */
const rest = facts<PodScope>(
  containers,
  checkPodLevelResources,
  { nodeSelector: labels },
  podSecurity,
  { affinity },
  checkDns,
  gates,
  checkSpread,
  checkHostProcess,
  {
    serviceAccountName: optional(subdomain),
    nodeName: optional(subdomain),
    priorityClassName: optional(subdomain),
    runtimeClassName: optional(subdomain),
    activeDeadlineSeconds: given(between(1, 2 ** 31 - 1)),
  },
  hostNames,
  { tolerations: list(toleration), overhead: resourceLimits },
  operatingSystem,
);

const namesOf = (items: readonly JsonObject[]): ReadonlySet<string> =>
  new Set(items.map((item) => text(item, 'name')).filter((name) => name !== ''));

const checkParts: Rule<PodIdentity> = (spec, at) => {
  const volumes = checkVolumes(spec, at);
  at.check('resourceClaims', spec['resourceClaims'], resourceClaims);
  const scope: PodScope = {
    isPod: at.scope.isPod,
    name: at.scope.name,
    spec,
    volumes,
    claims: namesOf(children(spec, 'resourceClaims')),
    containerNames: new Set(),
    hostPorts: new Set(),
  };
  rest(spec, at.with(scope));
};

export const podSpec = facts({ terminationGracePeriodSeconds: present() }, checkParts);

const containerLists = ['initContainers', 'containers', 'ephemeralContainers'];

/** Lists all containers of the Pod spec at `path`, with their field paths. */
export function namedContainers(spec: JsonObject, path: string): NamedContainer[] {
  const named: NamedContainer[] = [];
  for (const list of containerLists) {
    children(spec, list).forEach((container, index) => {
      named.push({ container, path: `${path}.${list}[${index}]` });
    });
  }
  return named;
}
