import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tmpdir } from 'node:os';
import type { OpenedConsole } from '../../cluster/server/serving/console.ts';
import { SessionAuth } from '../../console/session-auth.ts';
import { configmap, configmaps, TestServer } from '../support/servers/running-server.ts';
import { requestConsole, Viewer } from './viewer.ts';

let server: TestServer;
let page: OpenedConsole;
const tokens = join(tmpdir(), `frontdesk-tokens-${process.pid}`);

beforeAll(async () => {
  await writeFile(tokens, 'secret-of-ada,ada,1,"teachers"\nsecret-of-ben,ben,2\n');
  server = await TestServer.start([
    `--token-auth-file=${tokens}`,
    '--authorization-mode=AlwaysAllow',
  ]);
  page = await server.server.openConsole({ port: 0, mayControl: false });
});
afterAll(() => server.stop());

describe('console authentication', () => {
  it('exchanges a single-use link for a session cookie', async () => {
    const link = page.newLink();
    const viewer = await Viewer.login(link);
    expect(await viewer.get('/')).toMatchObject({ code: 200 });
    expect(await requestConsole(new URL(link))).toMatchObject({ code: 401 });
    // A viewer that has a session may open the used link again.
    const { pathname, search } = new URL(link);
    expect(await viewer.get(pathname + search)).toMatchObject({ code: 303 });
  });

  it('shows no other session’s view for a token that does not work', async () => {
    const link = new URL(page.newLink());
    const owner = await Viewer.login(link.href);
    expect(await owner.get('/?token=revoked')).toMatchObject({
      code: 401,
      text: expect.stringContaining('neither a valid bearer token nor a link'),
    });
    const ada = await Viewer.login(new URL('/?token=secret-of-ada', link).href);
    expect(await ada.get(link.search)).toMatchObject({
      code: 401,
      text: expect.stringContaining('already been used'),
    });
  });

  it('accepts a link opened from another site, such as a web terminal', async () => {
    const { headers } = await requestConsole(new URL(page.newLink()), {
      headers: { 'sec-fetch-site': 'cross-site' },
    });
    // A browser would not send a SameSite=Strict cookie when it follows this redirect.
    expect(headers['set-cookie']).toEqual([expect.stringContaining('SameSite=Lax')]);
  });

  it('accepts a Host header without a port on port 80', () => {
    const sessionAuth = new SessionAuth(
      () => 'secret',
      async () => Promise.resolve(undefined),
    );
    sessionAuth.setPort(80);
    const host = '127.0.0.1';
    expect(sessionAuth.checkOrigin({ host, origin: `http://${host}` }, false)).toBeUndefined();
    expect(sessionAuth.checkOrigin({ host: 'evil.example' }, false)).toMatchObject({ code: 421 });
  });

  it('rejects a wrong or missing token', async () => {
    const { url } = await Viewer.login(page.newLink());
    expect(await requestConsole(new URL('/?token=guess', url))).toMatchObject({ code: 401 });
    for (const path of ['/', '/events', '/keys', '/page.js', '/lab-dialog.js', '/trace'])
      expect(await requestConsole(new URL(path, url))).toMatchObject({ code: 401 });
    expect((await requestConsole(new URL('/', url))).text).toMatch(
      /^This browser is not signed in.*\n$/,
    );
  });

  it('rejects a foreign Host header', async () => {
    const viewer = await Viewer.login(page.newLink());
    const host = `evil.example:${viewer.url.port}`;
    expect(await viewer.get('/keys', { host })).toMatchObject({ code: 421 });
    expect(await viewer.get('/keys', { host: viewer.url.host })).toMatchObject({ code: 200 });
  });

  it('rejects cross-origin requests', async () => {
    const viewer = await Viewer.login(page.newLink());
    const origin = 'https://evil.example';
    expect(await viewer.get('/keys', { origin })).toMatchObject({ code: 403 });
    expect(await viewer.get('/keys', { 'sec-fetch-site': 'cross-site' })).toMatchObject({
      code: 403,
    });
    // Another port on the same host is a different origin.
    expect(await viewer.get('/keys', { origin: 'http://127.0.0.1:1' })).toMatchObject({
      code: 403,
    });
    // Cross-site navigation to the page is allowed.
    expect(await viewer.get('/', { 'sec-fetch-site': 'cross-site' })).toMatchObject({ code: 200 });
  });

  it('sets a CSP that forbids other origins and framing', async () => {
    const viewer = await Viewer.login(page.newLink());
    const { headers } = await viewer.get('/');
    expect(headers['content-security-policy']).toMatch(
      /default-src 'self';.*frame-ancestors 'none'/,
    );
  });

  it('is read-only unless control is enabled', async () => {
    const viewer = await Viewer.login(page.newLink());
    const command = { type: 'hold', breakpoint: 'admission', client: 'kubectl' };
    expect(await viewer.sendCommand(command)).toMatchObject({ code: 403 });
    expect(await viewer.sendCommand(null)).toMatchObject({ code: 400 });
  });

  it("accepts an API token and limits the viewer to that user's permissions", async () => {
    await server.post(configmaps, configmap('seen'));
    const { url } = await Viewer.login(page.newLink());
    const ada = await Viewer.login(new URL('/?token=secret-of-ada', url).href);
    const { keys } = await ada.json<{ keys: { key: string }[][] }>('/keys');
    expect(keys.flat().map(({ key }) => key)).toContain('/registry/configmaps/default/seen');
    expect(await ada.get('/trace')).toMatchObject({ code: 400 });
    // Only the owner receives the path of the admin kubeconfig.
    expect((await ada.look()).hello).not.toHaveProperty('kubeconfig');
    expect((await (await Viewer.login(page.newLink())).look()).hello).toHaveProperty('kubeconfig');
  });

  it('does not evict other sessions when one user authenticates repeatedly', async () => {
    const owner = await Viewer.login(page.newLink());
    const ben = await Viewer.login(new URL('/?token=secret-of-ben', owner.url).href);
    const asAda = new URL('/?token=secret-of-ada', owner.url);
    for (let visits = 0; visits < 260; visits++) await requestConsole(asAda);
    for (const viewer of [owner, ben]) expect(await viewer.get('/')).toMatchObject({ code: 200 });
  });

  it('reserves a stream for the owner when users reach the stream limit', async () => {
    const owner = await Viewer.login(page.newLink());
    const ada = await Viewer.login(new URL('/?token=secret-of-ada', owner.url).href);
    const pendingStreams = Array.from({ length: 64 }, () => ada.requestStream());
    const codes = (await Promise.all(pendingStreams)).map(({ statusCode }) => statusCode);
    expect(new Set(codes)).toEqual(new Set([200, 429]));
    expect(await owner.requestStream()).toMatchObject({ statusCode: 200 });
    for (const viewer of [ada, owner]) viewer.disconnect();
  });

  it('ends the session and its stream when the token is invalidated', async () => {
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    await server.post(accounts, { metadata: { name: 'guest' } });
    const { json } = await server.post(`${accounts}/guest/token`, {});
    // Safe because a TokenRequest status has a token.
    const { token } = json['status'] as { token: string };
    const { url } = await Viewer.login(page.newLink());
    const guest = await Viewer.login(new URL(`/?token=${token}`, url).href);
    const { response } = await guest.look();
    const ended = once(response, 'end');
    await server.request(`${accounts}/guest`, { method: 'DELETE' });
    await ended;
    expect(await guest.get('/keys')).toMatchObject({
      code: 401,
      text: expect.stringContaining('is no longer valid'),
    });
  });
});
