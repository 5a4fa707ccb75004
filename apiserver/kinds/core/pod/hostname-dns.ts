// Validates a Pod's hostname, subdomain, host aliases and DNS configuration.
import { isDns1123SubdomainWithUnderscore } from '../../../apimachinery/validation/names.js';
import { type Fact, facts, given, list, optional, type Rule } from '../../validation/validators.js';
import { asText, child, flag, isSet, text, texts } from '../../validation/field-accessors.js';
import {
  bytesMax,
  dnsLabel,
  format,
  ip,
  listThat,
  subdomain,
} from '../../validation/value-validators.js';

const checkOverride: Rule = (spec, at) => {
  if (!isSet(spec, 'hostnameOverride')) return;
  for (const field of ['setHostnameAsFQDN', 'hostNetwork'])
    if (flag(spec, field))
      at.forbidden('hostnameOverride', `may not be specified when ${field} is true`);
};

export const hostNames = facts(
  {
    hostname: optional(dnsLabel),
    subdomain: optional(dnsLabel),
    hostnameOverride: given(subdomain, bytesMax(64)),
  },
  checkOverride,
  { hostAliases: list({ ip, hostnames: list(subdomain) }) },
);

const nameserversMax = 3;
const searchesMax = 32;
const searchTextMax = 2048;

const atMostItems = (max: number, what: string): Fact =>
  listThat((items) => items.length <= max, `must not have more than ${max} ${what}`);

const searchDomain = format(isDns1123SubdomainWithUnderscore);

const dnsConfig = facts({
  nameservers: [atMostItems(nameserversMax, 'nameservers'), list(ip)],
  searches: [
    atMostItems(searchesMax, 'search paths'),
    listThat(
      (searches) => searches.map(asText).join(' ').length <= searchTextMax,
      `must not have more than ${searchTextMax} characters (including spaces) in the search list`,
    ),
    list((value, at) => {
      const search = asText(value);
      if (search !== '.') searchDomain(search.endsWith('.') ? search.slice(0, -1) : search, at);
    }),
  ],
  options: list(
    facts((option, at) => {
      if (text(option, 'name') === '') at.required('', 'must not be empty');
    }),
  ),
});

export const checkDns: Rule = (spec, at) => {
  const config = child(spec, 'dnsConfig');
  const isOwn = text(spec, 'dnsPolicy') === 'None';
  if (isOwn && config === undefined)
    at.required('dnsConfig', 'must provide `dnsConfig` when `dnsPolicy` is None');
  else if (isOwn && texts(config, 'nameservers').length === 0)
    at.required(
      'dnsConfig.nameservers',
      'must provide at least one DNS nameserver when `dnsPolicy` is None',
    );
  else at.check('dnsConfig', spec['dnsConfig'], dnsConfig);
};
