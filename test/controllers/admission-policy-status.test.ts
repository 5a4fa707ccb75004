import { getInt, getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { startCluster } from '../../cluster/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { until } from '../support/clients/until-object.ts';

it("a policy's status has the type errors of each expression and messageExpression", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const admin = cluster.client();
  const deployments = { apiGroups: ['apps'], apiVersions: ['v1'], resources: ['deployments'] };
  const policy = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: 'p' },
    spec: {
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      matchConstraints: { resourceRules: [{ operations: ['CREATE', 'UPDATE'], ...deployments }] },
      variables: [{ name: 'replicas', expression: 'object.spec.replicas' }],
      validations: [
        { expression: 'object.spec.replicas > 1 && variables.replicas > 1' },
        {
          expression: 'object.spec.replica > 1',
          messageExpression: 'string(object.metadata.name)',
        },
        { expression: 'params.data.max == 1' },
        { expression: 'true', messageExpression: 'string(object.spec.replica)' },
      ],
    },
  };
  await admin.create(policy);
  await until(admin, policy, (it) => getInt(getObject(it, 'status'), 'observedGeneration') === 1);
  expect((await admin.get(policy))['status']).toEqual({
    observedGeneration: 1,
    typeChecking: {
      expressionWarnings: [
        {
          fieldRef: 'spec.validations[1].expression',
          warning: `apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replica'\n | object.spec.replica > 1\n | ...........^\n`,
        },
        {
          fieldRef: 'spec.validations[2].expression',
          warning: `apps/v1, Kind=Deployment: ERROR: <input>:1:17: found no matching overload for '_==_' applied to '(string, int)'\n | params.data.max == 1\n | ................^\n`,
        },
        {
          fieldRef: 'spec.validations[3].messageExpression',
          warning: `apps/v1, Kind=Deployment: ERROR: <input>:1:19: undefined field 'replica'\n | string(object.spec.replica)\n | ..................^\n`,
        },
      ],
    },
  });
});
