import { SessionAuth } from '../../console/session-auth.ts';

function createAuth(): SessionAuth {
  let count = 0;
  return new SessionAuth(
    () => `secret${count++}`,
    (token) => Promise.resolve(token === 'bearer' ? { name: 'user', groups: [] } : undefined),
  );
}

const newLinkToken = (auth: SessionAuth): string =>
  new URL(auth.newLink()).searchParams.get('token');

const logIn = async (auth: SessionAuth, token: string): Promise<string> =>
  `${auth.cookieName}=${(await auth.login(token)).secret}`;

describe('SessionAuth.revokeAll', () => {
  it('refuses every earlier cookie and unused link', async () => {
    const auth = createAuth();
    const unused = newLinkToken(auth);
    const fromLink = await logIn(auth, newLinkToken(auth));
    const cookies = [auth.newCookie(), fromLink, await logIn(auth, 'bearer')];
    const listAccepted = () => cookies.filter((cookie) => auth.viewerOf({ cookie }));
    expect(listAccepted()).toEqual(cookies);
    auth.revokeAll();
    expect(listAccepted()).toEqual([]);
    expect(await auth.login(unused)).toEqual({ type: 'invalid-token' });
  });

  it("ends an owner's open stream, and leaves later sessions valid", async () => {
    const auth = createAuth();
    const earlier = auth.viewerOf({ cookie: auth.newCookie() });
    expect(await earlier.isStillValid()).toBe(true);
    auth.revokeAll();
    const later = auth.viewerOf({ cookie: await logIn(auth, newLinkToken(auth)) });
    expect([await earlier.isStillValid(), await later.isStillValid()]).toEqual([false, true]);
  });
});
