// Strategy for NetworkPolicy.
import { cidrContains, parseCidr } from '../../apimachinery/ip.js';
import { column, selectorOf, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { always, defaults, each, whenEmpty } from '../validation/defaults.js';
import { against, facts, given, list, required } from '../validation/validators.js';
import { children, isSet, optionalInteger, text, texts } from '../validation/field-accessors.js';
import {
  labelSelector,
  listThat,
  oneOf,
  cidr,
  portName,
  portNumber,
} from '../validation/value-validators.js';

const port = facts({ protocol: given(oneOf('TCP', 'UDP', 'SCTP')) }, (port, at) => {
  const number = port['port'];
  const end = optionalInteger(port, 'endPort');
  if (typeof number === 'number') {
    at.check('port', number, portNumber);
    if (end === undefined) return;
    if (end < number) at.invalid('endPort', end, 'must be greater than or equal to `port`');
    at.check('endPort', end, portNumber);
    return;
  }
  const why = number === undefined ? 'not specified' : 'non-numeric';
  if (end !== undefined) at.invalid('endPort', end, `may not be specified when \`port\` is ${why}`);
  at.check('port', number, given(portName));
});

const ipBlock = facts({ cidr: required(cidr) }, (block, at) => {
  const outer = parseCidr(text(block, 'cidr'));
  at.each('except', texts(block, 'except'), (except, at) => {
    cidr(except, at);
    const inner = parseCidr(except);
    if (outer === undefined || inner === undefined) return;
    if (!cidrContains(outer, inner.address) || outer.bits >= inner.bits)
      at.invalid('', except, 'must be a strict subset of `cidr`');
  });
});

const peer = facts(
  { podSelector: labelSelector, namespaceSelector: labelSelector, ipBlock },
  (peer, at) => {
    const selects = isSet(peer, 'podSelector') || isSet(peer, 'namespaceSelector');
    if (!selects && !isSet(peer, 'ipBlock')) at.required('', 'must specify a peer');
    if (selects && isSet(peer, 'ipBlock'))
      at.forbidden('', 'may not specify both ipBlock and another peer');
  },
);

const spec = facts({
  podSelector: labelSelector,
  ingress: list({ ports: list(port), from: list(peer) }),
  egress: list({ ports: list(port), to: list(peer) }),
  policyTypes: listThat((types) => types.length <= 2, 'may not specify more than two policyTypes'),
});

const ruleDefaults = each({ ports: each({ protocol: 'TCP' }) });

export const networkPolicy: Kind = {
  shortNames: ['netpol'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Pod-Selector', 'Pods that the policy applies to.', selectorOf('spec.podSelector')),
  ),
  applyDefaults: defaults({
    spec: always({
      podSelector: {},
      ingress: ruleDefaults,
      egress: ruleDefaults,
      policyTypes: whenEmpty((spec) =>
        children(spec, 'egress').length > 0 ? ['Ingress', 'Egress'] : ['Ingress'],
      ),
    }),
  }),
  validate: against({ spec }),
};
