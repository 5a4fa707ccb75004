// Checks on one HTTP/2 connection that a write's watch event arrives before its response.
import { once } from 'node:events';
import { onTestFinished } from '../../support/cleanup.ts';
import { Http2Client } from '../../support/clients/http2-client.ts';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;
beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

it.each([3, 200])(
  "a write's event precedes its response, beside %i other watches",
  async (count) => {
    const [writer, others] = [await Http2Client.connect(server), await Http2Client.connect(server)];
    onTestFinished(() => {
      writer.close();
      others.close();
    });
    const name = `beside-${count}`;
    const path = `${configmaps}?watch=1&fieldSelector=metadata.name%3D${name}`;
    const watches = Array.from({ length: count }, () => others.begin(path));
    await Promise.all(watches.map((watch) => once(watch, 'response')));
    const order: string[] = [];
    await once(
      writer.begin(path).on('data', () => order.push('event')),
      'response',
    );
    await writer.post(configmaps, configMap(name));
    order.push('response');
    await Promise.all(watches.map((watch) => once(watch, 'data')));
    expect(order).toEqual(['event', 'response']);
  },
);
