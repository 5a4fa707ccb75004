// The cases follow "Limit PriorityClass consumption by default" in the documentation of quotas.
import { parseLimitedResources } from '../../../../../apiserver/admission/plugins/resource-quota/limited-resources.ts';
import { resourceQuota } from '../../../../../apiserver/admission/plugins/resource-quota/resource-quota.ts';
import { admit, lookupsOf } from '../admit.ts';

const urgent = { scopeName: 'PriorityClass', operator: 'In', values: ['high', 'top'] };
const limitedResources = [
  { resource: 'pods', matchContains: ['pods'] },
  { resource: 'pods', matchScopes: [urgent, { scopeName: 'Terminating', operator: 'Exists' }] },
  { apiGroup: 'batch', resource: 'jobs', matchContains: ['count/'] },
  { resource: 'services', matchContains: ['services'] },
];
const counts = { pods: '9', 'count/pods': '9' };
const quotaOf = (...matchExpressions) => ({
  spec: { scopeSelector: { matchExpressions } },
  status: { hard: counts, used: { pods: '0', 'count/pods': '0' } },
});
const podOf = (spec) => ({ object: { kind: 'Pod', spec } });

it.each([
  ['CREATE jobs.batch', { object: {} }, undefined, 'consume: count/jobs.batch'],
  ['UPDATE services', { object: {}, oldObject: {} }, undefined, undefined],
  ['CREATE pods', podOf({}), quotaOf(), undefined],
  ['CREATE pods', podOf({}), quotaOf(urgent), 'consume: count/pods,pods'],
  ['CREATE pods', podOf({ priorityClassName: 'top' }), quotaOf(urgent), undefined],
  [
    'CREATE pods',
    podOf({ priorityClassName: 'top', activeDeadlineSeconds: 1 }),
    quotaOf(),
    'match these scopes: [{PriorityClass In [high top]} {Terminating Exists []}]',
  ],
])('%s with %j needs a quota that covers it, case %#', async (line, fields, quota, lack) => {
  const limited = parseLimitedResources({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'ResourceQuotaConfiguration',
    limitedResources,
  });
  const { listObjects } = lookupsOf(quota ? { 'resourcequotas/shop/a': quota } : {});
  expect(await admit(resourceQuota(listObjects, limited), line, fields)).toBe(
    lack ? `insufficient quota to ${lack}` : 'admitted',
  );
});
