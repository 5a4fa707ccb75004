// Strategy for Ingress, which routes hosts and paths to Service or resource backends.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isHttpPath, isWildcardDns1123Subdomain } from '../../apimachinery/validation/names.js';
import { column, textOf, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import {
  above,
  against,
  type Fact,
  facts,
  given,
  inTurn,
  list,
  optional,
  present,
  required,
  type Rule,
  struct,
} from '../validation/validators.js';
import {
  child,
  children,
  integer,
  isEmpty,
  isSet,
  optionalText,
  text,
  textMap,
} from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import {
  dnsLabel,
  format,
  pathSegment,
  portName,
  portNumber,
  subdomain,
} from '../validation/value-validators.js';
import { balancerAddresses } from '../core/service/columns.js';
import { loadBalancerIngress, notIp } from '../core/service/load-balancer.js';

/** Validates a TypedLocalObjectReference. */
export const reference = facts({
  apiGroup: given(subdomain),
  kind: required(pathSegment),
  name: required(pathSegment),
});

/** Requires either a port name or a port number. Errors are reported on the backend. */
const onePort: Rule = above(1, (service, at) => {
  const port = child(service, 'port');
  const isNamed = text(port, 'name') !== '';
  const isNumbered = integer(port, 'number') !== 0;
  if (isNamed && isNumbered) at.invalid('', '', 'cannot set both port name & port number');
  if (!isNamed && !isNumbered) at.required('', 'port name or number is required');
});

const service = facts(
  { name: required(dnsLabel) },
  inTurn(facts(onePort), { port: { name: optional(portName), number: optional(portNumber) } }),
);

const backend = struct(
  inTurn(
    facts((backend, at) => {
      const isService = isSet(backend, 'service');
      const isResource = isSet(backend, 'resource');
      if (isService && isResource)
        at.invalid('', '', 'cannot set both resource and service backends');
      if (!isService && !isResource) at.invalid('', '', 'resource or service backend is required');
    }),
    { resource: reference, service },
  ),
);

const httpPath = format(isHttpPath);

const path = inTurn(
  { pathType: present('pathType must be specified') },
  facts(
    (path, at) => {
      const type = text(path, 'pathType');
      const value = text(path, 'path');
      if (type === 'Exact' || type === 'Prefix') at.check('path', value, httpPath);
      else if (value !== '' && !value.startsWith('/'))
        at.invalid('path', value, 'must be an absolute path');
    },
    { backend },
  ),
);

const host: Fact = (value, at) => {
  const hasStar = typeof value === 'string' && value.includes('*');
  (hasStar ? wildcardSubdomain : subdomain)(value, at);
};
const wildcardSubdomain = format(isWildcardDns1123Subdomain);

const spec = facts(
  (spec, at) => {
    if (isEmpty(spec['rules']) && !isSet(spec, 'defaultBackend'))
      at.invalid('', spec['rules'] ?? [], 'either `defaultBackend` or `rules` must be specified');
  },
  {
    defaultBackend: given(backend),
    rules: list({ host: optional(notIp, host), http: { paths: required(list(path)) } }),
    tls: list({ hosts: list(host), secretName: optional(subdomain) }),
    ingressClassName: given(subdomain),
  },
);

const status = facts({
  loadBalancer: {
    ingress: list(loadBalancerIngress),
  },
});

const classAnnotation = 'kubernetes.io/ingress.class';

const hostsMax = 3;

/** Formats hosts as `a,b,c + 2 more...`. The remainder counts rules, with or without a host. */
function hostsText(ingress: JsonObject): string {
  const rules = children(ingress, 'spec', 'rules');
  const hosts: string[] = [];
  for (const rule of rules) {
    if (hosts.length === hostsMax) return `${hosts.join(',')} + ${rules.length - hostsMax} more...`;
    if (text(rule, 'host') !== '') hosts.push(text(rule, 'host'));
  }
  return hosts.join(',') || '*';
}

export const ingress: Kind = {
  shortNames: ['ing'],
  hasGeneration: true,
  kubernetesPath: 'ingress',
  columns: withNameAndAge(
    column('Class', 'Ingress class that handles it.', textOf('spec.ingressClassName', '<none>')),
    column('Hosts', 'Host names that are matched.', hostsText),
    column('Address', 'Addresses of the load balancer.', (item) =>
      balancerAddresses(item).join(','),
    ),
    column('Ports', 'Ports that are open.', (item) =>
      children(item, 'spec', 'tls').length === 0 ? '80' : '80, 443',
    ),
  ),

  ...withStatus({ loadBalancer: {} }),
  validate: against({ spec: struct(spec) }),
  validateCreate: against((ingress, at) => {
    const annotation = textMap(ingress, 'metadata', 'annotations')[classAnnotation];
    const name = optionalText(ingress, 'spec', 'ingressClassName');
    if (annotation === undefined || name === undefined || annotation === name) return;
    const why = 'must match `ingressClassName` when both are specified';
    at.invalid(`annotations.${classAnnotation}`, annotation, why);
  }),
  validateStatusUpdate: against({ status }),
  warnings: (ingress, old) =>
    old !== undefined || !isSet(ingress, 'metadata', 'annotations', classAnnotation)
      ? []
      : [
          `annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`,
        ],
};
