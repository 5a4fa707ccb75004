// Validates a Pod's hostname, subdomain, host aliases and DNS configuration.
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import { validateDns1123SubdomainWithUnderscore } from '../../../apimachinery/validation/names.ts';
import {
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.ts';
import {
  getObject,
  getBool,
  isSet,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  maxBytes,
  dnsLabel,
  stringFormat,
  ip,
  listWhere,
  subdomain,
} from '../../validation/value-validators.ts';

const checkOverride: ObjectValidator = ifAnySet(['hostnameOverride'], (spec, ctx) => {
  if (!isSet(spec, 'hostnameOverride')) return;
  for (const field of ['setHostnameAsFQDN', 'hostNetwork'])
    if (getBool(spec, field))
      ctx.forbidden('hostnameOverride', `may not be specified when ${field} is true`);
});

export const hostnameFields = objectValidator(
  {
    hostname: ifNonEmpty(dnsLabel),
    subdomain: ifNonEmpty(dnsLabel),
    hostnameOverride: ifSet(subdomain, maxBytes(64)),
  },
  checkOverride,
  { hostAliases: eachItem({ ip, hostnames: eachItem(subdomain) }) },
);

const maxNameservers = 3;
const maxSearchPaths = 32;
const maxSearchListLength = 2048;

const atMostItems = (max: number, noun: string): FieldValidator =>
  listWhere((items) => items.length <= max, `must not have more than ${max} ${noun}`);

const searchDomain = stringFormat(validateDns1123SubdomainWithUnderscore);

const dnsConfig = objectValidator({
  nameservers: [atMostItems(maxNameservers, 'nameservers'), eachItem(ip)],
  searches: [
    atMostItems(maxSearchPaths, 'search paths'),
    listWhere(
      (searches) => searches.map(stringOrEmpty).join(' ').length <= maxSearchListLength,
      `must not have more than ${maxSearchListLength} characters (including spaces) in the search list`,
    ),
    eachItem((value, ctx) => {
      const search = stringOrEmpty(value);
      if (search !== '.') searchDomain(search.endsWith('.') ? search.slice(0, -1) : search, ctx);
    }),
  ],
  options: eachItem(
    objectValidator((option, ctx) => {
      if (getString(option, 'name') === '') ctx.required('', 'must not be empty');
    }),
  ),
});

export const checkDns: ObjectValidator = (spec, ctx) => {
  const config = getObject(spec, 'dnsConfig');
  const isPolicyNone = getString(spec, 'dnsPolicy') === 'None';
  if (isPolicyNone && config === undefined)
    ctx.required('dnsConfig', 'must provide `dnsConfig` when `dnsPolicy` is None');
  else if (isPolicyNone && getStrings(config, 'nameservers').length === 0)
    ctx.required(
      'dnsConfig.nameservers',
      'must provide at least one DNS nameserver when `dnsPolicy` is None',
    );
  else ctx.check('dnsConfig', spec['dnsConfig'], dnsConfig);
};
