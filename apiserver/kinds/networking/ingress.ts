// Strategy for Ingress, which routes hosts and paths to Service or resource backends.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import {
  validateHttpPath,
  validateWildcardDns1123Subdomain,
} from '../../apimachinery/validation/names.ts';
import { column, stringCell, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  annotated,
  reportLevelsUp,
  createValidator,
  type FieldValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  createStatusValidator,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getInt,
  isEmpty,
  isSet,
  getOptionalString,
  getString,
  getStringMap,
} from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import {
  dnsLabel,
  stringFormat,
  pathSegment,
  portName,
  portNumber,
  subdomain,
  dns1035Label,
} from '../validation/value-validators.ts';
import { loadBalancerAddresses } from '../core/service/columns.ts';
import { loadBalancerIngress, notIp, loadBalancerWarnings } from '../core/service/load-balancer.ts';
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { previouslyInvalid } from '../validation/ratcheting.ts';

export const typedObjectReference = objectValidator({
  apiGroup: ifSet(subdomain),
  kind: mustBeNonEmpty(pathSegment),
  name: mustBeNonEmpty(pathSegment),
});

/** Requires either a port name or a port number. Errors are reported on the backend. */
const portNameOrNumber: ObjectValidator = reportLevelsUp(1, (service, ctx) => {
  const port = getObject(service, 'port');
  const isNamed = getString(port, 'name') !== '';
  const isNumbered = getInt(port, 'number') !== 0;
  if (isNamed && isNumbered) ctx.invalid('', '', 'cannot set both port name & port number');
  if (!isNamed && !isNumbered) ctx.required('', 'port name or number is required');
});

const service = objectValidator(
  {
    name: mustBeNonEmpty((name, ctx) => {
      (ctx.release.isEnabled('RelaxedServiceNameValidation') ? dnsLabel : dns1035Label)(name, ctx);
    }),
  },
  stopAtFirstError(objectValidator(portNameOrNumber), {
    port: { name: ifNonEmpty(portName), number: ifNonEmpty(portNumber) },
  }),
);

const backend = evenIfUnset(
  stopAtFirstError(
    objectValidator((backend, ctx) => {
      const isService = isSet(backend, 'service');
      const isResource = isSet(backend, 'resource');
      if (isService && isResource)
        ctx.invalid('', '', 'cannot set both resource and service backends');
      if (!isService && !isResource)
        ctx.invalid('', '', 'resource or service backend is required', { origin: 'incomplete' });
    }),
    { resource: typedObjectReference, service },
  ),
);

const httpPath = stringFormat(validateHttpPath);

const path = stopAtFirstError(
  { pathType: mustBeSet('pathType must be specified') },
  objectValidator(
    (path, ctx) => {
      const type = getString(path, 'pathType');
      const value = getString(path, 'path');
      if (type === 'Exact' || type === 'Prefix') ctx.check('path', value, httpPath);
      else if (value !== '' && !value.startsWith('/'))
        ctx.invalid('path', value, 'must be an absolute path');
    },
    { backend },
  ),
);

const host: FieldValidator = (value, ctx) => {
  const hasWildcard = typeof value === 'string' && value.includes('*');
  (hasWildcard ? wildcardSubdomain : exactHost)(value, ctx);
};
const exactHost = annotated(subdomain, ({ value }) => {
  const [, name] = /^\w+:\/\/([^/:]*)/.exec(stringOrEmpty(value)) ?? [];
  return name === undefined
    ? undefined
    : { hint: 'write only the host name, without a scheme', corrections: [name] };
});
const wildcardSubdomain = stringFormat(validateWildcardDns1123Subdomain);

const spec = objectValidator(
  (spec, ctx) => {
    if (isEmpty(spec['rules']) && !isSet(spec, 'defaultBackend'))
      ctx.invalid('', spec['rules'], 'either `defaultBackend` or `rules` must be specified', {
        origin: 'incomplete',
      });
  },
  {
    defaultBackend: ifSet(backend),
    rules: eachItem({
      host: ifNonEmpty(notIp, host),
      http: { paths: mustBeNonEmpty(eachItem(path)) },
    }),
    tls: eachItem({ hosts: eachItem(host), secretName: ifNonEmpty(subdomain) }),
    ingressClassName: ifSet(subdomain),
  },
);

const status = objectValidator({ loadBalancer: { ingress: eachItem(loadBalancerIngress) } });

const classAnnotation = 'kubernetes.io/ingress.class';

const maxDisplayedHosts = 3;

/** Formats hosts as `a,b,c + 2 more...`. The remainder counts rules, with or without a host. */
function formatHosts(ingress: JsonObject): string {
  const rules = getObjects(ingress, 'spec', 'rules');
  const hosts: string[] = [];
  for (const rule of rules) {
    if (hosts.length === maxDisplayedHosts)
      return `${hosts.join(',')} + ${rules.length - maxDisplayedHosts} more...`;
    if (getString(rule, 'host') !== '') hosts.push(getString(rule, 'host'));
  }
  return hosts.join(',') || '*';
}

export const ingress: Kind = {
  shortNames: ['ing'],
  hasGeneration: true,
  kubernetesPath: 'ingress',
  columns: withNameAndAge(
    column(
      'Class',
      'Ingress class that handles it.',
      stringCell('spec.ingressClassName', '<none>'),
    ),
    column('Hosts', 'Host names that are matched.', formatHosts),
    column('Address', 'Addresses of the load balancer.', (item) =>
      loadBalancerAddresses(item).join(','),
    ),
    column('Ports', 'Ports that are open.', (item) =>
      getObjects(item, 'spec', 'tls').length === 0 ? '80' : '80, 443',
    ),
  ),

  ...withStatus({ loadBalancer: {} }),
  validate: createValidator({ spec: evenIfUnset(spec) }),
  validateCreate: createValidator((ingress, ctx) => {
    const annotation = getStringMap(ingress, 'metadata', 'annotations')[classAnnotation];
    const name = getOptionalString(ingress, 'spec', 'ingressClassName');
    if (annotation === undefined || name === undefined || annotation === name) return;
    const detail = 'must match `ingressClassName` when both are specified';
    ctx.invalid(`annotations.${classAnnotation}`, annotation, detail);
  }),
  validateStatusUpdate: createStatusValidator({ status }),
  statusWarnings: loadBalancerWarnings,
  warnings: (ingress, old) =>
    old !== undefined ||
    isSet(ingress, 'spec', 'ingressClassName') ||
    !isSet(ingress, 'metadata', 'annotations', classAnnotation)
      ? []
      : [
          `annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`,
        ],
  ratchets: [
    previouslyInvalid(/^spec\.tls\[\d+\]\.secretName$/),
    previouslyInvalid(/^spec\.rules\[\d+\]\.http\b/),
  ],
};
