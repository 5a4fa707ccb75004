// A conversion webhook can expand a small stored object to megabytes. Such an object must count as
// large, so that processing it yields to the event loop.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { placeOf } from '../../../apiserver/rest/rest-deps.js';
import { largeBytes, laterTurn } from '../../../runtime/scheduler/yield.js';
import { convertBy } from '../../../apiserver/webhook-client/conversion-review.js';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.js';
import { converted, startConverter } from '../../support/converted-hosts.js';
import type { WebhookServer } from '../../support/webhook-server.js';
import { Desk } from '../../support/rest-fixture.js';

const client = new WebhookClient(laterTurn);
const services = {
  given: {},
  service: () => Promise.resolve(undefined),
  endpointSlices: () => Promise.resolve([]),
};
let hook: WebhookServer;
let desk: Desk;
beforeAll(async () => {
  hook = await startConverter();
  desk = await new Desk().open();
});
afterAll(async () => {
  client.close();
  await desk.close();
  await hook.close();
});

it('treats an object as large if the conversion response is large', async () => {
  const maps = { resource: 'configmaps' };
  await desk.create({ ...maps, body: { metadata: { name: 'a' } } });
  const place = placeOf(desk.deps, desk.resource(maps), 'default', 'a');
  const convert = convertBy(client, services, desk.signal, () => 'uid');
  const { url, caBundle } = hook;
  const webhook = { client: { url, caBundle }, reviewVersions: ['v1'] };
  const fromStored = async (object: KubeObject): Promise<KubeObject> => {
    const [made = object] = await convert(webhook, [{ ...object, spec: {} }], 'example.com/v2');
    return made;
  };
  const conversion = { codec: place.codec, toStored: fromStored, fromStored };
  const sizeOf = async (): Promise<number> =>
    (await desk.deps.objects.read({ ...place, conversion }))?.sizeBytes ?? 0;
  expect(await sizeOf()).toBeLessThan(largeBytes);
  hook.answer = (review) => converted(review).replace('"address":"', `$&${'x'.repeat(largeBytes)}`);
  expect(await sizeOf()).toBeGreaterThan(largeBytes);
});
