// Strategy for NetworkPolicy.
import { cidrContains, parseLegacyCidr } from '../../apimachinery/ip.ts';
import { column, selectorCell, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaultObject, defaults, itemDefaults, whenEmpty } from '../validation/defaults.ts';
import {
  annotated,
  createValidator,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  stopAtFirstError,
} from '../validation/validators.ts';
import {
  getObjects,
  isSet,
  getOptionalInt,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import {
  labelSelector,
  listWhere,
  oneOf,
  cidr,
  portReference,
  portNumber,
} from '../validation/value-validators.ts';
import { cidrWarnings } from '../validation/address-warnings.ts';
import { sameValue } from '../validation/ratcheting.ts';

const port = objectValidator({ protocol: ifSet(oneOf('TCP', 'UDP', 'SCTP')) }, (port, ctx) => {
  const number = port['port'];
  const end = getOptionalInt(port, 'endPort');
  if (typeof number === 'number') {
    ctx.check('port', number, portNumber);
    if (end === undefined) return;
    // Before 1.37, the error quotes the other field's value.
    const quoted = ctx.release.hasRule(37) ? end : number;
    if (end < number)
      ctx.invalid('endPort', quoted, 'must be greater than or equal to `port`', {
        manifestField: ctx.path('endPort'),
      });
    ctx.check('endPort', end, portNumber);
    return;
  }
  const reason = number === undefined ? 'not specified' : 'non-numeric';
  if (end !== undefined)
    ctx.invalid('endPort', end, `may not be specified when \`port\` is ${reason}`, {
      reads: ['port'],
    });
  ctx.check('port', number, ifSet(portReference));
});

const blockCidr = annotated(cidr, ({ value }) =>
  typeof value === 'string' && /^\d+(?:\.\d+){3}$/.test(value)
    ? { hint: 'add a prefix length, such as /32', corrections: [`${value}/32`] }
    : undefined,
);

const ipBlock = objectValidator({ cidr: mustBeNonEmpty(blockCidr) }, (block, ctx) => {
  const outer = parseLegacyCidr(getString(block, 'cidr'));
  if (outer === undefined) return;
  ctx.each('except', getStrings(block, 'except'), (except, ctx) => {
    cidr(except, ctx);
    const inner = parseLegacyCidr(except);
    if (inner === undefined) return;
    if (!cidrContains(outer, inner.address) || outer.bits >= inner.bits)
      ctx.invalid('', except, 'must be a strict subset of `cidr`');
  });
});

const peer = objectValidator(
  { podSelector: labelSelector, namespaceSelector: labelSelector, ipBlock },
  (peer, ctx) => {
    const hasSelector = isSet(peer, 'podSelector') || isSet(peer, 'namespaceSelector');
    if (!hasSelector && !isSet(peer, 'ipBlock')) ctx.required('', 'must specify a peer');
    if (hasSelector && isSet(peer, 'ipBlock'))
      ctx.forbidden('', 'may not specify both ipBlock and another peer');
  },
);

const spec = objectValidator({
  podSelector: labelSelector,
  ingress: eachItem({ ports: eachItem(port), from: eachItem(peer) }),
  egress: eachItem({ ports: eachItem(port), to: eachItem(peer) }),
  policyTypes: stopAtFirstError(
    listWhere((types) => types.length <= 2, 'may not specify more than two policyTypes'),
    eachItem(oneOf('Ingress', 'Egress')),
  ),
});

const ruleDefaults = itemDefaults({ ports: itemDefaults({ protocol: 'TCP' }) });

const rangeWarnings = cidrWarnings(
  ...['spec.ingress.from', 'spec.egress.to'].flatMap((peers) => [
    `${peers}.ipBlock.cidr`,
    `${peers}.ipBlock.except`,
  ]),
);

export const networkPolicy: Kind = {
  shortNames: ['netpol'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Pod-Selector', 'Pods that the policy applies to.', selectorCell('spec.podSelector')),
  ),
  applyDefaults: defaults({
    spec: defaultObject({
      podSelector: {},
      ingress: ruleDefaults,
      egress: ruleDefaults,
      policyTypes: whenEmpty((spec) =>
        getObjects(spec, 'egress').length > 0 ? ['Ingress', 'Egress'] : ['Ingress'],
      ),
    }),
  }),
  validate: createValidator({ spec }),
  warnings: (policy, _old, release) => rangeWarnings(policy, release),
  ratchets: [sameValue(/\.ipBlock\.(cidr|except\[\d+\])$/)],
};
