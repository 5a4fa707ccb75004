// Addresses and families of Services, on a cluster of one family and on one of two. All answers were a real kube-apiserver's, too.
import { expect, it } from '@jest/globals';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Strategy } from '../../../apiserver/kinds/resource.js';
import { createService } from '../../../apiserver/kinds/core/service/service.js';
import { contextOf, created, lines, objectOf, updated } from './support.js';

const nodePortRange = [30000, 32767] as const;
const one = createService({ serviceIpRanges: ['10.96.0.0/16'], nodePortRange });
const two = createService({ serviceIpRanges: ['10.96.0.0/16', 'fd00::/112'], nodePortRange });

const web = { selector: { app: 'web' }, ports: [{ port: 80 }] };
const headless = { ...web, clusterIP: 'None' };
/** Others make its endpoints. */
const free = { ports: web.ports, clusterIP: 'None' };
const single = { ipFamilyPolicy: 'SingleStack' };
const prefers = { ipFamilyPolicy: 'PreferDualStack' };

async function take(strategy: Strategy, spec: JsonObject, change?: JsonObject): Promise<unknown> {
  let service = created(strategy, objectOf('Service', 'web', { spec }));
  let errors = [...(strategy.validate?.(service) ?? [])];
  if (errors.length === 0)
    errors = [...((await strategy.allocate?.(service, undefined, contextOf())) ?? [])];
  if (change !== undefined && errors.length === 0) {
    const old = service;
    service = updated(strategy, old, (next) => {
      if (isJsonObject(next['spec'])) Object.assign(next['spec'], change);
    });
    errors = [
      ...(strategy.validate?.(service) ?? []),
      ...(strategy.validateUpdate?.(service, old) ?? []),
    ];
    if (errors.length === 0)
      errors = [...((await strategy.allocate?.(service, old, contextOf())) ?? [])];
  }
  if (errors.length > 0) return lines(errors).map((line) => line.replace('spec.', ''));
  const { clusterIPs, ipFamilies, ipFamilyPolicy } = service['spec'] as JsonObject; // as: it was made above
  return [clusterIPs, ipFamilies, ipFamilyPolicy];
}

const v4 = '10.96.1.1';
const v6 = 'fd00::101';
const both = [v4, v6];
const families = ['IPv4', 'IPv6'];
const swapped = ['IPv6', 'IPv4'];
const forSeveral = (what: string): string =>
  `ipFamilyPolicy: Invalid value: "SingleStack": must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`;
const toRelease = (what: string): string =>
  `ipFamilyPolicy: Invalid value: "PreferDualStack": must be 'SingleStack' to release the secondary ${what}`;

