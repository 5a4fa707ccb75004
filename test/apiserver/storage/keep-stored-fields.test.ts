import { keepStoredFields } from '../../../apiserver/storage/keep-stored-fields.ts';

it("stores a change of metadata without a conversion webhook's changes", async () => {
  const before = { kind: 'Host', apiVersion: 'example.com/v1', spec: { host: 'a', port: '1' } };
  const labels = { app: 'a' };
  const previous = { ...before, metadata: { name: 'a', labels, finalizers: ['orphan'] } };
  const converted = {
    kind: 'Host',
    apiVersion: 'example.com/v2',
    metadata: { name: 'a', labels, annotations: { port: '1' } },
    spec: { address: 'a' },
  };
  const encode = (object) => Buffer.from(JSON.stringify(object));
  const stored = await keepStoredFields(encode(previous), encode(converted), { usesWebhook: true });
  expect(JSON.parse(Buffer.from(stored).toString())).toEqual({
    ...before,
    metadata: { name: 'a', labels },
  });
});
