// Tests how ServiceAccount signing keys are persisted, shared and configured.
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServiceAccountTokens } from '../../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { openServiceAccountTokens } from '../../../../cluster/server/auth/service-account-keys.ts';
import { configFromOptions } from '../../../../cluster/flags/library-options.ts';
import type { Cluster } from '../../../../cluster/index.ts';
import { generatePrivateKey } from '../../../../apiserver/pki/certificates.ts';
import { start } from '../../../support/servers/cluster-in-process.ts';
import { StoreOutage } from '../../../support/stores/interrupted-store.ts';
import { DeferredTimerClock } from '../../../support/clocks/deferred-timer-clock.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

let tempDir = '';
beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-keys-'));
});
afterAll(() => rm(tempDir, { recursive: true }));

const serviceAccount = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } };

async function tokenOf(cluster: Cluster): Promise<string> {
  const tokenRequest = { kind: 'TokenRequest' };
  const response = await cluster.client().subresource(serviceAccount, 'token').create(tokenRequest);
  // Safe because the response is a TokenRequest.
  return (response as unknown as { status: { token: string } }).status.token;
}

/** Returns the TokenReview status for the token. */
async function reviewToken(cluster: Cluster, token: string): Promise<unknown> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  const response: object = await cluster.client().create(review);
  return (response as { status: unknown }).status; // Safe because the response is a TokenReview.
}

