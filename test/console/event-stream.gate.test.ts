// Tests the event stream with fast and slow clients over a real socket.
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { EventBuffer } from '../../console/event-buffer.ts';
import { EventStream } from '../../console/event-stream.ts';
import type { ConsoleEvent } from '../../console/events.ts';
import { Viewer } from './viewer.ts';

const chronicle = new EventBuffer();
const responses: ServerResponse[] = [];
let server: Server;
let viewer: Viewer;

beforeAll(async () => {
  server = createServer((_request, response) => {
    responses.push(response);
    const [hello, isStillValid] = [async () => ({}), async () => true];
    new EventStream(response, { eventBuffer: chronicle, hello, isStillValid }).run();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo; // Safe because the server listens on TCP.
  viewer = new Viewer(new URL(`http://127.0.0.1:${port}/`), '');
});
afterAll(async () => {
  viewer.disconnect();
  await once(server.close(), 'close');
});

const text = 'x'.repeat(100_000);
const largeEvent = (id: string): ConsoleEvent => ({
  type: 'response',
  id,
  code: 200,
  message: text,
  at: 0,
  member: '',
});

it('a slow client does not block others and is resynchronized when it resumes', async () => {
  const slow = await viewer.look();
  slow.response.pause();
  const quick = await viewer.look();
  for (let at = 0; at < 400; at++) {
    chronicle.publish([largeEvent(`${at}`)]);
    await quick.event('response', ({ id }) => id === `${at}`);
  }
  expect(quick.hellos).toBe(1);
  // Although 40 MB were emitted, the backlog of the slow client is not buffered.
  expect(responses[0]?.writableLength).toBeLessThan(1_000_000);
  slow.response.resume();
  await slow.event('response', ({ id }) => id === '399');
  expect(slow.hellos).toBe(2);
  expect(slow.events.length).toBeLessThan(300);
});
