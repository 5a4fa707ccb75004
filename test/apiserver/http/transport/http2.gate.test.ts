// Tests HTTP/2 status codes, idle sessions and the lifecycle of streams.
import { once } from 'node:events';
import { connect, type ClientHttp2Session } from 'node:http2';
import { connect as connectTls } from 'node:tls';
import { textReply } from '../../../../apiserver/http/response/util.ts';
import { Listener } from '../../../../apiserver/http/transport/listener.ts';
import { createCa } from '../../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { Http2Client } from '../../../support/clients/http2-client.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { startWebhook } from '../../../support/mock-servers/webhook-server.ts';
import { until } from '../../../support/until.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it('a webhook denial with code 700 is sent as 599 over HTTP/2', async () => {
  const hook = await startWebhook(() => ({ allowed: false, status: { code: 700, message: 'no' } }));
  const server = await TestServer.start(['--disable-http2-serving=false']);
  const rule = {
    operations: ['*'],
    apiGroups: [''],
    apiVersions: ['v1'],
    resources: ['configmaps'],
  };
  await server.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: 'odd' },
    webhooks: [
      {
        name: 'odd.example.com',
        clientConfig: { url: hook.url, caBundle: hook.caBundle },
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        rules: [rule],
      },
    ],
  });
  const client = await Http2Client.connect(server);
  const body = JSON.stringify(configMap('a', {}));
  const response = await client.request(configmaps, { method: 'POST', body });
  expect(response).toMatchObject({ code: 599, json: { code: 700 } });
  client.session.destroy();
  await server.stop();
  await hook.close();
});

// An idle HTTP/2 connection receives GOAWAY. A connection with an open stream stays open.
describe('idle sessions', () => {
  const nowMs = systemClock.now();
  const day = { notBeforeMs: nowMs - 60_000, notAfterMs: nowMs + 86_400_000 };
  const serving = createCa('test', day);
  const config = {
    bindAddress: '127.0.0.1',
    port: 0,
    serving,
    clientCas: [],
    memory: new Memory(),
    connectionLimits: { maxConnections: 10, maxStreams: 10 },
    requestTimeoutMs: 60_000,
    maxHttp2Streams: 10,
  };
  let clock: SteppedClock;
  let listener: Listener;
  let client: ClientHttp2Session;
  /** Sends the response to the latest request. */
  let respond: () => void;
  let onRequest: () => void = () => undefined;

  beforeEach(async () => {
    clock = new SteppedClock(0);
    listener = await Listener.listen(
      config,
      () =>
        new Promise((resolve) => {
          respond = () => {
            resolve(textReply(200, 'ok'));
          };
          onRequest();
        }),
      clock,
      () => undefined,
    );
    client = connect(`https://127.0.0.1:${listener.port}`, { rejectUnauthorized: false });
    await once(client, 'remoteSettings');
  });
  afterEach(async () => {
    client.destroy();
    const closed = listener.close();
    clock.advance(1_000);
    await closed;
  });

  it('sends GOAWAY after 90 seconds without a request', async () => {
    const goaway = once(client, 'goaway');
    clock.advance(89_000);
    clock.advance(1_000);
    expect((await goaway)[0]).toBe(0);
  });

  it('stays open during a request and restarts the idle timer afterwards', async () => {
    let isOver = false;
    client.once('goaway', () => (isOver = true));
    const stream = client.request();
    const done = once(stream, 'close');
    stream.resume();
    await new Promise<void>((resolve, reject) => {
      client.ping((error) => {
        if (error) reject(error);
        else resolve();
      });
    });
    clock.advance(100_000);
    respond();
    await done;
    clock.advance(50_000);
    expect(isOver).toBe(false);
  });

  it('closes a connection with an open stream if the client is unresponsive for five minutes', async () => {
    const socket = connectTls({
      host: '127.0.0.1',
      port: listener.port,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
    });
    await once(socket, 'secureConnect');
    const settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    // GET https://a/, encoded with the static table of RFC 7541.
    const request = [0, 0, 6, 1, 5, 0, 0, 0, 1, 0x82, 0x84, 0x87, 0x01, 1, 0x61];
    const requestReceived = new Promise<void>((resolve) => (onRequest = resolve));
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    socket.write(Buffer.from([...settings, ...request]));
    await requestReceived;
    const received: Buffer[] = [];
    socket.on('data', (chunk) => received.push(chunk));
    const isClosed = once(socket, 'close');
    clock.advance(150_000);
    const pingHeader = Buffer.of(0, 0, 8, 6, 0, 0, 0, 0, 0);
    while (!Buffer.concat(received).includes(pingHeader)) await once(socket, 'data');
    expect(socket.readyState).toBe('open');
    clock.advance(150_000);
    await isClosed;
  });

  it('closes a connection that floods PING frames', async () => {
    const closedByServer = once(client, 'close');
    client.on('error', () => undefined);
    let ackCount = 0;
    const ping = (): void => {
      if (client.destroyed) return;
      client.ping((error) => {
        if (error) return;
        ackCount++;
        ping();
      });
    };
    ping();
    await closedByServer;
    expect(ackCount).toBeGreaterThanOrEqual(900);
  });
});

describe('an HTTP/2 stream', () => {
  let server: TestServer;
  let client: Http2Client;

  beforeEach(async () => {
    server = await TestServer.start();
    client = await Http2Client.connect(server);
  });
  afterEach(async () => {
    client.close();
    await server.stop();
  });

  it('gets a response if its body is an empty DATA frame', async () => {
    await client.post(configmaps, configMap('a'));
    const response = await client.request(`${configmaps}/a`, { method: 'DELETE', body: '' });
    expect(response.code).toBe(200);
  });

  it('ends its watch if the client resets it with NO_ERROR', async () => {
    for (let i = 0; i < 50; i++) {
      client.begin('/api/v1/namespaces?watch=1').resume().close();
      await client.request('/version');
    }
    const hasOpenWatch = async () =>
      /^apiserver_longrunning_requests.* [1-9]\d*$/m.test((await client.request('/metrics')).text);
    await until(async () => !(await hasOpenWatch()));
    expect(await hasOpenWatch()).toBe(false);
  });
});
