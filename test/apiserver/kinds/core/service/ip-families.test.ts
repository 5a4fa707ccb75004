// Tests the cluster IPs and IP families of Services on single-stack and dual-stack clusters. The
// expected values were verified against kube-apiserver.
import {
  isJsonObject,
  type JsonObject,
} from '../../../../../apiserver/apimachinery/kube-object.ts';
import type { Strategy } from '../../../../../apiserver/kinds/resource.ts';
import { createServiceKind } from '../../../../../apiserver/kinds/core/service/service.ts';
import { contextOf, created, lines, objectOf, updated } from '../../support.ts';

const nodePortRange = [30000, 32767] as const;
const singleStack = createServiceKind({ serviceIpRanges: ['10.96.0.0/16'], nodePortRange });
const dualStack = createServiceKind({
  serviceIpRanges: ['10.96.0.0/16', 'fd00::/112'],
  nodePortRange,
});

const web = { selector: { app: 'web' }, ports: [{ port: 80 }] };
const headless = { ...web, clusterIP: 'None' };
/** A headless Service without a selector. */
const selectorless = { ports: web.ports, clusterIP: 'None' };
const single = { ipFamilyPolicy: 'SingleStack' };
const prefers = { ipFamilyPolicy: 'PreferDualStack' };

async function allocateOutcome(
  strategy: Strategy,
  spec: JsonObject,
  change?: JsonObject,
): Promise<unknown> {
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
  // Safe because the Service was built with a spec.
  const { clusterIPs, ipFamilies, ipFamilyPolicy } = service['spec'] as JsonObject;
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
    'with PreferDualStack gets one family on a single-stack cluster',
    singleStack,
    { ...web, ...prefers },
    [[v4], ['IPv4'], 'PreferDualStack'],
  ],
  [
    'that is headless and selectorless gets both families',
    singleStack,
    selectorless,
    [['None'], families, 'RequireDualStack'],
  ],
  [
    'that is headless and selectorless gets the other family appended',
    singleStack,
    { ...selectorless, ipFamilies: ['IPv6'] },
    [['None'], swapped, 'RequireDualStack'],
  ],
  [
    'that is headless, selectorless and SingleStack gets one family',
    singleStack,
    { ...selectorless, ...single },
    [['None'], ['IPv4'], 'SingleStack'],
  ],
  [
    'gets the family of its clusterIP',
    dualStack,
    { ...web, clusterIP: 'fd00::5' },
    [['fd00::5'], ['IPv6'], 'SingleStack'],
  ],
  [
    'gets the families of its clusterIPs',
    dualStack,
    { ...web, ...prefers, clusterIP: v4, clusterIPs: both },
    [both, families, 'PreferDualStack'],
  ],
  [
    'that is headless with a selector gets one family',
    dualStack,
    headless,
    [['None'], ['IPv4'], 'SingleStack'],
  ],
  [
    'needs a dual-stack policy for two families',
    dualStack,
    { ...web, ipFamilies: families },
    [forSeveral('IP families')],
  ],
  [
    'needs a dual-stack policy for two addresses',
    singleStack,
    { ...web, clusterIP: v4, clusterIPs: both },
    [
      forSeveral('cluster IPs'),
      `clusterIPs[1]: Invalid value: ["${v4}","${v6}"]: IPv6 is not configured on this cluster`,
    ],
  ],
  [
    'cannot use a family that the cluster lacks',
    singleStack,
    { ...web, ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6'] },
    [
      'ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for dual-stack services',
      'ipFamilies[0]: Invalid value: "IPv6": not configured on this cluster',
    ],
  ],
  [
    'has at most two addresses',
    dualStack,
    { ...web, clusterIP: v4, clusterIPs: [...both, '10.96.0.9'] },
    [`clusterIPs: Invalid value: ["${v4}","${v6}","10.96.0.9"]: may only hold up to 2 values`],
  ],
  [
    'has at most one address per family',
    dualStack,
    { ...web, clusterIP: v4, clusterIPs: [v4, '10.96.0.9'], ipFamilies: families },
    [
      `clusterIPs: Invalid value: ["${v4}","10.96.0.9"]: may specify no more than one IP for each IP family`,
      'clusterIPs[1]: Invalid value: "10.96.0.9": expected an IPv6 value as indicated by `ipFamilies[1]`',
    ],
  ],
])('a new Service %s', async (_what, cluster, spec, expected) => {
  expect(await allocateOutcome(cluster, spec)).toEqual(expected);
});

const dual = { ...web, ...prefers };
const absent = { clusterIP: '', clusterIPs: [], ipFamilies: [] };
const dualStackResult = [both, families, 'PreferDualStack'];
const fixed = 'may not change once set';

it.each<[string, JsonObject, JsonObject, unknown]>([
  ['gets a second address', web, prefers, dualStackResult],
  ['keeps both addresses when they are omitted', dual, absent, dualStackResult],
  ['keeps both addresses when only clusterIP is sent', dual, { clusterIPs: [] }, dualStackResult],
  ['releases the second address with SingleStack', dual, single, [[v4], ['IPv4'], 'SingleStack']],
  [
    'releases the second address when all are omitted',
    dual,
    { ...absent, ...single },
    [[v4], ['IPv4'], 'SingleStack'],
  ],
  [
    'releases the second address when ipFamilies is unchanged',
    dual,
    { clusterIPs: [v4], ...single },
    [[v4], ['IPv4'], 'SingleStack'],
  ],
  [
    'needs SingleStack to release an address',
    dual,
    { clusterIPs: [v4] },
    [toRelease('cluster IP')],
  ],
  [
    'needs SingleStack to release a family',
    dual,
    { ipFamilies: ['IPv4'] },
    [toRelease('IP family')],
  ],
  [
    'cannot change its clusterIP',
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
  expect(await allocateOutcome(dualStack, spec, change)).toEqual(expected);
});

it('an update keeps both cluster IPs after the cluster becomes single-stack', async () => {
  const service = created(dualStack, objectOf('Service', 'web', { spec: dual }));
  await dualStack.allocate?.(service, undefined, contextOf());
  const next = updated(singleStack, service, () => undefined);
  expect(await singleStack.allocate?.(next, service, contextOf())).toEqual([]);
  expect(next).toEqual(service);
});