it.each<[string, Strategy, JsonObject, unknown]>([
  [
    'what it prefers, if there is only one',
    one,
    { ...web, ...prefers },
    [[v4], ['IPv4'], 'PreferDualStack'],
  ],
  ['two without an address that are free', one, free, [['None'], families, 'RequireDualStack']],
  [
    'the second after its own, if free',
    one,
    { ...free, ipFamilies: ['IPv6'] },
    [['None'], swapped, 'RequireDualStack'],
  ],
  [
    'one only, if free and content',
    one,
    { ...free, ...single },
    [['None'], ['IPv4'], 'SingleStack'],
  ],
  [
    'that of its address',
    two,
    { ...web, clusterIP: 'fd00::5' },
    [['fd00::5'], ['IPv6'], 'SingleStack'],
  ],
  [
    'those of its addresses',
    two,
    { ...web, ...prefers, clusterIP: v4, clusterIPs: both },
    [both, families, 'PreferDualStack'],
  ],
  ['one, if headless', two, headless, [['None'], ['IPv4'], 'SingleStack']],
  [
    'no second by its name alone',
    two,
    { ...web, ipFamilies: families },
    [forSeveral('IP families')],
  ],
  [
    'no second address alone',
    one,
    { ...web, clusterIP: v4, clusterIPs: both },
    [
      forSeveral('cluster IPs'),
      `clusterIPs[1]: Invalid value: ["${v4}","${v6}"]: IPv6 is not configured on this cluster`,
    ],
  ],
  [
    'none that the cluster has not',
    one,
    { ...web, ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6'] },
    [
      'ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for dual-stack services',
      'ipFamilies[0]: Invalid value: "IPv6": not configured on this cluster',
    ],
  ],
  [
    'two addresses at most',
    two,
    { ...web, clusterIP: v4, clusterIPs: [...both, '10.96.0.9'] },
    [`clusterIPs: Invalid value: ["${v4}","${v6}","10.96.0.9"]: may only hold up to 2 values`],
  ],
  [
    'one address of each',
    two,
    { ...web, clusterIP: v4, clusterIPs: [v4, '10.96.0.9'], ipFamilies: families },
    [
      `clusterIPs: Invalid value: ["${v4}","10.96.0.9"]: may specify no more than one IP for each IP family`,
      'clusterIPs[1]: Invalid value: "10.96.0.9": expected an IPv6 value as indicated by `ipFamilies[1]`',
    ],
  ],
])('a new Service has, of families, %s', async (_what, cluster, spec, expected) => {
  expect(await take(cluster, spec)).toEqual(expected);
});

const dual = { ...web, ...prefers };
const absent = { clusterIP: '', clusterIPs: [], ipFamilies: [] };
const kept = [both, families, 'PreferDualStack'];
const fixed = 'may not change once set';

it.each<[string, JsonObject, JsonObject, unknown]>([
  ['gets a second address', web, prefers, kept],
  ['keeps two that are left out', dual, absent, kept],
  ['keeps two for a client that knows one', dual, { clusterIPs: [] }, kept],
  ['gives the second up by its policy', dual, single, [[v4], ['IPv4'], 'SingleStack']],
  [
    'gives it up with all left out',
    dual,
    { ...absent, ...single },
    [[v4], ['IPv4'], 'SingleStack'],
  ],
  [
    'gives it up with one list as it was',
    dual,
    { clusterIPs: [v4], ...single },
    [[v4], ['IPv4'], 'SingleStack'],
  ],
  ['does not lose an address by chance', dual, { clusterIPs: [v4] }, [toRelease('cluster IP')]],
  ['does not lose a family by chance', dual, { ipFamilies: ['IPv4'] }, [toRelease('IP family')]],
  [
    'follows clusterIP',
    web,
    { clusterIP: '10.96.0.9' },
    [`clusterIPs[0]: Invalid value: ["10.96.0.9"]: ${fixed}`],
  ],
  [
    'stays headless',
    headless,
    { clusterIP: v4 },
    [`clusterIPs[0]: Invalid value: ["${v4}"]: ${fixed}`],
  ],
  [
    'may change its families without addresses',
    headless,
    { ipFamilies: ['IPv6'] },
    [['None'], ['IPv6'], 'SingleStack'],
  ],
  [
    'keeps its second address',
    dual,
    { clusterIPs: [v4, 'fd00::9'] },
    [`clusterIPs[1]: Invalid value: ["${v4}","fd00::9"]: ${fixed}`],
  ],
  [
    'keeps its first family',
    dual,
    { ...single, clusterIP: v6, clusterIPs: [v6], ipFamilies: ['IPv6'] },
    [
      `clusterIPs[0]: Invalid value: ["${v6}"]: ${fixed}`,
      `ipFamilies[0]: Invalid value: ["${v6}"]: ${fixed}`,
    ],
  ],
])('an updated Service %s', async (_what, spec, change, expected) => {
  expect(await take(two, spec, change)).toEqual(expected);
});

it('keeps what it has where the cluster has lost a range since', async () => {
  const service = created(two, objectOf('Service', 'web', { spec: dual }));
  await two.allocate?.(service, undefined, contextOf());
  const next = updated(one, service, () => undefined);
  expect(await one.allocate?.(next, service, contextOf())).toEqual([]);
  expect(next).toEqual(service);
});
