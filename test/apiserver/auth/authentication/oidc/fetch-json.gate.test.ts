import { once } from 'node:events';
import { createServer } from 'node:https';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { fetchJson } from '../../../../../apiserver/auth/authentication/oidc/fetch-json.ts';
import { root, serverOf } from '../../../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../../../support/cleanup.ts';
import { TestIssuer } from '../../../../support/mock-servers/issuer.ts';

it('times out on an unresponsive issuer even if garbage collection runs meanwhile', async () => {
  setFlagsFromString('--expose-gc');
  // Safe because --expose-gc defines this function.
  const collect = runInNewContext('gc') as () => void;
  const issuer = await TestIssuer.start();
  issuer.isSilent = true;
  const tls = { ca: issuer.authority };
  const fetching = fetchJson(issuer.url, tls, new AbortController().signal, 500);
  const finished = new AbortController();
  const rejection = expect(fetching).rejects.toThrow('aborted');
  void rejection.finally(() => {
    finished.abort();
  });
  while (!finished.signal.aborted) {
    collect();
    await nextTurn();
  }
  await rejection;
  await issuer.stop();
});

it('sends a User-Agent and follows up to ten redirects', async () => {
  const server = createServer(serverOf(root), ({ url, headers }, response) => {
    const left = Number(url.slice(1));
    if (left > 0) response.writeHead(302, { location: `/${left - 1}` });
    response.end(JSON.stringify({ agent: headers['user-agent'] }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const tls = { ca: root.certificate };
  const fetchAfter = (redirects) =>
    fetchJson(
      `https://127.0.0.1:${server.address().port}/${redirects}`,
      tls,
      new AbortController().signal,
    );
  expect(await fetchAfter(10)).toEqual({ agent: 'frontdesk' });
  await expect(fetchAfter(11)).rejects.toThrow('stopped after 10 redirects');
  server.close();
});

it.each([
  ['expected a JSON object', (response) => response.end('[]')],
  ['404: {}', (response) => response.writeHead(404, { location: '/' }).end('{}')],
  ['more than 524288 bytes', (response) => response.end(`{}${' '.repeat(600_000)}`)],
  ['aborted', (response) => response.write('{}', () => response.socket.end())],
])('rejects a bad response with "%s"', async (message, respond) => {
  const server = createServer(serverOf(root), (_request, response) => respond(response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  const url = `https://127.0.0.1:${server.address().port}`;
  const tls = { ca: root.certificate };
  await expect(fetchJson(url, tls, new AbortController().signal)).rejects.toThrow(message);
});

it.each([
  [200, '/next', { path: '/' }],
  [300, '/next', { path: '/next' }],
  [302, undefined, '302'],
  [400, '/next', '400'],
])('for the code %i with the location %s, gives %j', async (code, location, expected) => {
  const bodyOf = (path) => JSON.stringify({ path }).padEnd(512 * 1024);
  const server = createServer(serverOf(root), ({ url, headers }, response) => {
    if (headers.accept !== 'application/json') response.writeHead(406);
    else if (url === '/') response.writeHead(code, location && { location });
    response.end(bodyOf(url));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  const result = await fetchJson(
    `https://127.0.0.1:${server.address().port}`,
    { ca: root.certificate },
    new AbortController().signal,
  ).catch(({ message }) => message);
  expect(result).toEqual(
    typeof expected === 'string' ? `${expected}: ${bodyOf('/').slice(0, 256)}` : expected,
  );
});
