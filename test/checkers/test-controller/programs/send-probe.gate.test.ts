import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { sendProbe } from '../../../../checkers/test-controller/programs/send-probe.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

it.each([
  ['/200', 'passed'],
  ['/503', 'HTTP probe failed with statuscode: 503'],
  ['http://127.0.0.1:PORT/503', 'HTTP probe failed with statuscode: 503'],
  ['http://localhost:PORT/503', 'passed'],
  ['/302', 'stopped after 10 redirects'],
])('sendProbe follows a redirect only on the same host: %s', async (location, result) => {
  const server = createServer(({ url }, response) => {
    response
      .writeHead(Number(url.slice(1)), { location: location.replace('PORT', `${port}`) })
      .end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const http = { isTls: false, path: '/302', headers: {} };
  const probe = sendProbe({ host: '127.0.0.1', port, timeoutMs: 10_000, http });
  expect(
    await probe.then(
      () => 'passed',
      ({ message }) => message,
    ),
  ).toBe(result);
});
