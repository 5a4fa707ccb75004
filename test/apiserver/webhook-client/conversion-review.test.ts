// A conversion webhook can expand a small stored object to megabytes. Such an object must count as
// large, so that processing it yields to the event loop.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { StorageVersion } from '../../../apiserver/storage/storage-version.ts';
import { largeObjectBytes, yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import { createWebhookConverter } from '../../../apiserver/webhook-client/conversion-review.ts';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.ts';
import { converted, startConverter } from '../../support/mock-servers/converted-hosts.ts';
import type { WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const client = new WebhookClient(yieldToEventLoop);
const services = {
  overrides: {},
  service: () => Promise.resolve(undefined),
  endpointSlices: () => Promise.resolve([]),
};
let hook: WebhookServer;
let fixture: RestFixture;
beforeAll(async () => {
  hook = await startConverter();
  fixture = await new RestFixture().open();
});
afterAll(async () => {
  client.close();
  await fixture.close();
  await hook.close();
});

it('treats an object as large if the conversion response is large', async () => {
  const maps = { resource: 'configmaps' };
  await fixture.create({ ...maps, body: { metadata: { name: 'a' } } });
  const stored = fixture.resource(maps);
  const convert = createWebhookConverter(client, services, fixture.signal, () => 'uid');
  const { url, caBundle } = hook;
  const webhook = { client: { url, caBundle }, reviewVersions: ['v1'] };
  const converter = {
    stored,
    convert: ([object]: readonly KubeObject[]) =>
      convert(webhook, [{ ...object, spec: {} }], 'example.com/v2'),
  };
  const { codec } = fixture.deps.storage.for(stored);
  const version = new StorageVersion({ ...stored, converter }, codec);
  const sizeOf = async () =>
    (await version.read(fixture.store, '/registry/configmaps/default/a', undefined)).current
      ?.sizeBytes;
  expect(await sizeOf()).toBeLessThan(largeObjectBytes);
  hook.respond = (review) =>
    converted(review).replace('"address":"', `$&${'x'.repeat(largeObjectBytes)}`);
  expect(await sizeOf()).toBeGreaterThan(largeObjectBytes);
});
