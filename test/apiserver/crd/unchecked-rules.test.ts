// CEL rules are skipped when schema validation has already failed, and the response reports that.
import { expect, it } from '@jest/globals';
import { startCluster } from '../../../apiserver/index.js';

const schema = {
  type: 'object',
  properties: { colour: { type: 'string', enum: ['red', 'blue'] } },
  'x-kubernetes-validations': [{ rule: `self.colour == 'red'`, message: 'is red' }],
};

it('skips CEL rules when a value violates an enum', async () => {
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'paints.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { kind: 'Paint', plural: 'paints' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
    },
  };
  const cluster = await startCluster({ crds: [crd] });
  const paint = (colour: string) =>
    cluster
      .client()
      .create({ apiVersion: 'example.com/v1', kind: 'Paint', metadata: { name: 'a' }, colour });
  await expect(paint('blue')).rejects.toThrow('is red');
  await expect(paint('green')).rejects.toMatchObject({
    details: {
      causes: [
        { reason: 'FieldValueNotSupported', field: 'colour' },
        { message: expect.stringContaining('some validation rules were not checked') },
      ],
    },
  });
  await cluster.stop();
});