describe('the ServiceAccount signing key', () => {
  it('survives a restart', async () => {
    const options = { dataDir: join(tempDir, 'data') };
    const first = await start(options);
    const token = await tokenOf(first);
    await first.stop();
    expect(await reviewToken(await start(options), token)).toMatchObject({ authenticated: true });
  });

  it.each([0, 100])('is not signed with a new key if the key is cut to %d bytes', async (bytes) => {
    const dataDir = join(tempDir, `cut-${bytes}`);
    await (await start({ dataDir })).stop();
    const path = join(dataDir, 'pki', 'service-account.key');
    await writeFile(path, generatePrivateKey().slice(0, bytes));
    await expect(start({ dataDir })).rejects.toThrow(`${path} is damaged`);
  });

  it('stays valid after rotation, until the server starts with a different key', async () => {
    const clock = new DeferredTimerClock(5_000);
    const options = { dataDir: join(tempDir, 'robbed'), clock };
    const path = join(options.dataDir, 'pki', 'service-account.key');
    const first = await start(options);
    const tokens = [await tokenOf(first)];
    await writeFile(path, generatePrivateKey());
    while (tokens.length < 2) {
      clock.pass(5_000);
      await new Promise((resolve) => setImmediate(resolve));
      const token = await tokenOf(first);
      if (token.split('.')[0] !== tokens[0]?.split('.')[0]) tokens.push(token);
    }
    await first.stop();
    const reviewedAfterStart = async (): Promise<readonly unknown[]> => {
      const cluster = await start(options);
      const verdicts = await Promise.all(tokens.map((token) => reviewToken(cluster, token)));
      await cluster.stop();
      return verdicts;
    };
    const [good, bad] = [{ authenticated: true }, { error: expect.stringContaining('no keys') }];
    expect(await reviewedAfterStart()).toMatchObject([good, good]);
    await rm(join(options.dataDir, 'pki'), { recursive: true });
    expect(await reviewedAfterStart()).toMatchObject([bad, bad]);
  });

  it('is trusted by other servers that share the store', async () => {
    const fixture = await new RestFixture().open();
    const { metadata } = await fixture.create({
      resource: 'serviceaccounts',
      body: serviceAccount,
    });
    const enter = async (): Promise<ServiceAccountTokens> => {
      const accountTokens = new ServiceAccountTokens(
        fixture.deps.accountTokens.rules,
        fixture.clock,
      );
      const config = configFromOptions({ etcdServers: ['http://127.0.0.1:1'] });
      const context = {
        store: fixture.store,
        clock: fixture.clock,
        lifetime: { signal: fixture.signal },
        starting: fixture.signal,

        log: () => undefined,
        credentials: {
          tokens: [],
          clientAuthorities: [],
          proxyAuthorities: [],
          serving: undefined,
        },
      };
      await openServiceAccountTokens(config, context, { ...fixture.deps, accountTokens });
      return accountTokens;
    };
    const [one, other] = [await enter(), await enter()];
    const now = fixture.clock.now() / 1000;
    const token = await other.issue({
      id: 'a',
      audiences: ['api'],
      issuedAt: now,
      notBefore: now,
      expiresAt: now + 600,
      namespace: 'default',
      account: { name: 'default', uid: metadata.uid ?? '' },
    });
    // Wait until the first server has loaded the key of the second.
    while (one.keys.all.length < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(await one.authenticate(token)).toMatchObject({ type: 'user' });
    await fixture.close();
  });

  it('is rotated only once the new key can be published to the store', async () => {
    const path = join(tempDir, 'changing');
    await writeFile(path, generatePrivateKey());
    const interruption = new StoreOutage();
    const fixture = await new RestFixture(undefined, interruption.decorate).open();
    const accountTokens = new ServiceAccountTokens(fixture.deps.accountTokens.rules, fixture.clock);
    const log: string[] = [];
    const config = configFromOptions({
      etcdServers: ['http://127.0.0.1:1'],
      serviceAccountSigningKeyFile: path,
    });
    const context = {
      store: fixture.store,
      clock: fixture.clock,
      lifetime: { signal: fixture.signal },
      starting: fixture.signal,
      log: (message: string) => log.push(message),
      credentials: { tokens: [], clientAuthorities: [], proxyAuthorities: [], serving: undefined },
    };
    await openServiceAccountTokens(config, context, { ...fixture.deps, accountTokens });
    const first = accountTokens.keys.signing.id;
    const waitForLog = async (message: string): Promise<void> => {
      while (!log.includes(message)) {
        fixture.clock.advance(5_000);
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    interruption.begin();
    await writeFile(path, generatePrivateKey());
    await waitForLog('failed to reload file');
    expect(accountTokens.keys.signing.id).toBe(first);
    interruption.end();
    await waitForLog('file reloaded');
    expect(accountTokens.keys.signing.id).not.toBe(first);
    await fixture.close();
  });

  it('can come from a file, and additional verification keys can be configured', async () => {
    const pairs = {
      rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
      elliptic: generateKeyPairSync('ec', { namedCurve: 'P-384' }),
    };
    for (const [name, { privateKey, publicKey }] of Object.entries(pairs)) {
      await writeFile(join(tempDir, name), privateKey.export({ type: 'pkcs8', format: 'pem' }));
      await writeFile(
        join(tempDir, `${name}.pub`),
        publicKey.export({ type: 'spki', format: 'pem' }),
      );
    }
    const signing = (name: string) => start({ serviceAccountSigningKeyFile: join(tempDir, name) });
    const tokens = [await tokenOf(await signing('rsa')), await tokenOf(await signing('elliptic'))];
    const headers = tokens.map((token) =>
      Buffer.from(token.split('.')[0] ?? '', 'base64url').toString(),
    );
    expect(headers).toEqual([
      expect.stringContaining('"alg":"RS256"'),
      expect.stringContaining('"alg":"ES384"'),
    ]);
    const serviceAccountKeyFile = ['rsa.pub', 'elliptic.pub'].map((name) => join(tempDir, name));
    const [trusting, unrelated] = [await start({ serviceAccountKeyFile }), await start()];
    for (const token of tokens) {
      // The signature is valid, but the ServiceAccount belongs to another cluster.
      const error = expect.stringContaining('does not match claim');
      expect(await reviewToken(trusting, token)).toMatchObject({ error });
      const unknown = '[invalid bearer token, invalid signature, no keys found]';
      expect(await reviewToken(unrelated, token)).toMatchObject({ error: unknown });
    }
    const none = { serviceAccountKeyFile: [join(tempDir, 'none')] };
    await expect(start(none)).rejects.toThrow('serviceAccountKeyFile');
  });
});
