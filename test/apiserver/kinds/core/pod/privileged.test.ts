import { forbidPrivileged } from '../../../../../apiserver/kinds/core/pod/privileged.ts';
import { lines, set } from '../../support.ts';

const workloads = [
  'replicationcontrollers',
  'daemonsets.apps',
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'jobs.batch',
];

it.each([
  ['podtemplates', 'template.spec'],
  ['cronjobs.batch', 'spec.jobTemplate.spec.template.spec'],
  ...workloads.map((resource) => [resource, 'spec.template.spec']),
])('--allow-privileged=false covers %s', (resource, path) => {
  const object = {};
  set(object, path, { containers: [{ securityContext: { privileged: true } }] });
  expect(lines(forbidPrivileged(resource, {}).validate(object))).toEqual([
    `${path}.containers[0].securityContext.privileged: Forbidden: disallowed by cluster policy`,
  ]);
});
