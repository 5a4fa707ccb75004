// Validates a PodSpec, in a Pod or in a template.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
} from '../../validation/validators.ts';
import { getObjects, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import { between, dnsLabel, labels, subdomain, oneOf } from '../../validation/value-validators.ts';
import { containers } from './containers.ts';
import { checkDns, hostnameFields } from './hostname-dns.ts';
import { checkPodLevelResources } from './pod-resources.ts';
import { resourceLimits } from './resources.ts';
import { affinity, checkTopologySpread, gateFields, toleration } from './scheduling.ts';
import type { ContainerWithPath, PodIdentity, PodScope } from './validation-context.ts';
import { osSpecificFields, podSecurity } from './security-context.ts';
import { checkVolumes } from './volumes.ts';
import { checkHostProcess } from './windows.ts';

const claimSources = ['resourceClaimName', 'resourceClaimTemplateName'];

const resourceClaim = objectValidator(
  { name: mustBeNonEmpty(stopAtFirstError(unique, dnsLabel)) },
  (claim, ctx) => {
    const count = claimSources.filter((field) => isSet(claim, field)).length;
    const names = claimSources.map((field) => `\`${field}\``);
    if (count > 1) ctx.invalid('', claim, `at most one of ${names.join(' or ')} may be specified`);
    if (count === 0)
      ctx.invalid('', claim, `must specify one of: ${names.join(', ')}`, { origin: 'incomplete' });
  },
  { resourceClaimName: ifSet(subdomain), resourceClaimTemplateName: ifSet(subdomain) },
);
const resourceClaims = eachItem(resourceClaim);

/** Runs after volumes and resource claims are validated, because these fields refer to them. */
const remainingFields = objectValidator<PodScope>(
  containers,
  checkPodLevelResources,
  {
    restartPolicy: ifNonEmpty(oneOf('Always', 'OnFailure', 'Never')),
    dnsPolicy: ifNonEmpty(oneOf('ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None')),
    nodeSelector: labels,
  },
  podSecurity,
  { affinity },
  checkDns,
  gateFields,
  checkTopologySpread,
  checkHostProcess,
  {
    serviceAccountName: ifNonEmpty(subdomain),
    nodeName: ifNonEmpty(subdomain),
    priorityClassName: ifNonEmpty(subdomain),
    runtimeClassName: ifSet(subdomain),
    preemptionPolicy: ifSet(mustBeNonEmpty(oneOf('PreemptLowerPriority', 'Never'))),
    activeDeadlineSeconds: ifSet(between(1, 2 ** 31 - 1)),
  },
  hostnameFields,
  { tolerations: eachItem(toleration), overhead: resourceLimits },
  osSpecificFields,
);

const collectNames = (items: readonly JsonObject[]): ReadonlySet<string> =>
  new Set(items.map((item) => getString(item, 'name')).filter((name) => name !== ''));

const checkSpecFields: ObjectValidator<PodIdentity> = (spec, ctx) => {
  const volumes = checkVolumes(spec, ctx);
  ctx.check('resourceClaims', spec['resourceClaims'], resourceClaims);
  const scope: PodScope = {
    isPod: ctx.scope.isPod,
    name: ctx.scope.name,
    spec,
    volumes,
    claims: collectNames(getObjects(spec, 'resourceClaims')),
    containerNames: new Set(),
    hostPorts: new Set(),
  };
  remainingFields(spec, ctx.withScope(scope));
};

export const podSpec = objectValidator(
  { terminationGracePeriodSeconds: mustBeSet() },
  checkSpecFields,
);

const containerLists = ['initContainers', 'containers', 'ephemeralContainers'];

/** Lists all containers of the Pod spec at `path`, with their field paths. */
export function containersWithPaths(spec: JsonObject, path: string): ContainerWithPath[] {
  const result: ContainerWithPath[] = [];
  for (const list of containerLists) {
    getObjects(spec, list).forEach((container, index) => {
      result.push({ container, path: `${path}.${list}[${index}]` });
    });
  }
  return result;
}
