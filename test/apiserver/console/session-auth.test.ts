import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tmpdir } from 'node:os';
import type { OpenedConsole } from '../../../apiserver/server/serving/console.js';
import { Door } from '../../../apiserver/console/session-auth.js';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';
import { ask, Viewer } from './viewer.js';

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

describe('the page', () => {
  it('opens by its link in one browser, which keeps a cookie', async () => {
    const link = page.newLink();
    const viewer = await Viewer.enter(link);
    expect(await viewer.get('/')).toMatchObject({ code: 200 });
    expect(await ask(new URL(link))).toMatchObject({ code: 401 });
    // Whoever is in may click the old link again.
    const { pathname, search } = new URL(link);
    expect(await viewer.get(pathname + search)).toMatchObject({ code: 303 });
  });

  it('opens by a link that is clicked in a web terminal, which is another site', async () => {
    const { headers } = await ask(new URL(page.newLink()), {
      headers: { 'sec-fetch-site': 'cross-site' },
    });
    // A browser would not send a strict cookie to where this answer leads.
    expect(headers['set-cookie']).toEqual([expect.stringContaining('SameSite=Lax')]);
  });

  it('answers at port 80, which browsers leave out', () => {
    const door = new Door(
      () => 'secret',
      async () => Promise.resolve(undefined),
    );
    door.opensAt(80);
    const host = '127.0.0.1';
    expect(door.refuses({ host, origin: `http://${host}` }, false)).toBeUndefined();
    expect(door.refuses({ host: 'evil.example' }, false)).toMatchObject({ code: 421 });
  });

  it('is closed to a wrong token and to no token', async () => {
    const { url } = await Viewer.enter(page.newLink());
    expect(await ask(new URL('/?token=guess', url))).toMatchObject({ code: 401 });
    for (const path of ['/', '/events', '/keys', '/page.js', '/trace'])
      expect(await ask(new URL(path, url))).toMatchObject({ code: 401 });
    expect((await ask(new URL('/', url))).text).toMatch(/^not authenticated: .*\n$/);
  });

  it('answers to its own name only, whatever another name points to', async () => {
    const viewer = await Viewer.enter(page.newLink());
    const host = `evil.example:${viewer.url.port}`;
    expect(await viewer.get('/keys', { host })).toMatchObject({ code: 421 });
    expect(await viewer.get('/keys', { host: viewer.url.host })).toMatchObject({ code: 200 });
  });

  it('is of no use to other sites', async () => {
    const viewer = await Viewer.enter(page.newLink());
    const origin = 'https://evil.example';
    expect(await viewer.get('/keys', { origin })).toMatchObject({ code: 403 });
    expect(await viewer.get('/keys', { 'sec-fetch-site': 'cross-site' })).toMatchObject({
      code: 403,
    });
    // Another port of this machine is another site, too.
    expect(await viewer.get('/keys', { origin: 'http://127.0.0.1:1' })).toMatchObject({
      code: 403,
    });
    // A link may be clicked anywhere.
    expect(await viewer.get('/', { 'sec-fetch-site': 'cross-site' })).toMatchObject({ code: 200 });
  });

  it('sends nothing elsewhere and is shown in no frame', async () => {
    const viewer = await Viewer.enter(page.newLink());
    const { headers } = await viewer.get('/');
    expect(headers['content-security-policy']).toMatch(
      /default-src 'self';.*frame-ancestors 'none'/,
    );
  });

  it('only looks, unless it was told that it may do more', async () => {
    const viewer = await Viewer.enter(page.newLink());
    const order = { type: 'hold', gate: 'admission', client: 'kubectl' };
    expect(await viewer.give(order)).toMatchObject({ code: 403 });
    expect(await viewer.give(null)).toMatchObject({ code: 400 });
  });

  it('lets in who has a token of the API, to see what that user may read', async () => {
    await server.post(configmaps, configmap('seen'));
    const { url } = await Viewer.enter(page.newLink());
    const ada = await Viewer.enter(new URL('/?token=secret-of-ada', url).href);
    const { keys } = await ada.json<{ keys: { key: string }[][] }>('/keys');
    expect(keys.flat().map(({ key }) => key)).toContain('/registry/configmaps/default/seen');
    expect(await ada.get('/trace')).toMatchObject({ code: 400 });
    // The page tells its owner where the administrator's kubeconfig is.
    expect((await ada.look()).hello).not.toHaveProperty('kubeconfig');
    expect((await (await Viewer.enter(page.newLink())).look()).hello).toHaveProperty('kubeconfig');
  });

  it('stays open to all others, however often a user comes', async () => {
    const owner = await Viewer.enter(page.newLink());
    const ben = await Viewer.enter(new URL('/?token=secret-of-ben', owner.url).href);
    const asAda = new URL('/?token=secret-of-ada', owner.url);
    for (let visits = 0; visits < 260; visits++) await ask(asAda);
    for (const viewer of [owner, ben]) expect(await viewer.get('/')).toMatchObject({ code: 200 });
  });

  it('has room for who runs the server, however many pages users have open', async () => {
    const owner = await Viewer.enter(page.newLink());
    const ada = await Viewer.enter(new URL('/?token=secret-of-ada', owner.url).href);
    const askedFor = Array.from({ length: 64 }, () => ada.askToLook());
    const codes = (await Promise.all(askedFor)).map(({ statusCode }) => statusCode);
    expect(new Set(codes)).toEqual(new Set([200, 429]));
    expect(await owner.askToLook()).toMatchObject({ statusCode: 200 });
    for (const viewer of [ada, owner]) viewer.leave();
  });

  it('is closed to who came with a token that has ended, and so is what he follows', async () => {
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    await server.post(accounts, { metadata: { name: 'guest' } });
    const { json } = await server.post(`${accounts}/guest/token`, {});
    const { token } = json['status'] as { token: string }; // as: a TokenRequest has one
    const { url } = await Viewer.enter(page.newLink());
    const guest = await Viewer.enter(new URL(`/?token=${token}`, url).href);
    const { answer } = await guest.look();
    const ended = once(answer, 'end');
    await server.ask(`${accounts}/guest`, { method: 'DELETE' });
    await ended;
    expect(await guest.get('/keys')).toMatchObject({ code: 401 });
  });
});
