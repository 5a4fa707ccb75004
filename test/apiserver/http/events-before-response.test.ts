// Tests "Events before the response" in apiserver/README.md. A client cannot observe the order of
// data on two connections, so the test records the server's writes to its sockets.
import { once } from 'node:events';
import { TLSSocket } from 'node:tls';
import { onTestFinished } from '../../support/cleanup.ts';
import { Http2Client } from '../../support/clients/http2-client.ts';
import { configmap, configmaps, TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;
let http2: Http2Client;

beforeAll(async () => {
  server = await TestServer.start(['--disable-http2-serving=false']);
  http2 = await Http2Client.connect(server);
});

afterAll(async () => {
  http2.close();
  await server.stop();
});

async function openWatch(protocol: string, path: string): Promise<void> {
  if (protocol === 'HTTP/1.1') {
    const watch = await server.api.watch(path);
    onTestFinished(() => watch.close());
  } else {
    const stream = http2.begin(path).resume();
    onTestFinished(() => stream.close());
    await once(stream, 'response');
  }
}

/** Returns a function that removes and returns the text that the server has sent, in order. */
function recordServerWrites(): () => string {
  const write = jest.spyOn(TLSSocket.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  return () => {
    const { calls, contexts } = write.mock;
    const sent = calls.filter((_, index) => contexts[index].localPort === server.port);
    write.mockClear();
    return sent.map(([data]) => Buffer.from(data).toString()).join('');
  };
}

it.each([
  ['HTTP/1.1', 'HTTP/1.1', 'a'],
  ['HTTP/1.1', 'HTTP/2', 'b'],
  ['HTTP/2', 'HTTP/1.1', 'c'],
  ['HTTP/2', 'HTTP/2', 'd'],
])(
  'a watch over %s is sent the event before a write over %s gets its response',
  async (watchProtocol, writeProtocol, name) => {
    await openWatch(watchProtocol, `${configmaps}?watch=1&fieldSelector=metadata.name=${name}`);
    const client = writeProtocol === 'HTTP/2' ? http2 : server;
    const headers = { 'content-type': 'application/json' };
    const takeSentText = recordServerWrites();
    const writes = [
      ['ADDED', 'POST', configmaps, configmap(name, { step: '1' })],
      ['MODIFIED', 'PUT', `${configmaps}/${name}`, configmap(name, { step: '2' })],
      ['DELETED', 'DELETE', `${configmaps}/${name}`, {}],
    ];
    for (const [type, method, path, object] of writes) {
      const response = await client.request(path, {
        method,
        headers,
        body: JSON.stringify(object),
      });
      expect(response.code).toBeLessThan(300);
      // The event contains the same object, so the response is looked for only after its end.
      const sent = takeSentText();
      const event = sent.match(new RegExp(`\\{"type":"${type}".*\\n`));
      expect(event?.[0]).toContain(`"name":"${name}"`);
      expect(sent.slice(event.index + event[0].length)).toContain(response.text);
    }
  },
);
